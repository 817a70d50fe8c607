using System.Diagnostics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using HdrHistogram;

namespace RxRaft.Benchmarks;

/// <summary>The result of one measurement of a cluster.</summary>
/// <param name="PerSecond">Commits per second.</param>
/// <param name="P99">99th percentile of the latency, in microseconds.</param>
internal readonly record struct CommitSample(double PerSecond, double P99)
{
    /// <summary>Each caller measures the latency of one commit in this many.</summary>
    private const int LatencyInterval = 8;

    public static async Task<CommitSample> MeasureAsync(Func<Task> call, int callers, TimeSpan duration)
    {
        await CallAsync(call, callers, duration / 4);       // warms up
        GC.Collect();
        var watch = Stopwatch.StartNew();
        var (commits, latencies) = await CallAsync(call, callers, duration);
        return new(commits / watch.Elapsed.TotalSeconds, TimeSpan.FromTicks(latencies.GetValueAtPercentile(99)).TotalMicroseconds);
    }

    /// <summary>Makes a call for each number from 0 to below the count, 512 at a time.</summary>
    public static Task RepeatAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 512 }, async (number, _) => await call(number));

    /// <summary>Commits commands with several callers, each of which waits for its result before the next command.</summary>
    /// <returns>The number of commits, and the latency of some of them, in ticks.</returns>
    /// <remarks>
    /// Reading the clock for each commit, or storing a million latencies, would slow down the faster cluster more. So each caller
    /// measures one commit in <see cref="LatencyInterval"/>, and each thread has its own histogram.
    /// </remarks>
    public static async Task<(long Commits, HistogramBase Latencies)> CallAsync(Func<Task> call, int callers, TimeSpan duration)
    {
        using var latencies = new ThreadLocal<LongHistogram>(CreateHistogram, trackAllValues: true);
        var start = Stopwatch.GetTimestamp();
        var isOver = false;                                 // stops all callers together, so that none runs alone at the end
        var commitsByCaller = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            var commits = 0L;
            for (; !Volatile.Read(ref isOver); commits++)
            {
                if ((commits + caller) % LatencyInterval != 0)
                {
                    await call();
                    continue;
                }

                var proposedAt = Stopwatch.GetTimestamp();
                await call();
                latencies.Value!.RecordValue(Stopwatch.GetElapsedTime(proposedAt).Ticks);
                if (Stopwatch.GetElapsedTime(start) > duration) Volatile.Write(ref isOver, true);
            }

            return commits;
        })));

        var allLatencies = CreateHistogram();
        foreach (var histogram in latencies.Values) allLatencies.Add(histogram);
        return (commitsByCaller.Sum(), allLatencies);
    }

    private static LongHistogram CreateHistogram() => new(TimeSpan.TicksPerHour, numberOfSignificantValueDigits: 2);
}
