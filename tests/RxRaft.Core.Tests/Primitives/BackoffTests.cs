using System.Linq;

namespace RxRaft.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(1, 50)]
    [InlineData(2, 100)]
    [InlineData(5, 800)]
    [InlineData(6, 1_000)]
    [InlineData(1_000_000, 1_000)]
    public void Delay_doubles_up_to_a_maximum_and_is_shortened_by_up_to_half(int failures, double longest)
    {
        var backoff = new Backoff(Ms(50), Ms(1_000));

        var shares = Enumerable.Range(1, 200).Select(seed => backoff.Draw(failures, new((ulong)seed)).Delay / Ms(longest)).ToList();

        Assert.InRange(shares.Min(), 0.5, 0.55);
        Assert.InRange(shares.Max(), 0.95, 1);
    }

    [Fact]
    public void Largest_times_and_counts_do_not_overflow() =>
        Assert.Equal(TimeSpan.MaxValue, new Backoff(TimeSpan.MaxValue, TimeSpan.MaxValue).GetDelay(int.MaxValue));
}
