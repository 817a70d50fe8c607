using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>
/// Commits per second of whole clusters of RxRaft and of DotNext.Net.Cluster: three nodes in one process, TCP on loopback, 64-byte
/// commands, and 1, 64 or 1,024 callers that each wait for their result.
/// </summary>
/// <remarks>
/// Both are measured in turns, so that disturbances affect both. A row has the medians of all samples, and their ratio. Before that, both
/// run for a while on clusters of their own, because the time of the just-in-time compiler is not what is measured.
/// </remarks>
internal static class ClusterComparison
{
    private static readonly int[] DefaultCallers = [1, 64, 1_024];

    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(0.7);

    /// <param name="AllowSynchronousContinuations">Whether callers of RxRaft continue on the thread that completes their request.</param>
    private sealed record Options(
        int[] Callers, int SampleCount, TimeSpan Duration, bool IncludesDotNext, bool AllowSynchronousContinuations, int CommandBytes);

    /// <param name="arguments">
    /// <c>--quick</c>, or <c>--secs 2 --reps 5</c>: duration of a sample, and number of clusters of each library.
    /// <c>--only memory</c> or <c>disk</c>. <c>--callers 64</c>. <c>--ours</c>: without DotNext. <c>--inplace</c>: callers of RxRaft
    /// continue on the thread that completes their request. <c>--limit</c>: compares one caller in memory, or <c>--callers</c> on disk,
    /// with programs without Raft. <c>--bytes 1024</c>: the size of a command.
    /// </param>
    public static async Task RunAsync(string[] arguments)
    {
        var isQuick     = arguments.Contains("--quick");
        var duration    = TimeSpan.FromSeconds(Arguments.GetNumber(arguments, "--secs", isQuick ? 0.4 : 2));
        var sampleCount = (int)Arguments.GetNumber(arguments, "--reps", isQuick ? 3 : 5);
        var callers     = (int)Arguments.GetNumber(arguments, "--callers", 0);
        var onlyStorage = Arguments.GetText(arguments, "--only");
        var commandBytes = (int)Arguments.GetNumber(arguments, "--bytes", 64);
        if (arguments.Contains("--limit"))
        {
            await LimitComparison.RunAsync(sampleCount, duration, callers, commandBytes);
            return;
        }

        var options = new Options(
            callers > 0 ? [callers] : DefaultCallers, sampleCount, duration, IncludesDotNext: !arguments.Contains("--ours"),
            AllowSynchronousContinuations: arguments.Contains("--inplace"),
            commandBytes);
        PrintHeader(options);
        foreach (var storage in Enum.GetValues<StorageKind>())
        {
            if (onlyStorage is not null && !onlyStorage.Equals($"{storage}", StringComparison.OrdinalIgnoreCase)) continue;

            await WarmUpAsync(storage, rounds: isQuick ? 1 : 3, options);
            var samples = await MeasureAsync(storage, options);
            foreach (var callerCount in options.Callers) Report(storage, callerCount, samples[callerCount]);
        }
    }

    /// <returns>The samples of both libraries by the number of callers.</returns>
    private static async Task<Dictionary<int, (List<CommitSample> RxRaft, List<CommitSample> DotNext)>> MeasureAsync(
        StorageKind storage, Options options)
    {
        var samples = options.Callers.ToDictionary(
            callers => callers, _ => (RxRaft: new List<CommitSample>(), DotNext: new List<CommitSample>()));
        for (var i = 0; i < options.SampleCount; i++)
        {
            var (rxRaft, dotNext) = await StartAsync(storage, options);
            await using var _ = rxRaft;
            await using var __ = dotNext;
            foreach (var callers in options.Callers)
            {
                samples[callers].RxRaft.Add(await CommitSample.MeasureAsync(rxRaft, callers, options.Duration, options.CommandBytes));
                if (dotNext is not null)
                    samples[callers].DotNext.Add(await CommitSample.MeasureAsync(dotNext, callers, options.Duration, options.CommandBytes));
            }
        }

        return samples;
    }

    private static async Task WarmUpAsync(StorageKind storage, int rounds, Options options)
    {
        for (var round = 0; round < rounds; round++)
        {
            var (rxRaft, dotNext) = await StartAsync(storage, options);
            await using var _ = rxRaft;
            await using var __ = dotNext;
            foreach (var callers in options.Callers)
            {
                await CommitSample.CommitAsync(rxRaft, callers, WarmUpTime, options.CommandBytes);
                if (dotNext is not null) await CommitSample.CommitAsync(dotNext, callers, WarmUpTime, options.CommandBytes);
            }
        }
    }

    private static async Task<(IBenchmarkCluster RxRaft, IBenchmarkCluster? DotNext)> StartAsync(StorageKind storage, Options options)
    {
        var rxRaft  = RxRaftCluster.StartAsync(storage, options.AllowSynchronousContinuations);
        var dotNext = options.IncludesDotNext ? DotNextCluster.StartAsync(storage) : null;
        return (await rxRaft, dotNext is null ? null : await dotNext);
    }

    private static void PrintHeader(Options options)
    {
        var gen0Size = Environment.GetEnvironmentVariable("DOTNET_GCgen0size") ?? "(unset)";
        Console.WriteLine(
            $".NET {Environment.Version}, {Environment.ProcessorCount} cores, medians of {options.SampleCount} samples of "
            + $"{options.Duration.TotalSeconds} s, commands of {options.CommandBytes} bytes, DOTNET_GCgen0size={gen0Size}");
        Console.WriteLine(
            $"{"",16} {"commits per second",27} {"latency p50 / p99 in us",34} {"CPU us per commit",18} {"bytes per commit",18}");
        Console.WriteLine(
            $"{"storage",-8} {"callers",7} {"RxRaft",9} {"DotNext",10} {"ratio",6} {"RxRaft",17} {"DotNext",16} {"RxRaft",9} {"DotNext",8}"
            + $" {"RxRaft",9} {"DotNext",8}");
    }

    private static void Report(StorageKind storage, int callers, (List<CommitSample> RxRaft, List<CommitSample> DotNext) samples)
    {
        var rxRaft  = CommitSample.GetMedian(samples.RxRaft);
        var dotNext = samples.DotNext.Count > 0 ? CommitSample.GetMedian(samples.DotNext) : default;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{storage,-8} {callers,7} {rxRaft.PerSecond,9:F0} {dotNext.PerSecond,10:F0} {rxRaft.PerSecond / dotNext.PerSecond,6:F2}"
            + $" {rxRaft.P50,9:F0} /{rxRaft.P99,6:F0} {dotNext.P50,8:F0} /{dotNext.P99,6:F0}"
            + $" {rxRaft.Cpu,9:F1} {dotNext.Cpu,8:F1} {rxRaft.Bytes,9:F0} {dotNext.Bytes,8:F0}"));
    }
}
