using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures the bytes of an idempotency key and its result: how much a node of the example bank grows with each.</summary>
internal static class KeySize
{
    /// <summary>Enough to fill the window of the feed and all buffers, which would otherwise grow together with the keys.</summary>
    private const int WarmUpCommands = 600_000;

    private static readonly Cli.Option<int?> KeysOption = CreateNumber<int>("--keys", "Number of keys (500,000).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("keys", "The bytes of an idempotency key, in memory and in a snapshot.") { KeysOption }
            .RunsAsync(input => MeasureAsync(input.GetValue(KeysOption) ?? 500_000));

    private static async Task MeasureAsync(int keys)
    {
        await using var bank = new HostedCluster<Accounts>(new Bank());
        await bank.StartAll();
        var leader = bank.LeaderClient;
        await CommitSample.RepeatAsync(WarmUpCommands, _ => leader.ProposeAsync(new Deposit(Deposit.DrawAccount(), 0)));
        var before = await MeasureNodeAsync();
        await CommitSample.RepeatAsync(
            keys, _ => leader.ProposeAsync(new Deposit(Deposit.DrawAccount(), Random.Shared.Next(1, 1_001)), $"{Guid.NewGuid()}"));
        var after = await MeasureNodeAsync();
        Console.WriteLine("| bytes in memory | in a snapshot |\n|---|---|");
        Console.WriteLine($"| {(after.Memory - before.Memory) / keys:0} | {(after.Snapshot - before.Snapshot) / keys:0.0} |");

        // After a snapshot at each node, so that the logs are short.
        async Task<(double Memory, double Snapshot)> MeasureNodeAsync()
        {
            foreach (var node in bank.Members)
            {
                await node.GetClient<Accounts>().ReadStateAsync();
                await node.Operators.TryTakeSnapshot();
            }

            return (GC.GetTotalMemory(forceFullCollection: true) / bank.Members.Count(), bank.Leader.State.Snapshot.Size);
        }
    }
}
