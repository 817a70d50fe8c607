using System.Linq;

namespace RxRaft.Tests;

/// <summary>A query reads only the members that it names, unless it gives the state to other code.</summary>
public sealed class StateMembersTests
{
    private int offset = 1;

    [Fact]
    public void Members_are_found_behind_branches_and_captured_values()
    {
        Assert.Equal("A", Find((state, key) => state.A + key + 3_000_000_000.5));
        Assert.Equal("A B", Find((state, key) => key switch { 1 => state.A, 2 => state.B, 3 => offset++, 4 => 9, _ => 0 }));
        Assert.Equal("B", Find(ReadB));
    }

    [Fact]
    public void Computed_property_counts_as_its_members() => Assert.Equal("A B", Find((state, _) => state.Sum));

    [Fact]
    public void State_that_is_passed_on_counts_as_read_completely()
    {
        Assert.Null(Find((state, key) => ReadB(state, key)));
        Assert.Null(Find((state, key) => Enumerable.Range(0, key).Sum(_ => state.A)));
        Assert.Null(Find((state, _) => state));
        Assert.Null(Find((state, _) => state.GetHashCode()));
    }

    private static object ReadB(State state, int key) => state.B + key;

    private static string? Find(Func<State, int, object> query) => StateMembers.FindRead(query) is { } fields
        ? string.Join(' ', fields.Select(field => field.Name[1..2]).Distinct().Order(StringComparer.Ordinal))
        : null;

    private sealed record State(int A, int B, int C)
    {
        public int Sum => A + B;
    }
}
