using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Commits per second of three nodes of the algorithm alone, without transport, storage and timers.</summary>
/// <remarks>
/// Prints one line for each case, in the format of the drivers of other libraries: the median of several samples, and their range.
/// "batch" proposes a whole window of commands at once. "propose" proposes single commands while the window has room.
/// </remarks>
internal static class CoreThroughput
{
    private const int CommandBytes = 64;

    /// <summary>.NET needs several seconds on one core to optimise this code completely.</summary>
    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(4);

    private static readonly ProtocolSettings Settings = ProtocolSettings.Paper with
    {
        Snapshots = SnapshotPolicy.Default with { Entries = 16_384, TrailingEntries = 4_096 },
    };

    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Duration of a sample (1).");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of samples (5).");
    private static readonly Cli.Option<int?> WindowOption = CreateNumber<int>("--window", "Only this number of commands in flight.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("core", "Throughput of the algorithm alone.") { SecsOption, RepsOption, WindowOption }.Runs(Run);

    private static void Run(Cli.ParseResult input)
    {
        var duration    = TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 1);
        var sampleCount = input.GetValue(RepsOption) ?? 5;
        var onlyWindow  = input.GetValue(WindowOption) ?? 0;
        Console.WriteLine($".NET {Environment.Version}, {Environment.ProcessorCount} cores");
        foreach (var (window, isBatch) in ((int, bool)[])[(1, false), (64, false), (64, true), (1024, false), (1024, true)])
        {
            if (onlyWindow > 0 && (onlyWindow != window || isBatch)) continue;

            var name = $"commit 3n {(isBatch ? "batch  " : "propose")} {CommandBytes}B window={window}";
            Measure(WarmUpTime, CreateRound(window, isBatch));
            Report(name, [.. Range(0, sampleCount).Map(_ => Measure(duration, CreateRound(window, isBatch)))]);
        }
    }

    /// <summary>Creates a cluster, and a function that commits commands and returns their number.</summary>
    private static Func<long> CreateRound(int window, bool isBatch)
    {
        var cluster = new CoreCluster(size: 3, Settings);
        cluster.ElectLeader();
        var proposedCommands = 0UL;
        return () =>
        {
            var before = cluster.AppliedCommands;
            if (isBatch) cluster.Propose(CreateCommands(window));
            else while ((long)proposedCommands - cluster.AppliedCommands < window) cluster.Propose(CreateCommands(1));
            if (isBatch || window == 1) cluster.ProcessAllInputs(); else cluster.ProcessQueuedInputs();
            return cluster.AppliedCommands - before;
        };

        Seq<Proposal> CreateCommands(int count)
        {
            var commands = new Proposal[count];
            for (var i = 0; i < count; i++)
                commands[i] = new(new Payload.Command(new(SessionId.None, ++proposedCommands), 0, new byte[CommandBytes]));
            return toSeq(commands);
        }
    }

    private static Sample Measure(TimeSpan duration, Func<long> commitRound)
    {
        GC.Collect();
        var (commits, allocated, watch) = (0L, GC.GetTotalAllocatedBytes(precise: true), Stopwatch.StartNew());
        while (watch.Elapsed < duration) commits += commitRound();
        var elapsed = watch.Elapsed;
        return new(commits / elapsed.TotalSeconds, elapsed.TotalNanoseconds / commits,
            (GC.GetTotalAllocatedBytes(precise: true) - allocated) / (double)commits);
    }

    private static void Report(string name, List<Sample> samples)
    {
        samples.Sort((a, b) => a.Nanoseconds.CompareTo(b.Nanoseconds));
        var median = samples[samples.Count / 2];
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name,-44} {median.PerSecond,12:F0} op/s {median.Nanoseconds,9:F0} ns/op {median.Bytes,8:F0} B/op"
            + $"  [{samples[^1].PerSecond:F0}..{samples[0].PerSecond:F0} op/s]"));
    }

    /// <param name="PerSecond">Commits per second.</param>
    /// <param name="Nanoseconds">Time per commit.</param>
    /// <param name="Bytes">Allocated bytes per commit.</param>
    private readonly record struct Sample(double PerSecond, double Nanoseconds, double Bytes);
}
