using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;

namespace RxRaft.DistributedLock;

/// <summary>The services that a voter of the locks runs, with their real registration, in virtual time.</summary>
public sealed class ExpiryTests
{
    [Fact]
    public void Next_leader_frees_a_lock_that_expires_after_the_first_was_killed()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddLocks());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var leader = cluster.Leader!.Value;
        var follower = cluster[cluster.Nodes.First(node => node != leader)].Machines.Get<LockTable>();

        var open = new LeaseCommand.Open(new(Guid.Empty, 1), TimeSpan.FromSeconds(10), "test", SeenToken: 0);
        cluster.Await(follower.Client.ProposeAsync(new LockCommand.ForLeases(open)));
        _ = follower.Client.ProposeAsync(
            new LockCommand.Acquire(new(Guid.Empty, 2), new("report", LockMode.Exclusive), Lease: 1, Waits: false));
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster.KillProcess(leader);

        cluster.RunFor(TimeSpan.FromSeconds(6.5));
        Assert.Single(follower.LatestState.State.Requests);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.Empty(follower.LatestState.State.Requests);
    }
}
