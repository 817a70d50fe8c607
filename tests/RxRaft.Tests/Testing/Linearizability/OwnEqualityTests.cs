using System.Collections.Immutable;

namespace RxRaft.Tests;

/// <summary>Which types are compared by their own equality, without the slower digest.</summary>
public sealed class OwnEqualityTests
{
    [Theory]
    [InlineData(typeof(long)), InlineData(typeof(DayOfWeek?)), InlineData(typeof(Option<string>))]
    [InlineData(typeof(Chain<Guid>)), InlineData(typeof(Map<int, Chain<(int, decimal)>>))]
    public void Records_and_containers_of_values_compare_by_value(Type type) => Assert.True(OwnEquality.ComparesByValue(type));

    [Theory]
    [InlineData(typeof(object)), InlineData(typeof(byte[])), InlineData(typeof(IComparable)), InlineData(typeof(ImmutableArray<int>))]
    [InlineData(typeof(Chain<ImmutableList<int>>)), InlineData(typeof(Option<ReadOnlyMemory<byte>>)), InlineData(typeof(Union))]
    [InlineData(typeof(StringMap))]
    public void Type_that_may_compare_a_reference_needs_the_digest(Type type) => Assert.False(OwnEquality.ComparesByValue(type));

    private sealed record Chain<T>(T Value, Chain<T>? Next);

    private abstract record Union;
}
