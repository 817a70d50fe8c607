using System.Collections.Generic;
using System.Globalization;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>
/// Compares clusters with programs that use the same threads, sockets and files without Raft. No cluster can be faster than these.
/// </summary>
internal static class LimitComparison
{
    /// <param name="sampleCount">Samples of each program, measured in turns.</param>
    /// <param name="duration">Duration of a sample.</param>
    /// <param name="callers">With several callers the logs are on disk, else in memory.</param>
    public static async Task RunAsync(int sampleCount, TimeSpan duration, int callers, int commandBytes)
    {
        var samples = new Dictionary<string, List<CommitSample>>();
        for (var i = -1; i < sampleCount; i++)              // the first round only warms up
        {
            if (callers > 1)
            {
                await MeasureAsync("without Raft, three files", ReplicatedFiles.StartAsync());
                await MeasureAsync("RxRaft", RxRaftCluster.StartAsync(StorageKind.Disk));
                await MeasureAsync("DotNext", DotNextCluster.StartAsync(StorageKind.Disk));
            }
            else
            {
                await MeasureAsync("without Raft, echo", QuorumEcho.StartAsync());
                await MeasureAsync("RxRaft", RxRaftCluster.StartAsync(StorageKind.Memory));
                await MeasureAsync(
                    "RxRaft, synchronous", RxRaftCluster.StartAsync(StorageKind.Memory, allowSynchronousContinuations: true));
                await MeasureAsync("DotNext", DotNextCluster.StartAsync(StorageKind.Memory));
            }

            if (i < 0) foreach (var warmUpSamples in samples.Values) warmUpSamples.Clear();
        }

        foreach (var (name, clusterSamples) in samples)
        {
            var median = CommitSample.GetMedian(clusterSamples);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{name,-26} {median.PerSecond,8:F0} per second, p50 {median.P50:F0} us, p99 {median.P99:F0} us, {median.Cpu:F1} us CPU"));
        }

        async Task MeasureAsync(string name, Task<IBenchmarkCluster> start)
        {
            await using var cluster = await start;
            if (!samples.TryGetValue(name, out var clusterSamples)) samples[name] = clusterSamples = [];
            clusterSamples.Add(await CommitSample.MeasureAsync(cluster, Math.Max(1, callers), duration, commandBytes));
        }
    }
}
