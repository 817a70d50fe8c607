using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Timeouts belong to the cluster, so leases do not overlap while they are changed node by node (§6.4.1).</summary>
public sealed class AgreedTimeoutsTests
{
    private static readonly Timeouts Short = Timeouts.From(ProtocolOptions.Paper);
    private static readonly Timeouts Long = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromMilliseconds(100), 0.05);

    [Fact]
    public void Leader_with_longer_timeouts_than_its_followers_loses_its_lease_in_time()
    {
        for (var seed = 1UL; seed <= 20; seed++) Assert.NotEqual(S1, IsolateLeaderWithLongTimeouts(seed, Raft.Step));
    }

    [Fact]
    public void Leases_overlap_if_each_node_uses_its_own_timeouts() => Assert.Equal(
        "Lease Safety",
        Assert.Throws<PropertyViolationException>(() => IsolateLeaderWithLongTimeouts(1, IdentityDefects.UseOwnTimeouts)).Property);

    [Fact]
    public void Timeouts_change_when_the_last_voter_is_restarted_with_them()
    {
        using var store = StartWithValue(nodes: 3);

        foreach (var (before, after) in Seq((Short, Long), (Long, Short)))
        {
            RollOut(store, after, S1, S2);
            AssertInUse(store, before);
            RollOut(store, after, S3);
            AssertInUse(store, after);
        }
    }

    [Fact]
    public void Leader_keeps_its_lease_while_the_timeouts_change()
    {
        using var store = StartWithValue(nodes: 3);
        RollOut(store, Long, S1, S2, S3);
        RollOut(store, Short, S1, S2);
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryTransferLeadership(S1));
        store.RunForMilliseconds(50);

        store.Redeploy(S3, timeouts: Short);

        Assert.False(store.Cluster.TryRunUntil(cluster => ((IClusterView)cluster).LeaseHolders.IsEmpty, TimeSpan.FromSeconds(3)));
        AssertInUse(store, Short);
    }

    [Fact]
    public void Node_that_restarts_with_shorter_timeouts_keeps_its_longer_promise()
    {
        using var store = StartWithValue(nodes: 3);
        RollOut(store, Long, S1, S2, S3);
        RollOut(store, Short, S1);
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryTransferLeadership(S1));
        store.RunForMilliseconds(50);
        store.Cluster.Network.IsolateNode(S1);

        // After the second restart, both know that all voters have the short timeouts. The leader does not.
        foreach (var node in Seq(S2, S3, S2, S3))
        {
            store.Redeploy(node, timeouts: Short);
            store.RunForMilliseconds(10);
        }

        Assert.Equal(Short, store.GetIdentity(S2).Info.Timeouts);
        Assert.False(store.Cluster.TryRunUntil(_ => store.Leader != S1, TimeSpan.FromMilliseconds(900)));
        Assert.Equal("value", store.ReadValue(S2));
    }

    [Fact]
    public void Longer_timeouts_do_not_extend_a_lease_from_before()
    {
        using var store = StartWithValue(nodes: 3);
        var leader = store.Cluster.GetState(store.Leader);

        Assert.True(leader.LeaseEnd.IsSome);
        Assert.Equal(leader.LeaseEnd, AgreedTimeouts.Use(leader, Long).State.LeaseEnd);
    }

    [Fact]
    public void Shorter_timeouts_do_not_shorten_a_promise_from_before()
    {
        using var store = StartWithValue(nodes: 3);
        RollOut(store, Long, S1, S2, S3);

        var follower = AgreedTimeouts.Use(store.Cluster.GetState(store.Follower), Short).State;

        Assert.True((follower with { Now = follower.LastLeaderContact + TimeSpan.FromMilliseconds(999) }).WithholdsVote);
    }

    [Fact]
    public void Timeouts_that_are_too_short_for_any_election_can_be_raised()
    {
        using var store = StartWithValue(nodes: 3);
        var latency = TimeSpan.FromMilliseconds(200);
        store.Cluster.Network.Faults = NetworkFaults.None with { MinLatency = latency, MaxLatency = latency };
        store.RunForMilliseconds(3_000);
        Assert.Empty(store.Cluster.NodesInLeaderRole);

        RollOut(store, Long, S1, S2, S3);

        Assert.Equal("value", store.Cluster.Await(store.Get(S1, "key"), TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void New_node_has_promised_nothing_by_its_own_settings()
    {
        using var store = StartWithValue(nodes: 3, newNodes: 1);
        var tenMinutes = Short with { MinElectionTimeout = TimeSpan.FromMinutes(10), MaxElectionTimeout = TimeSpan.FromMinutes(20) };
        store.Redeploy(S4, listed: ClusterConfiguration.Of(1, 2, 3, 4), timeouts: tenMinutes);
        store.RunForMilliseconds(1_000);
        Assert.True(store.Configuration.IsVoter(S4));

        store.Cluster.PowerOff(store.Leader);

        Assert.Equal("value", store.ReadValue(S4));
    }

    private static void RollOut(KeyValueCluster store, Timeouts timeouts, params NodeId[] nodes)
    {
        foreach (var node in nodes)
        {
            store.Redeploy(node, timeouts: timeouts);
            store.RunForMilliseconds(4_000);
        }
    }

    private static void AssertInUse(KeyValueCluster store, Timeouts timeouts) => Assert.All(store.Cluster.Nodes, node =>
    {
        var durable = store.Cluster.GetDurableState(node);
        Assert.Equal(timeouts, Timeouts.From(store.Cluster.GetState(node).Options));
        Assert.Equal(timeouts, durable.Log.Configuration.Metadata.Timeouts);
        Assert.Equal(timeouts.MinElectionTimeout, durable.Metadata!.PromisedTimeout);
    });

    /// <returns>The next leader. The simulation checks that the two leases do not overlap.</returns>
    private static NodeId IsolateLeaderWithLongTimeouts(ulong seed, Func<NodeState, Input, Transition> step)
    {
        using var store = StartWithValue(nodes: 3, seed: seed, step: step);
        RollOut(store, Long, S1);
        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[store.Leader].Operators.TryTransferLeadership(S1)));
        store.RunForMilliseconds(50);

        store.Cluster.Network.IsolateNode(S1);
        store.RunForMilliseconds(3_000);
        return store.Leader;
    }
}
