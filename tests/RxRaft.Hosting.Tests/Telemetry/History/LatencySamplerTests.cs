using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

public sealed class LatencySamplerTests
{
    private readonly LatencySampler sampler = new();

    [Fact]
    public void Percentiles_are_within_3_percent()
    {
        for (var milliseconds = 1; milliseconds <= 1000; milliseconds++) sampler.Record(TimeSpan.FromMilliseconds(milliseconds));

        var (count, p50, p99) = sampler.Collect()!.Value;
        Assert.Equal(1000, count);
        Assert.Equal(500, p50.TotalMilliseconds, tolerance: 15);
        Assert.Equal(990, p99.TotalMilliseconds, tolerance: 30);
    }

    [Fact]
    public void Durations_outside_the_buckets_count_in_the_outermost_ones()
    {
        sampler.Record(TimeSpan.Zero);
        sampler.Record(TimeSpan.MaxValue);

        var (_, p50, p99) = sampler.Collect()!.Value;
        Assert.True(p50 < TimeSpan.FromMicroseconds(2) && p99 > TimeSpan.FromHours(1));
    }

    [Fact]
    public void Request_counts_in_the_interval_in_which_it_ends_even_if_it_fails()
    {
        var request = new TaskCompletionSource();
        sampler.Start()!.StopAfter(request.Task);
        Assert.Null(sampler.Collect());

        request.SetCanceled();
        Assert.Equal(1, sampler.Collect()?.Count);
        Assert.Null(sampler.Collect());
    }

    /// <remarks>The bounds are more than ten standard deviations away.</remarks>
    [Fact]
    public void Under_load_few_requests_are_measured_but_all_are_counted()
    {
        const int Requests = 100 * LatencySampler.SamplesPerInterval;
        sampler.Record(TimeSpan.Zero, weight: Requests);
        sampler.Collect();

        var samples = Enumerable.Range(0, Requests).Select(_ => sampler.Start()).OfType<LatencySampler.Sample>().ToList();
        samples.ForEach(sample => sample.StopAfter(Task.CompletedTask));

        Assert.InRange(samples.Count, 1500, 2500);
        Assert.Equal(100 * samples.Count, sampler.Collect()?.Count);
    }
}
