using System.Collections.Immutable;
using System.Reactive.Concurrency;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Testing;

namespace Examples;

// begin-snippet: serializers-sorted-collections
public sealed record Jobs(ImmutableSortedSet<string> Names);

public sealed class JobQueue : RaftStateMachine<Jobs>
{
    public override Jobs InitialState => new(ImmutableSortedSet.Create<string>(StringComparer.Ordinal));
}
// end-snippet

[RaftCommand("add")]
public sealed record AddJob(string Name) : ICommand<Jobs, bool>
{
    public (Jobs, bool) Apply(Jobs jobs, ApplyContext context) => (new(jobs.Names.Add(Name)), !jobs.Names.Contains(Name));
}

[RaftCommand("take")]
public sealed record TakeJob : ICommand<Jobs, string?>
{
    public (Jobs, string?) Apply(Jobs jobs, ApplyContext context) =>
        jobs.Names.Min is { } first ? (new(jobs.Names.Remove(first)), first) : (jobs, null);
}

public sealed class UpgradeExample
{
    [Fact]
    public void New_version_can_replace_the_old_one()
    {
        // begin-snippet: upgrades-example-2
        var second = TimeSpan.FromSeconds(1);
        var result = RollingUpgradeTest.Run(
            new Workload<V1.Holder>(new V1.LockService(), (random, _, _) => new V1.Acquire($"client {random.NextInt(3)}", second)),
            new Workload<V2.Holder>(new V2.LockService(), (random, _, _) =>
                new V2.Acquire($"client {random.NextInt(3)}", second, random.NextBool(0.2) ? true : null)));
        Assert.Empty(result.UntestedCommands);
        // end-snippet
    }

    [Fact]
    public async Task New_version_is_safe_with_a_backup()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new V1.LockService());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var node = cluster[new(1)];
        cluster.Await(node.GetClient<V1.Holder>().ProposeAsync(new V1.Acquire("client", TimeSpan.FromSeconds(1))));
        using var backup = await node.CreateBackupAsync(new("locks"), allowStale: true);
        var backupPath = Path.GetTempFileName();
        await using (var file = File.Create(backupPath)) await backup.WriteToAsync(file);

        // begin-snippet: upgrades-try-it-on-your-data
        var result = BackupUpgradeTest.Run(backupPath, oldVersion: new V1.LockService(), newVersion: new V2.LockService());
        Assert.True(result.CommandCount > 0);
        Assert.NotEmpty(result.State.Owner);        // what the migration must keep
        // end-snippet
        File.Delete(backupPath);
    }

    [Fact]
    public void Job_queue_gives_the_same_jobs_through_restarts_and_snapshots()
    {
        ICommand<Jobs>[] commands = [new AddJob("Backup"), new AddJob("archive"), new AddJob("zip"), new TakeJob()];
        var jobs = new Workload<Jobs>(new JobQueue(), (random, _, _) => commands[random.NextInt(commands.Length)]);

        RollingUpgradeTest.Run(jobs, jobs);
    }
}
