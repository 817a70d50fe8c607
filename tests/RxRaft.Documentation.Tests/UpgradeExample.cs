using System.Collections.Immutable;
using System.Reactive.Concurrency;
using RxRaft;
using RxRaft.Storage;
using RxRaft.Testing;

namespace Examples;

// begin-snippet: serializers-sorted-collections
public sealed class JobQueue : JsonStateMachine<ImmutableSortedSet<string>, string, string?>
{
    public override ImmutableSortedSet<string> InitialState => ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    // A name adds a job. The empty name takes the first job.
    public override (ImmutableSortedSet<string> State, string? Result) Apply(
        ImmutableSortedSet<string> jobs, string name, ApplyContext context) =>
        name != "" ? (jobs.Add(name), null)
        : jobs.Min is { } first ? (jobs.Remove(first), first)
        : (jobs, null);
}
// end-snippet

// begin-snippet: time-durations
public sealed record Acquire(string Owner, TimeSpan Duration);

public sealed record Holder(string Owner, TimeSpan Until);

public sealed class LockService : JsonStateMachine<Holder, Acquire, bool>
{
    public override Holder InitialState => new("", TimeSpan.Zero);

    public override (Holder State, bool Result) Apply(Holder holder, Acquire acquire, ApplyContext context) =>
        context.ElapsedTime >= holder.Until
            ? (new(acquire.Owner, context.ElapsedTime + acquire.Duration), true)
            : (holder, false);
}
// end-snippet

// begin-snippet: upgrades-example
public sealed record AcquireV2(string Owner, TimeSpan Duration, bool? Force = null);

public sealed class LockServiceV2 : JsonStateMachine<Holder, AcquireV2, bool>
{
    public override Holder InitialState => new("", TimeSpan.Zero);

    public override int MaxFeatureLevel => 2;

    public override int GetFeatureLevel(AcquireV2 acquire) => acquire.Force is null ? 1 : 2;

    public override (Holder State, bool Result) Apply(Holder holder, AcquireV2 acquire, ApplyContext context)
    {
        var renews = context.FeatureLevel >= 2 && acquire.Owner == holder.Owner;      // old commands keep the old rule
        return context.ElapsedTime >= holder.Until || renews || acquire.Force == true
            ? (new(acquire.Owner, context.ElapsedTime + acquire.Duration), true)
            : (holder, false);
    }
}
// end-snippet

public sealed class UpgradeExample
{
    [Fact]
    public void New_version_can_replace_the_old_one()
    {
        // begin-snippet: upgrades-example-2
        var second = TimeSpan.FromSeconds(1);
        var result = RollingUpgradeTest.Run(
            new WorkloadDefinition<Holder, Acquire, bool>(
                new LockService(), (random, _, _) => new($"client {random.NextInt(3)}", second)),
            new WorkloadDefinition<Holder, AcquireV2, bool>(
                new LockServiceV2(), (random, _, _) => new($"client {random.NextInt(3)}", second, random.NextBool(0.2) ? true : null)));
        Assert.Empty(result.UntestedCommands);
        // end-snippet
    }

    [Fact]
    public async Task New_version_is_safe_with_a_backup()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new LockService());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var node = cluster.GetNode<Holder, Acquire, bool>(new(1));
        cluster.Await(node.ProposeAsync(new("client", TimeSpan.FromSeconds(1))));
        using var backup = await node.CreateBackupAsync(new("locks"), allowStale: true);
        var backupPath = Path.GetTempFileName();
        await using (var file = File.Create(backupPath)) await backup.WriteToAsync(file);

        // begin-snippet: upgrades-try-it-on-your-data
        var result = BackupUpgradeTest.Run(backupPath, oldVersion: new LockService(), newVersion: new LockServiceV2());
        Assert.True(result.CommandCount > 0);
        Assert.NotEmpty(result.State.Owner);        // what the migration must keep
        // end-snippet
        File.Delete(backupPath);
    }

    [Fact]
    public void Job_queue_gives_the_same_jobs_through_restarts_and_snapshots()
    {
        string[] commands = ["Backup", "archive", "zip", ""];
        var jobs = new WorkloadDefinition<ImmutableSortedSet<string>, string, string?>(
            new JobQueue(), (random, _, _) => commands[random.NextInt(commands.Length)]);

        RollingUpgradeTest.Run(jobs, jobs);
    }
}
