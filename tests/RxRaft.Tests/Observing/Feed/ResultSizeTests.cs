using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

public sealed class ResultSizeTests
{
    private const int Window = 8 << 20;

    private readonly ResultSizes sizes = new(Window, usesAllocations: true);
    private ImmutableList<string> names = [];

    [Fact]
    public void Size_is_what_the_runtime_has_allocated_for_the_objects()
    {
        CreateRows();       // loads the types
        var before = GC.GetAllocatedBytesForCurrentThread();
        var rows = CreateRows();
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.InRange(new ObjectSizes().Measure(rows, isInline: false, Window), 0.95 * allocated, 1.05 * allocated);

        static (int, Row)[] CreateRows()
        {
            var rows = new (int, Row)[1_000];
            for (var i = 0; i < rows.Length; i++) rows[i] = (i, new(new('x', 20), new byte[50], i));
            return rows;
        }
    }

    [Fact]
    public void Object_that_is_reached_again_counts_once()
    {
        object?[] cycle = [new byte[100_000], null];
        cycle[1] = cycle;

        Assert.InRange(new ObjectSizes().Measure(cycle, isInline: false, Window), 100_000, 101_000);
    }

    [Fact]
    public void Result_that_takes_over_what_earlier_commands_have_built_counts_in_full()
    {
        var queue = ImmutableList<string>.Empty;
        for (var i = 0; i < 1_000; i++) Apply(() => (queue = queue.Add(new('x', 500))).Count);

        Assert.InRange(Apply(() => queue), 1_000_000, 1_100_000);
    }

    [Fact]
    public void Results_that_share_a_large_state_count_only_what_is_new()
    {
        var state = Enumerable.Range(0, 100_000).ToImmutableList();

        Assert.InRange(Enumerable.Range(0, 1_000).Sum(i => Apply(() => state = state.Add(i))), 500_000, 2_000_000);
    }

    [Fact]
    public void Garbage_of_a_command_does_not_count() => Assert.InRange(Apply(() => new string('x', Window)[..10]), 20, 100);

    [Fact]
    public void Member_of_the_state_does_not_count_the_garbage_of_earlier_commands()
    {
        names = [.. Enumerable.Repeat("", 200_000)];
        foreach (var count in new[] { 10_000, 2_000, 10_000 })
        {
            Rename(count);
            Assert.InRange(Apply(() => Tuple(names)), 0, 50_000);
        }
    }

    [Fact]
    public void Commands_count_what_they_replace_until_the_result_with_the_old_version_has_left_the_window()
    {
        names = [.. Enumerable.Repeat("", 10_000)];
        Rename(10_000);
        Apply(() => names);

        Assert.InRange(Rename(1_000), 1_000_000, 2_500_000);
        Rename(10_000);
        Assert.InRange(Rename(1_000), 0, 50_000);
    }

    [Fact]
    public void Value_that_a_command_removes_from_the_state_counts_in_full()
    {
        names = [.. Enumerable.Repeat("", 1_000)];
        Rename(1_000);
        var removed = names;
        names = [];

        Assert.InRange(Apply(() => removed), 1_000_000, 1_100_000);
        Assert.InRange(Apply(() => new string('x', 100_000).Length), 0, 100);
    }

    private int Rename(int count) => Enumerable.Range(0, count).Sum(i => Apply(() => (names = names.SetItem(i, new('x', 500))).Count));

    private int Apply(Func<object?> command)
    {
        sizes.Start();
        var result = RaftResult.Create<Func<object?>, object?>(command());
        return sizes.Measure(result, commandBytes: 0, state: (Version: 1, Tuple(names)));
    }

    private abstract record Named(string Name);

    private sealed record Row(string Name, ReadOnlyMemory<byte>? Data, decimal Price) : Named(Name);
}
