using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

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

    /// <summary>About 15 s for each library, as long as .NET needs to optimize its code.</summary>
    private const int WarmUpRounds = 7;

    /// <param name="AllowSynchronousContinuations">Whether callers of RxRaft continue on the thread that completes their request.</param>
    /// <param name="HasObservers">Whether the first cluster has observers, and the second is RxRaft without them, not DotNext.</param>
    private sealed record Options(
        int[] Callers, int SampleCount, TimeSpan Duration, bool IncludesDotNext, bool AllowSynchronousContinuations, int CommandBytes,
        bool HasObservers);

    private static readonly Cli.Option<bool> QuickOption = CreateFlag("--quick", "Three samples of 0.4 s.");
    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Duration of a sample (2).");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of clusters of each library (5).");
    private static readonly Cli.Option<string> OnlyOption = CreateText("--only", "Only this storage: memory or disk.");
    private static readonly Cli.Option<int?> CallersOption = CreateNumber<int>("--callers", "Only this number of callers.");
    private static readonly Cli.Option<int?> BytesOption = CreateNumber<int>("--bytes", "Size of a command (64).");
    private static readonly Cli.Option<bool> OursOption = CreateFlag("--ours", "Without DotNext.");
    private static readonly Cli.Option<bool> InplaceOption =
        CreateFlag("--inplace", "Callers of RxRaft continue on the thread that completes their request.");
    private static readonly Cli.Option<bool> LimitOption =
        CreateFlag("--limit", "Compare one caller in memory, or --callers on disk, with programs without Raft.");
    private static readonly Cli.Option<bool> ObserversOption =
        CreateFlag("--observers", "Compare RxRaft with one observer on every stream of every node, with RxRaft without observers.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("cluster", "Throughput and latency of whole clusters, compared with DotNext.")
        {
            QuickOption, SecsOption, RepsOption, OnlyOption, CallersOption, BytesOption, OursOption, InplaceOption,
            LimitOption, ObserversOption,
        }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var isQuick     = input.GetValue(QuickOption);
        var duration    = TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? (isQuick ? 0.4 : 2));
        var sampleCount = input.GetValue(RepsOption) ?? (isQuick ? 3 : 5);
        var callers     = input.GetValue(CallersOption) ?? 0;
        var onlyStorage = input.GetValue(OnlyOption);
        var commandBytes = input.GetValue(BytesOption) ?? 64;
        if (input.GetValue(LimitOption))
        {
            await LimitComparison.RunAsync(sampleCount, duration, callers, commandBytes);
            return;
        }

        var options = new Options(
            callers > 0 ? [callers] : DefaultCallers, sampleCount, duration, IncludesDotNext: !input.GetValue(OursOption),
            AllowSynchronousContinuations: input.GetValue(InplaceOption),
            commandBytes, HasObservers: input.GetValue(ObserversOption));
        PrintHeader(options);
        foreach (var storage in Enum.GetValues<StorageKind>())
        {
            if (onlyStorage is not null && !onlyStorage.Equals($"{storage}", StringComparison.OrdinalIgnoreCase)) continue;

            await WarmUpAsync(storage, rounds: isQuick ? 1 : WarmUpRounds, options);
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
        if (options.HasObservers)
            return (await RxRaftCluster.StartObservedAsync(storage, options.AllowSynchronousContinuations),
                await RxRaftCluster.StartAsync(storage, options.AllowSynchronousContinuations));

        var rxRaft  = RxRaftCluster.StartAsync(storage, options.AllowSynchronousContinuations);
        var dotNext = options.IncludesDotNext ? DotNextCluster.StartAsync(storage) : null;
        return (await rxRaft, dotNext is null ? null : await dotNext);
    }

    private static void PrintHeader(Options options)
    {
        var (first, second) = options.HasObservers ? ("observed", "plain") : ("RxRaft", "DotNext");
        var gen0Size = Environment.GetEnvironmentVariable("DOTNET_GCgen0size") ?? "(unset)";
        Console.WriteLine(
            $".NET {Environment.Version}, {Environment.ProcessorCount} cores, medians of {options.SampleCount} samples of "
            + $"{options.Duration.TotalSeconds} s, commands of {options.CommandBytes} bytes, DOTNET_GCgen0size={gen0Size}");
        Console.WriteLine(
            $"{"",16} {"commits per second",27} {"latency p50 / p99 in us",34} {"CPU us per commit",18} {"bytes per commit",18}");
        Console.WriteLine(
            $"{"storage",-8} {"callers",7} {first,9} {second,10} {"ratio",6} {first,17} {second,16} {first,9} {second,8}"
            + $" {first,9} {second,8}");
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
