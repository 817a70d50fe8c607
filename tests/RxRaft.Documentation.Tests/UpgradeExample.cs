using System.Reactive.Concurrency;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Testing;

namespace Examples.Releases.Second;

public sealed class UpgradeExample
{
    // begin-snippet: upgrades-test
    [Fact]
    public void Releases_stay_compatible()
    {
        string[] names = ["ada", "bob"];
        var workload = new Workload<Accounts>(new Ledger(), (random, number, accounts) =>
            new Transfer(names[random.NextInt(2)], names[random.NextInt(2)], random.NextInt(50)));

        Assert.Empty(UpgradeTest.Run(workload, directory: "releases").UntestedCommands);
    }
    // end-snippet

    [Fact]
    public void Only_transfers_at_the_new_level_cost_a_fee()
    {
        var (transfer, accounts) = (new Transfer("ada", "bob", 30), new Ledger().InitialState);

        Assert.Equal(2, new Ledger().MaxFeatureLevel);
        Assert.Equal([70, 69], Enumerable.Range(1, 2).Select(level => transfer.Apply(accounts, new() { FeatureLevel = level }).Item2));
    }

    [Fact]
    public async Task Second_release_is_safe_with_a_backup_of_the_first()
    {
        var backupPath = await BackUpAsync(new Composing.Ledger(), new Composing.Transfer("ada", "bob", 30));

        // begin-snippet: upgrades-backup-test
        var result = UpgradeTest.RunOnBackup(new Ledger(), backupPath);
        Assert.True(result.CheckedCommandCount > 0, "Take a backup that has commands after its snapshot");
        Assert.Equal(100, result.State.Balances.Values.Sum() + result.State.Fees);      // no money is lost
        // end-snippet
        File.Delete(backupPath);
    }

    [Fact]
    public async Task Third_release_moves_the_fees_and_excludes_older_clients()
    {
        var backupPath = await BackUpAsync(new Ledger(), new Transfer("ada", "bob", 30));

        var accounts = UpgradeTest.RunOnBackup(new Third.Ledger(), backupPath).State;
        File.Delete(backupPath);

        Assert.Equal((0, 1L), (accounts.Fees, accounts.TotalFees));
        Assert.Equal(3, new Third.Ledger().MinClientFeatureLevel);
    }

    private static async Task<string> BackUpAsync<TState>(RaftStateMachine<TState> ledger, ICommand<TState, int> transfer)
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(ledger);
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var node = cluster[new(1)];
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Await(node.GetClient<TState>().ProposeAsync(transfer));
        cluster.RunFor(TimeSpan.FromSeconds(2));
        using var backup = await node.CreateBackupAsync(new("bank"), allowStale: true);
        var path = Path.GetTempFileName();
        await using var file = File.Create(path);
        await backup.WriteToAsync(file);
        return path;
    }
}
