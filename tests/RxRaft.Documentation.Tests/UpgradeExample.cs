using System.Collections.Immutable;
using System.Reactive.Concurrency;
using Examples.V2;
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
    // begin-snippet: upgrades-test
    [Fact]
    public void Releases_stay_compatible()
    {
        var workload = new Workload<Holder>(new LockService(), (random, _, _) =>
            new Acquire($"client {random.NextInt(3)}", TimeSpan.FromSeconds(10), Force: random.NextBool(0.2)));

        Assert.Empty(UpgradeTest.Run(workload, directory: "releases").UntestedCommands);
    }
    // end-snippet

    [Fact]
    public async Task New_version_is_safe_with_a_backup()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new V1.LockService());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var node = cluster[new(1)];
        cluster.Await(node.GetClient<V1.Holder>().ProposeAsync(new V1.Acquire("client", TimeSpan.FromSeconds(1))));
        cluster.RunFor(TimeSpan.FromSeconds(2));
        using var backup = await node.CreateBackupAsync(new("locks"), allowStale: true);
        var backupPath = Path.GetTempFileName();
        await using (var file = File.Create(backupPath)) await backup.WriteToAsync(file);

        // begin-snippet: upgrades-backup-test
        var result = UpgradeTest.RunOnBackup(new LockService(), backupPath);
        Assert.True(result.CheckedCommandCount > 0, "Take a backup that has commands after its snapshot");
        Assert.NotEmpty(result.State.Owner);        // what the migration must keep
        // end-snippet
        File.Delete(backupPath);
    }

    [Fact]
    public void Job_queue_gives_the_same_jobs_after_a_snapshot_and_in_another_culture()
    {
        ICommand<Jobs>[] commands = [new AddJob("Backup"), new AddJob("archive"), new AddJob("zip"), new TakeJob()];
        var jobs = new Workload<Jobs>(new JobQueue(), (random, _, _) => commands[random.NextInt(commands.Length)]);

        Assert.Empty(UpgradeTest.Run(jobs, "releases/jobs", commandCount: 20).UntestedCommands);
    }
}
