using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft.Tests;

public sealed class SameValueTests
{
    [Fact]
    public void Values_that_were_built_in_the_same_way_are_the_same()
    {
        Assert.True(SameValue.IsProven(Build(), Build()));

        static object Build() => (new string('a', 2), new List<decimal?> { 1.5m, null }, ImmutableList.Create(new byte[3]));
    }

    [Fact]
    public void Values_that_dotnet_calls_equal_may_differ()
    {
        Assert.False(SameValue.IsProven(1.0m, 1.00m));
        Assert.False(SameValue.IsProven(0.0, -0.0));
        Assert.False(SameValue.IsProven(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(1))));
        Assert.False(SameValue.IsProven(new Uri("http://a/#1"), new Uri("http://a/#2")));
    }

    [Fact]
    public void Lazy_sequences_differ_by_what_their_functions_have_captured()
    {
        int[] numbers = [1];

        Assert.False(SameValue.IsProven(Add(1), Add(2)));

        IEnumerable<int> Add(int amount) => numbers.Select(number => number + amount);
    }

    [Fact]
    public void Inline_arrays_differ_also_after_their_first_item()
    {
        var changed = default(Pair);
        changed[1] = 1;

        Assert.False(SameValue.IsProven(default, changed));
    }

    [Fact]
    public void Cycle_ends_without_a_proof() => Assert.False(SameValue.IsProven(new LinkedList<int>([1]), new LinkedList<int>([1])));

    [Fact]
    public void Struct_state_is_compared_without_a_look_into_its_collections()
    {
        var items = ImmutableArray.Create(1);

        Assert.True(SameValue.IsSameState((true, items), (true, items)));
        Assert.False(SameValue.IsSameState((true, items), (true, ImmutableArray.Create(1))));
    }

    [InlineArray(2)]
    private struct Pair
    {
        private int item;
    }
}
