using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using RxRaft.Storage;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures what a continuous backup costs the example bank, and how fast its history is replayed.</summary>
internal static class BackupCost
{
    private const int Callers = 64, Replays = 3;

    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(2);

    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of samples of each side (20).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("backup", "The bank with a continuous backup, and the replay of its history.") { RepsOption }
            .RunsAsync(async input =>
            {
                await CompareCommitsAsync(input.GetValue(RepsOption) ?? 20);
                string[][] rows = [await CompareReplaysAsync(100_000), await CompareReplaysAsync(1_000_000)];
                Console.WriteLine(Markdown.FormatTable(["entries", "a node replays, ms", "RaftHistory, ms"], rows));
            });

    /// <remarks>The backup of an idle cluster costs next to nothing, so both clusters keep running.</remarks>
    private static async Task CompareCommitsAsync(int repetitions)
    {
        await using var plain = new HostedCluster<Accounts>(new Bank());
        await using var saved = new HostedCluster<Accounts>(new Bank()) { HasBackup = true };
        await plain.StartAll();
        await saved.StartAll();
        await MeasureAsync(plain, ServiceComparison.ProcessWarmUp);
        await MeasureAsync(saved, ServiceComparison.RowWarmUp);
        List<(double Plain, double Saved)> samples = [];
        for (var turn = 0; turn < repetitions; turn++)
            samples.Add((await MeasureAsync(plain, SampleTime), await MeasureAsync(saved, SampleTime)));

        Console.WriteLine($"{Callers} callers commit {samples.Median(pair => pair.Plain):N0} a second without a backup, "
            + $"and {samples.Median(pair => pair.Saved):N0} with one. "
            + $"The median ratio is {samples.Median(pair => pair.Saved / pair.Plain):F2}.\n");
    }

    private static async Task<double> MeasureAsync(HostedCluster<Accounts> bank, TimeSpan duration)
    {
        var leader = bank.LeaderClient;
        return (await CommitSample.MeasureAsync(() => leader.ProposeAsync(Deposit.Draw()), Callers, duration)).PerSecond;
    }

    /// <remarks>The time of a node is that of its restart, less that of a restart with an empty log.</remarks>
    private static async Task<string[]> CompareReplaysAsync(int count)
    {
        await using var bank = new HostedCluster<Accounts>(new Bank()) { HasBackup = true };
        bank.Options["Snapshots:Entries"] = $"{100 * count}";
        bank.Options["Snapshots:Bytes"] = $"{1L << 40}";
        bank.Options["Snapshots:MaxLogBytes"] = $"{1 << 30}";
        await bank.StartAll();
        var emptyRestart = await bank.RestartFollowerAsync();
        await WaitForBackupAsync(bank);
        var leader = bank.LeaderClient;
        await CommitSample.RepeatAsync(count, _ => leader.ProposeAsync(Deposit.Draw()));
        await WaitForBackupAsync(bank);

        List<(TimeSpan Node, TimeSpan History)> times = [];
        for (var turn = 0; turn < Replays; turn++)
            times.Add((await bank.RestartFollowerAsync() - emptyRestart, await ReplayAsync(bank.BackupDirectory, count)));
        if (bank.Members.Any(node => node.State.Snapshot.Size > 0)) throw new InvalidOperationException("A node has taken a snapshot");

        return
        [
            $"{count:N0}",
            $"{times.Median(pair => pair.Node.TotalMilliseconds):N0}",
            $"{times.Median(pair => pair.History.TotalMilliseconds):N0}",
        ];
    }

    private static Task WaitForBackupAsync(HostedCluster<Accounts> bank)
    {
        var (directory, committed) = (bank.BackupDirectory, bank.Leader.State.CommitIndex);
        return Waits.WaitUntil(() => Directory.Exists(directory)
            && BackupDirectory.ListChains(directory) is [var chain] && chain.FindLastBlock()?.Last.Index >= committed);
    }

    private static async Task<TimeSpan> ReplayAsync(string directory, int count)
    {
        var clock = Stopwatch.StartNew();
        var commands = await RaftHistory.Open(new Bank(), directory).Skip(1).Count();
        return commands == count ? clock.Elapsed : throw new InvalidOperationException($"The history has {commands} of {count} commands");
    }
}
