using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>Keys have the order of their type, and come back as they were, also from a snapshot.</summary>
public sealed class KeyOrderTests
{
    private enum Priority { Low = -1, Normal, High = 300 }

    [Fact]
    public void Strings_are_in_ordinal_order() => AssertOrder(
        "", "\0", "\0\0", "\u0001", " ", "\"", "+", "A", "AA", "B", "\\", "a", "a\0", "aa", "z",
        "ü", "ý", "þ", "Ā", "\uD83D", "😀", "\uE000", "\uFFFF");

    [Fact]
    public void Numbers_are_in_the_order_of_their_values()
    {
        AssertOrder(long.MinValue, -256, -1, 0, 1, 255, 256, long.MaxValue);
        AssertOrder(0UL, 1UL, 1UL << 63, ulong.MaxValue);
        AssertOrder(decimal.MinValue, -1.5m, -1m, -1e-28m, 0m, 1e-28m, 0.5m, 1m, 1.25m, 10m, decimal.MaxValue);
        AssertOrder(double.MinValue, -1.5, -double.Epsilon, 0, double.Epsilon, 2, 10, double.MaxValue);
        AssertOrder(Priority.Low, Priority.Normal, Priority.High);
    }

    [Fact]
    public void Guids_are_in_the_order_of_CompareTo()
    {
        var random = new Random(1);
        var ids = Enumerable.Range(0, 200).Select(_ => new Guid(random.GetItems<byte>([0, 1, 127, 128, 255], 16)));

        AssertOrder([.. ids.Distinct().Order()]);
    }

    [Fact]
    public void Times_are_in_the_order_of_their_instants()
    {
        var noon = new DateTimeOffset(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

        AssertOrder(noon.AddHours(-1).ToOffset(TimeSpan.FromHours(9)), noon, noon.AddHours(1).ToOffset(TimeSpan.FromHours(-9)));
        AssertOrder(TimeSpan.FromDays(-1), TimeSpan.Zero, TimeSpan.FromDays(2), TimeSpan.FromDays(10));
        AssertOrder(new DateOnly(999, 12, 31), new DateOnly(2027, 1, 1));
    }

    [Fact]
    public void Records_and_tuples_are_ordered_by_their_members_as_declared()
    {
        AssertOrder(new Seat("A", 9), new Seat("A", 10), new Seat("AA", 1), new Seat("B", -1));
        AssertOrder<(string?, int?, Seat)>((null, 1, new("A", 1)), ("", null, new("B", 1)), ("", 0, new("A", 1)), ("a", -1, new("A", 1)));
    }

    [Fact]
    public void Keys_that_are_equal_name_one_row()
    {
        var noon = new DateTimeOffset(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

        Assert.Equal(1, Table<decimal, int>.Empty.Add(1.5m, 1)[1.50m]);
        Assert.Equal(1, Table<DateTimeOffset, int>.Empty.Add(noon, 1)[noon.ToOffset(TimeSpan.FromHours(2))]);
    }

    [Fact]
    public void Node_refuses_a_key_without_an_order()
    {
        var machine = TableSnapshots.CreateMachine(Table<(int, Uri), int>.Empty);

        var refusal = Assert.Throws<ArgumentException>(machine.RequireValid);

        Assert.Contains("Item2 cannot be a key, because a Uri has no fixed order", refusal.Message, StringComparison.Ordinal);
    }

    private static void AssertOrder<TKey>(params TKey[] sorted) where TKey : notnull
    {
        var table = sorted.Index().Reverse().Select(key => KeyValuePair.Create(key.Item, key.Index)).ToTable();
        var snapshot = TableSnapshots.Write(table);
        Table<TKey, int>[] copies = [table, Read(TableSnapshots.Build), Read(build: 1)];
        Assert.All(copies, copy => Assert.Equal(sorted.Select(key => $"{key}"), copy.Keys.Select(key => $"{key}"), StringComparer.Ordinal));
        Assert.All(copies, copy => Assert.Equal(Enumerable.Range(0, sorted.Length), sorted.Select(key => copy[key])));

        Table<TKey, int> Read(uint build) => TableSnapshots.Read<Table<TKey, int>>(snapshot, build);
    }

    private sealed record Seat(string Row, int Number);
}
