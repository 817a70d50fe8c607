using static System.TimeSpan;

namespace RxRaft.Tests;

/// <summary>Leaders that refuse connections, dead or alive. Election timeouts are 1 to 2 s, and a message takes up to 2 ms.</summary>
public sealed class RefusingLeaderTests
{
    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 0)]
    [InlineData(5, 1)]
    [InlineData(7, 0)]
    public void Killed_leader_is_replaced_in_one_election_although_the_logs_differ(int nodes, int down)
    {
        for (var seed = 1UL; seed <= 20; seed++)
        {
            using var store = Start(nodes, seed);
            if (down > 0) store.Cluster.PowerOff(store.Follower);
            var (cluster, old, follower, random) = (store.Cluster, store.Leader, store.Follower, new SeededRandom(seed));
            var elections = store.Collect<Reason.ElectionStarted>();
            foreach (var node in toSeq(cluster.Nodes).Filter(_ => random.NextBool(0.5))) cluster.Network.BlockLink(old, node);
            _ = store.Put(old, "other", "value");
            cluster.RunFor(FromMilliseconds(1));
            cluster.Network.HealAll();

            cluster.KillProcess(old);

            store.Cluster.Await(store.Put(follower, "key", "new"), TimeSpan.FromSeconds(0.05));
            Assert.Single(elections);
        }
    }

    [Fact]
    public void Silent_leader_is_replaced_only_after_the_timeout()
    {
        using var store = Start();

        store.Cluster.PowerOff(store.Leader);

        Assert.False(store.Cluster.TryRunUntil(cluster => cluster.Leader is not null, FromMilliseconds(700)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Election_follows_the_last_hint_at_once_in_either_order(int first)
    {
        using var store = Start();
        var (cluster, old) = (store.Cluster, store.Leader);
        cluster.PowerOff(old);
        cluster.Network.RefuseConnection(cluster.RunningNodes[first], old);
        cluster.RunFor(FromMilliseconds(100));

        cluster.Network.RefuseConnection(cluster.RunningNodes[1 - first], old);

        cluster.RunUntil(current => current.Leader is not null, FromMilliseconds(15));
    }

    [Fact]
    public void Refusals_for_a_minority_start_no_election()
    {
        using var store = Start(nodes: 5);
        var elections = store.Collect<Reason.ElectionStarted>();

        RefuseRepeatedly(store.Cluster, toSeq(store.Cluster.Nodes).Filter(node => node != store.Leader).Take(2).Strict());

        Assert.Empty(elections);
    }

    [Fact]
    public void Flapping_proxy_unseats_one_leader_per_maximum_election_timeout()
    {
        using var store = Start();
        var elections = store.Collect<Reason.ElectionWon>();

        RefuseRepeatedly(store.Cluster, toSeq(store.Cluster.Nodes));

        Assert.Equal(3, elections.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Write_waits_for_the_lease_of_a_live_leader_only_with_lease_reads(bool leaseReads)
    {
        using var store = Start(leaseReads: leaseReads);
        var old = RefuseAll(store);

        var (write, oldRead) = (store.Put(store.Leader, "key", "new"), store.Get(old, "key"));
        store.Cluster.RunFor(FromMilliseconds(20));

        Assert.Equal((!leaseReads, leaseReads), (write.IsCompleted, oldRead.IsCompleted));
        store.Cluster.Await(write, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Transfer_after_an_early_election_is_fast_and_respects_the_old_lease()
    {
        using var store = Start(leaseReads: true);
        var old = RefuseAll(store);
        var target = toSeq(store.Cluster.Nodes).Filter(node => node != old && node != store.Leader).Head;

        _ = store.Cluster[store.Leader].Operators.TryTransferLeadership(target);
        store.Cluster.RunFor(FromMilliseconds(20));

        Assert.Equal(target, store.Leader);
        Assert.True(store.Cluster.GetState(target).LeaseEnd.IsNone);
        store.Cluster.Await(store.Put(target, "key", "new"), TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(false, "Lease Safety")]
    [InlineData(true, "Lease Read Safety")]
    public void Leader_that_does_not_wait_is_detected(bool waitsWithLease, string property)
    {
        using var store = Start(leaseReads: true, step: (state, input) =>
        {
            var step = Raft.Step(state, input);
            var failover = step.State.Failover;
            var awaited = waitsWithLease ? failover.AwaitedLeases with { WithReads = default } : default;
            return step with { State = step.State with { Failover = failover with { AwaitedLeases = awaited } } };
        });

        Assert.Equal(property, Assert.Throws<PropertyViolationException>(() => RefuseAll(store)).Property);
    }

    private static KeyValueCluster Start(
        int nodes = 3, ulong seed = 1, bool leaseReads = false, Func<NodeState, Input, Transition>? step = null)
    {
        var store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(nodes, seed) with
        {
            Protocol = new()
            {
                MinElectionTimeout = FromSeconds(1),
                MaxElectionTimeout = FromSeconds(2),
                HeartbeatInterval = FromMilliseconds(200),
                ClockDriftBound = 0.05,
                Seed = null,
                UseLeaseReads = leaseReads,
            },
            Step = step ?? Raft.Step,
        });
        store.Cluster.Await(store.Put(store.Leader, "key", "old"));
        store.WaitUntilCaughtUp();
        return store;
    }

    /// <summary>Makes the leader unreachable, waits for an early election, and returns the old leader.</summary>
    private static NodeId RefuseAll(KeyValueCluster store)
    {
        var (cluster, old) = (store.Cluster, store.Leader);
        cluster.Network.IsolateNode(old);
        foreach (var node in cluster.Nodes) cluster.Network.RefuseConnection(node, old);
        cluster.RunFor(FromMilliseconds(25));
        Assert.Equal(2, cluster.NodesInLeaderRole.Count);
        return old;
    }

    /// <summary>For 5 s, the current leader refuses the connections of these nodes every 125 ms. Its messages still arrive.</summary>
    private static void RefuseRepeatedly(SimulatedCluster cluster, Seq<NodeId> nodes)
    {
        for (var i = 0; i < 40; i++)
        {
            foreach (var node in nodes) cluster.Leader.IfSome(leader => cluster.Network.RefuseConnection(node, leader));
            cluster.RunFor(FromMilliseconds(125));
        }
    }
}
