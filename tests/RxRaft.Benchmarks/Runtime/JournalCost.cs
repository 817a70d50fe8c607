using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using static System.FormattableString;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>
/// The cost of a journal: commits per second of two clusters in memory over TCP, one with journals and one without, measured in turns
/// in the same process.
/// </summary>
internal static class JournalCost
{
    private const int DefaultRounds = 9;

    private static readonly Cli.Option<double?> SecondsOption = CreateNumber<double>("--seconds", "Duration of a sample (2).");
    private static readonly Cli.Option<int?> RoundsOption = CreateNumber<int>("--rounds", "Number of samples (9).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("journal", "The cost of recording a journal.") { SecondsOption, RoundsOption }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var seconds = input.GetValue(SecondsOption) ?? 2;
        var rounds  = input.GetValue(RoundsOption) ?? DefaultRounds;
        Console.WriteLine(Invariant($"Three nodes in memory over TCP, 64-byte commands; medians of {rounds} samples of {seconds} s"));
        Console.WriteLine(
            $"{"",7} {"commits per second",38} {"CPU us per commit",27} {"journal",16}\n"
            + $"{"callers",7} {"plain",9} {"recorded",9} {"ratio (min-max)",18} {"plain",9} {"recorded",10} {"ratio",6}"
            + $" {"bytes per commit",16}");
        foreach (var callers in (int[])[1, 64, 1_024])
        {
            var plain     = await RxRaftCluster.StartAsync(StorageKind.Memory);
            var directory = Directory.CreateTempSubdirectory("journaling-");
            var recorded  = await RxRaftCluster.StartAsync(StorageKind.Memory, directory.FullName);
            try
            {
                Console.WriteLine(await MeasureAsync(plain, recorded, directory, callers, seconds, rounds));
            }
            finally
            {
                await recorded.DisposeAsync();
                await plain.DisposeAsync();
                directory.Delete(recursive: true);
            }
        }
    }

    /// <returns>One line of the table.</returns>
    private static async Task<string> MeasureAsync(
        IBenchmarkCluster plain, IBenchmarkCluster recorded, DirectoryInfo journals, int callers, double seconds, int rounds)
    {
        var duration = TimeSpan.FromSeconds(seconds);
        await CommitAsync(plain, callers, duration);            // warms up
        await CommitAsync(recorded, callers, duration);
        var pairs = new List<(Sample Plain, Sample Recorded)>();
        var bytesBefore = GetSize(journals);
        for (var round = 0; round < rounds; round++)
        {
            // The order alternates, because the second measurement of a round finds warmer caches.
            var first  = await CommitAsync(round % 2 == 0 ? plain : recorded, callers, duration);
            var second = await CommitAsync(round % 2 == 0 ? recorded : plain, callers, duration);
            pairs.Add(round % 2 == 0 ? (first, second) : (second, first));
        }

        var journalBytes = (GetSize(journals) - bytesBefore) / (double)pairs.Sum(pair => pair.Recorded.Commits);
        var ratios       = pairs.Select(pair => pair.Recorded.PerSecond / pair.Plain.PerSecond).Order().ToArray();
        var plainCpu     = pairs.Median(pair => pair.Plain.Cpu);
        var recordedCpu  = pairs.Median(pair => pair.Recorded.Cpu);
        return Invariant($"{callers,7} {pairs.Median(pair => pair.Plain.PerSecond),9:0}")
            + Invariant($" {pairs.Median(pair => pair.Recorded.PerSecond),9:0}")
            + Invariant($" {Invariant($"{ratios.Median(ratio => ratio):0.00} ({ratios[0]:0.00}-{ratios[^1]:0.00})"),18}")
            + Invariant($" {plainCpu,9:0.0} {recordedCpu,10:0.0} {recordedCpu / plainCpu,6:0.00} {journalBytes,16:0}");
    }

    /// <param name="Commits">Number of commits.</param>
    /// <param name="PerSecond">Commits per second.</param>
    /// <param name="Cpu">Processor time of this process per commit, in microseconds. Other processes disturb it less.</param>
    private sealed record Sample(long Commits, double PerSecond, double Cpu);

    /// <summary>Commits commands with several callers, each of which waits for its result before the next command.</summary>
    private static async Task<Sample> CommitAsync(IBenchmarkCluster cluster, int callers, TimeSpan duration)
    {
        var (watch, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        var commitsByCaller = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            var (command, commits) = (new byte[64], 0L);
            for (; watch.Elapsed < duration; commits++) await cluster.CommitAsync(command);
            return commits;
        }));
        var total = commitsByCaller.Sum();
        return new(total, total / watch.Elapsed.TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / total);
    }

    /// <summary>Returns the size of all journals. None is deleted, because the limit of the journals is high enough.</summary>
    private static long GetSize(DirectoryInfo directory) =>
        directory.GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
}
