using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures a new process with one node in memory and the README's bank, up to the result of its first command.</summary>
internal static class StartCost
{
    public const string TurnArgument = "start-turn";

    public static Cli.Command CreateCommand()
    {
        var reps = CreateNumber<int>("--reps", "Number of processes (11).");
        return new Cli.Command("start", "Processor time and memory up to the first command.") { reps }
            .RunsAsync(input => RunAsync(input.GetValue(reps) ?? 11));
    }

    /// <summary>Runs in the measured process. Prints its seconds of processor time, peak bytes and compiled methods.</summary>
    public static async Task<int> RunTurnAsync()
    {
        var id = new NodeId(1);
        var cluster = ClusterConfiguration.Of(1);
        await using var node = RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = new InMemoryNetwork(cluster).Connect(id),
            Storage = new InMemoryStorage(),
        }, new Bank());
        await node.ProposeAsync(new Deposit("ada", 100));

        var (time, methods) = (Environment.CpuUsage.TotalTime, JitInfo.GetCompiledMethodCount());
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(FormattableString.Invariant($"{time.TotalSeconds} {process.PeakWorkingSet64} {methods}"));
        return 0;
    }

    private static async Task RunAsync(int repetitions)
    {
        var turns = new List<string[]>();
        while (turns.Count < repetitions) turns.Add((await ServiceProcess.Create(TurnArgument).RunAsync()).Split(' '));

        Console.WriteLine($"Medians of {repetitions}: {GetMedian(0):0.00} s of processor time, a peak of {GetMedian(1) / (1 << 20):0} MiB, "
            + $"{GetMedian(2):N0} compiled methods");

        double GetMedian(int column) =>
            turns.Median(fields => double.Parse(fields[column], CultureInfo.InvariantCulture));
    }
}
