using System.Linq;

namespace RxRaft.Tests;

/// <summary>The random number generator is an immutable value: the same generator always returns the same numbers.</summary>
public class RandomnessTests
{
    [Fact]
    public void Generator_is_SplitMix64()      // the first numbers of the reference implementation with seed 0
    {
        ulong[] published = [0xE220A8397B1DCDAF, 0x6E789E6AA1B965F4, 0x06C45D188009454F];

        Assert.Equal(published, Draw(new Randomness(0), 3, generator => generator.Next()));
    }

    [Fact]
    public void Drawing_a_number_does_not_change_the_generator()
    {
        var generator = Randomness.For(seed: 7, S1);

        Assert.Equal(generator.Next(), generator.Next());
        Assert.NotEqual(generator.Next().Value, generator.Next().Next.Next().Value);
    }

    [Fact]
    public void Nodes_with_the_same_seed_draw_different_numbers()
    {
        var nodes = Enumerable.Range(1, 1_000).Select(id => new NodeId((ulong)id));

        var numbers = nodes.Select(node => Randomness.For(seed: 7, node).Next().Value);

        Assert.Equal(1_000, numbers.Distinct().Count());
    }

    [Fact]
    public void Different_seeds_give_different_numbers()
    {
        var numbers = Enumerable.Range(1, 1_000).Select(seed => Randomness.For((ulong)seed, S1).Next().Value);

        Assert.Equal(1_000, numbers.Distinct().Count());
    }

    /// <summary>Includes values that would hide a difference if the numbers were not combined by exclusive or.</summary>
    [Fact]
    public void Combined_number_differs_when_one_of_its_inputs_differs()
    {
        ulong[] special = [0, 1, unchecked(0 - 0x9E3779B97F4A7C15), unchecked(ulong.MaxValue - 0x9E3779B97F4A7C15)];
        ulong[] numbers = [.. Enumerable.Range(0, 100).Select(number => (ulong)number)];

        foreach (var first in special)
            foreach (var second in special)
            {
                Assert.Equal(100, numbers.Select(number => Randomness.Combine(number, first, second)).Distinct().Count());
                Assert.Equal(100, numbers.Select(number => Randomness.Combine(first, number, second)).Distinct().Count());
                Assert.Equal(100, numbers.Select(number => Randomness.Combine(first, second, number)).Distinct().Count());
            }

        Assert.Equal(6, new[] { (1, 2, 3), (1, 3, 2), (2, 1, 3), (2, 3, 1), (3, 1, 2), (3, 2, 1) }
            .Select(input => Randomness.Combine((ulong)input.Item1, (ulong)input.Item2, (ulong)input.Item3)).Distinct().Count());
    }

    [Theory]
    [InlineData(0ul)]
    [InlineData(1ul)]
    [InlineData(ulong.MaxValue)]
    public void Numbers_below_a_bound_are_uniformly_distributed(ulong seed)
    {
        var counts = new int[15];

        foreach (var number in Draw(new Randomness(seed), 30_000, generator => generator.NextBelow(15))) counts[number]++;

        Assert.True(ChiSquare.Compute(counts) < ChiSquare.CriticalValue14, string.Join(' ', counts));
    }

    [Fact]
    public void First_numbers_of_consecutive_nodes_are_uniformly_distributed()
    {
        var counts = new int[15];

        for (var id = 1ul; id <= 30_000; id++) counts[Randomness.For(seed: 7, new NodeId(id)).NextBelow(15).Value]++;

        Assert.True(ChiSquare.Compute(counts) < ChiSquare.CriticalValue14, string.Join(' ', counts));
    }

    [Fact]
    public void Range_includes_both_ends()
    {
        var ticks = Draw(new Randomness(1), 1_000, generator =>
        {
            var (span, next) = generator.NextBetween(TimeSpan.FromTicks(5), TimeSpan.FromTicks(8));
            return ((ulong)span.Ticks, next);
        });

        Assert.Equal([5ul, 6, 7, 8], ticks.Distinct().Order().ToArray());
    }

    [Fact]
    public void Range_with_equal_ends_returns_that_value() =>
        Assert.Equal(Ms(150), new Randomness(1).NextBetween(Ms(150), Ms(150)).Value);

    private static ulong[] Draw(
        Randomness generator, int count, Func<Randomness, (ulong Value, Randomness Next)> draw) =>
        [.. Enumerable.Range(0, count).Select(_ =>
        {
            (var value, generator) = draw(generator);
            return value;
        })];
}
