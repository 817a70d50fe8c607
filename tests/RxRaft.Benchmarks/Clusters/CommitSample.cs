using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using HdrHistogram;

namespace RxRaft.Benchmarks;

/// <summary>The result of one measurement of a cluster.</summary>
/// <param name="PerSecond">Commits per second.</param>
/// <param name="P50">Median latency of a commit, in microseconds.</param>
/// <param name="P99">99th percentile of the latency, in microseconds.</param>
/// <param name="Cpu">Processor time of this process per commit, in microseconds.</param>
/// <param name="Bytes">Allocated bytes per commit.</param>
internal readonly record struct CommitSample(double PerSecond, double P50, double P99, double Cpu, double Bytes)
{
    /// <summary>DotNext's log uses a file descriptor for each 4 KiB of metadata, which limits the commits of one measurement.</summary>
    private const int MaxDotNextCommits = 120_000;

    /// <summary>DotNext's log is never compacted here, and in one case it is in memory.</summary>
    private const int MaxDotNextBytes = 256 << 20;

    /// <summary>Each caller measures the latency of one commit in this many.</summary>
    private const int LatencyInterval = 8;

    /// <summary>The median of each number.</summary>
    public static CommitSample GetMedian(List<CommitSample> samples) => new(
        samples.Median(sample => sample.PerSecond), samples.Median(sample => sample.P50),
        samples.Median(sample => sample.P99), samples.Median(sample => sample.Cpu),
        samples.Median(sample => sample.Bytes));

    public static async Task<CommitSample> MeasureAsync(IBenchmarkCluster cluster, int callers, TimeSpan duration, int commandBytes = 64)
    {
        await CommitAsync(cluster, callers, duration / 4, commandBytes);                    // warms up
        GC.Collect();
        var bytes   = GC.GetTotalAllocatedBytes(precise: true);
        var cpu     = Environment.CpuUsage.TotalTime;
        var watch   = Stopwatch.StartNew();
        var (commits, latencies) = await CommitAsync(cluster, callers, duration, commandBytes);
        var elapsed = watch.Elapsed;
        cpu   = Environment.CpuUsage.TotalTime - cpu;
        bytes = GC.GetTotalAllocatedBytes(precise: true) - bytes;
        return new(
            commits / elapsed.TotalSeconds, GetPercentile(50), GetPercentile(99), cpu.TotalMicroseconds / commits, bytes / (double)commits);

        double GetPercentile(double percent) => TimeSpan.FromTicks(latencies.GetValueAtPercentile(percent)).TotalMicroseconds;
    }

    /// <summary>Commits commands with several callers, each of which waits for its result before the next command.</summary>
    /// <returns>The number of commits, and the latency of some of them, in ticks.</returns>
    /// <remarks>
    /// Reading the clock for each commit, or storing a million latencies, would slow down the faster cluster more. So each caller
    /// measures one commit in <see cref="LatencyInterval"/>, and each thread has its own histogram.
    /// </remarks>
    public static async Task<(long Commits, HistogramBase Latencies)> CommitAsync(
        IBenchmarkCluster cluster, int callers, TimeSpan duration, int commandBytes = 64)
    {
        using var latencies = new ThreadLocal<LongHistogram>(CreateHistogram, trackAllValues: true);
        var (command, dotNextLimit) = (new byte[commandBytes], Math.Min(MaxDotNextCommits, MaxDotNextBytes / commandBytes));
        var (start, maxCommits) = (Stopwatch.GetTimestamp(), cluster is DotNextCluster ? dotNextLimit / callers : int.MaxValue);
        var isOver = false;                                 // stops all callers together, so that none runs alone at the end
        var commitsByCaller = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            var commits = 0L;
            for (; !Volatile.Read(ref isOver); commits++)
            {
                if ((commits + caller) % LatencyInterval != 0)
                {
                    await cluster.CommitAsync(command);
                    continue;
                }

                var proposedAt = Stopwatch.GetTimestamp();
                await cluster.CommitAsync(command);
                latencies.Value!.RecordValue(Stopwatch.GetElapsedTime(proposedAt).Ticks);
                if (commits >= maxCommits || Stopwatch.GetElapsedTime(start) > duration) Volatile.Write(ref isOver, true);
            }

            return commits;
        })));

        var allLatencies = CreateHistogram();
        foreach (var histogram in latencies.Values) allLatencies.Add(histogram);
        return (commitsByCaller.Sum(), allLatencies);
    }

    private static LongHistogram CreateHistogram() => new(TimeSpan.TicksPerHour, numberOfSignificantValueDigits: 2);
}
