using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures how large the snapshot, the log, the data directory and a backup become while the bank runs at full speed.</summary>
internal static class DiskUsage
{
    /// <summary>Enough for several snapshots of a million accounts.</summary>
    private const int Deposits = 3_000_000;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    public static Cli.Command CreateCommand()
    {
        var only = CreateNumber<int>("--accounts", "Only this size (1,000 to 1,000,000).");
        return new Cli.Command("disk", "The largest snapshot, log, data directory and backup.") { only }.RunsAsync(async input =>
        {
            Console.WriteLine("| accounts | snapshot | log | its entries | data directory | when it was new | backup |");
            Console.WriteLine("|---|---|---|---|---|---|---|");
            foreach (var accounts in input.GetValue(only) is { } size ? [size] : StateCost.Sizes) await MeasureAsync(accounts);
        });
    }

    private static async Task MeasureAsync(int accounts)
    {
        await using var bank = new HostedCluster<ImmutableDictionary<string, long>, Deposit, long>(new Bank());
        await bank.StartAsync();
        await LockComparison.PauseAsync(TimeSpan.FromSeconds(2));       // the next log file is prepared in the background
        var leader = bank.Leader;
        var newBytes = bank.GetDiskBytes(leader);

        var samples = new List<Sample>();
        var writing = CallTarget.RepeatAsync(accounts + Deposits, i => leader.ProposeAsync(new Deposit($"account-{i % accounts}", 1)));
        while (!writing.IsCompleted)
        {
            samples.AddRange(bank.Nodes.Select(node => new Sample(node.State, bank.GetDiskBytes(node))));
            await LockComparison.PauseAsync(SampleInterval);
        }

        await writing;
        var last = new Sample(leader.State, diskBytes: 0);
        using var backup = await leader.CreateBackupAsync(new("service"));
        Console.WriteLine($"| {accounts:N0} | {Format(samples.Max(sample => sample.SnapshotBytes))} "
            + $"| {Format(samples.Max(sample => sample.LogBytes))} | {samples.Max(sample => sample.Entries):N0} "
            + $"| {Format(samples.Max(sample => sample.DiskBytes))} | {Format(newBytes)} "
            + $"| {Format(backup.Info.FileBytes)}, with a log of {Format(last.LogBytes)} |");
    }

    private static string Format(double bytes) => $"{bytes / (1 << 20):0.0} MiB";

    /// <summary>Has only numbers, because a node's state would keep its log in memory.</summary>
    private sealed class Sample(NodeState state, long diskBytes)
    {
        public long SnapshotBytes { get; } = state.Snapshot.Size;

        public long LogBytes { get; } = state.Log.Size - state.Log.GetSizeUpTo(state.Log.Base.Index);

        public ulong Entries { get; } = state.Log.LastIndex.Value - state.Log.Base.Index.Value;

        public long DiskBytes => diskBytes;
    }
}
