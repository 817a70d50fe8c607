using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Estimates the percentiles of durations, for one interval after the other. Thread-safe, and of constant size.</summary>
/// <remarks>
/// Under load it measures a random subset of the requests, each of which counts for those that were skipped. So most requests neither
/// read a clock nor allocate.
/// </remarks>
internal sealed class LatencySampler
{
    /// <summary>Enough for twenty samples above the 99th percentile.</summary>
    public const int SamplesPerInterval = 2000;

    /// <summary>The buckets reach from 1 µs to more than an hour. The middle of each is within 2.2 % of its values.</summary>
    private const int BucketsPerDoubling = 16, BucketCount = 32 * BucketsPerDoubling;

    private readonly long[] buckets = new long[BucketCount];
    private volatile int requestsPerSample = 1;

    /// <summary>Called before a request starts. Returns null if it is not measured.</summary>
    /// <param name="count">The number of requests that start and end together.</param>
    public Sample? Start(int count = 1) =>
        requestsPerSample is var weight && (weight == 1 || Random.Shared.Next(weight) == 0) ? new(this, weight * count) : null;

    public void Record(TimeSpan duration, int weight = 1)
    {
        var bucket = (int)(Math.Log2(Math.Max(1, duration.TotalMicroseconds)) * BucketsPerDoubling);
        Interlocked.Add(ref buckets[Math.Min(bucket, BucketCount - 1)], weight);
    }

    /// <summary>Ends the interval, and describes the requests that have completed in it. Returns null if there were none.</summary>
    public (long Count, TimeSpan P50, TimeSpan P99)? Collect()
    {
        Span<long> counts = stackalloc long[BucketCount];
        var total = 0L;
        for (var i = 0; i < BucketCount; i++) total += counts[i] = Interlocked.Exchange(ref buckets[i], 0);
        requestsPerSample = (int)Math.Max(1, total / SamplesPerInterval);
        return total == 0 ? null : (total, FindRank(counts, total * 0.5), FindRank(counts, total * 0.99));
    }

    private static TimeSpan FindRank(ReadOnlySpan<long> counts, double rank)
    {
        var bucket = 0;
        for (var seen = counts[0]; seen < rank; seen += counts[bucket]) bucket++;
        return TimeSpan.FromMicroseconds(Math.Pow(2, (bucket + 0.5) / BucketsPerDoubling));
    }

    /// <summary>A request that is being measured.</summary>
    internal sealed class Sample(LatencySampler sampler, int weight)
    {
        private readonly long startedAt = Stopwatch.GetTimestamp();

        /// <summary>Records the duration when the request ends, however it ends. The caller's thread does not change.</summary>
        public void StopAfter(Task request) => _ = request.ContinueWith(
            static (_, sample) => ((Sample)sample!).Stop(), this,
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        public void Stop() => sampler.Record(Stopwatch.GetElapsedTime(startedAt), weight);
    }
}
