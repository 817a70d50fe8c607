using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>By how much one command has enlarged a state, as a restart would read it.</summary>
public sealed class ValueGrowthTests
{
    private const int TextBytes = 20_000;

    private static readonly Product Tea = new(new('x', TextBytes / sizeof(char)));

    /// <summary>Far more than a measurement may read.</summary>
    private static readonly ImmutableDictionary<int, Order> Orders = ImmutableDictionary<int, Order>.Empty.AddRange(Create(0, 300_000));

    [Theory, InlineData(1), InlineData(100)]
    public void Each_new_reference_to_a_shared_object_counts_as_a_copy(int count) =>
        Assert.InRange(ValueGrowth.Measure(Orders, Orders.AddRange(Create(300_000, count))) / count, TextBytes, 1.02 * TextBytes);

    [Fact]
    public void Removal_counts_negative() => Assert.InRange(-ValueGrowth.Measure(Orders, Orders.Remove(7)), TextBytes, 1.02 * TextBytes);

    [Fact]
    public void Data_that_only_moves_adds_nothing()
    {
        var none = Orders.Clear();

        Assert.InRange(ValueGrowth.Measure((Orders, none), (Orders.Remove(7), none.Add(7, Orders[7]))), -500, 500);
    }

    [Fact]
    public void Cycle_ends_the_measurement()
    {
        var cycle = new object[1];
        cycle[0] = cycle;

        Assert.Equal(0, ValueGrowth.Measure(before: null, cycle));
    }

    private static IEnumerable<KeyValuePair<int, Order>> Create(int first, int count) =>
        Enumerable.Range(first, count).Select(id => KeyValuePair.Create(id, new Order(id, Tea)));

    private sealed record Product(string Description);

    private sealed record Order(int Id, Product Product);
}
