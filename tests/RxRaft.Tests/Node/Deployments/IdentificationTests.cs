using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Wiped, restored and foreign storage is exposed, and counts in no quorum (§3.8).</summary>
public sealed class IdentificationTests
{
    [Fact]
    public void Node_of_another_cluster_with_the_same_name_is_rejected_and_keeps_its_log()
    {
        using var store = StartWithValue(nodes: 3);

        // The simulator would take another entry with the same term and index for a violation of Log Matching.
        var later = ProtocolOptions.Paper with { MinTerm = 5 };
        using var other = KeyValueCluster.StartWithLeader(
            SimulatedClusterOptions.Create(3, seed: 2) with { Origin = ClusterOrigin.Blank, Protocol = later });
        var (node, term) = (store.Follower, store.Cluster.GetState(store.Leader).CurrentTerm);
        var stored = other.Cluster.GetDurableState(node);
        var foreign = stored with { CurrentTerm = stored.CurrentTerm.Next, VotedFor = None };

        store.Redeploy(node, new(foreign, default));
        store.RunForMilliseconds(2_000);

        Assert.Contains("different clusters", store.GetAlarm(node), StringComparison.Ordinal);
        Assert.Equal(foreign.Log, store.Cluster.GetState(node).Log);
        Assert.Equal(term, store.Cluster.GetState(store.Leader).CurrentTerm);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Voter_that_lost_a_write_does_not_help_to_elect_a_leader_without_it(bool isRestored)
    {
        using var store = StartWithValue(nodes: 3);

        var oldLeader = LoseLatestWrite(store, isRestored);

        Assert.Empty(store.Cluster.NodesInLeaderRole);
        store.Redeploy(oldLeader);
        Assert.Equal("latest", store.ReadValue(oldLeader));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Voter_that_lost_a_write_elects_a_leader_without_it_if_senders_are_trusted(bool isRestored)
    {
        using var store = StartWithValue(nodes: 3, step: IdentityDefects.TrustListsAndSenders);

        Assert.Throws<PropertyViolationException>(() => LoseLatestWrite(store, isRestored));
    }

    [Fact]
    public void Restored_storage_stays_exposed_however_often_it_restarts()
    {
        using var store = StartWithValue(nodes: 3);
        var node = store.Follower;
        store.Redeploy(node, BackUpAndRestart(store, node));
        store.RunForMilliseconds(100);
        Assert.Contains("restored from a backup", store.GetAlarm(node), StringComparison.Ordinal);

        for (var restarts = 0; restarts < 3; restarts++) BackUpAndRestart(store, node);

        Assert.False(store.Cluster.GetState(node).IsVoter);
        Assert.Contains("wiped or restored", store.GetAlarm(node), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Exposed_node_is_a_voter_again_after_it_is_removed_and_added(bool isRestored)
    {
        using var store = StartWithValue(nodes: 3);
        var node = store.Follower;
        store.Redeploy(node, isRestored ? BackUpAndRestart(store, node) : StorageBackup.Blank);
        store.RunForMilliseconds(100);

        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[store.Leader].Operators.TryRemoveMember(node)));
        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[store.Leader].Operators.TryAddMember(node)));
        store.Cluster.PowerOff(store.Leader);
        store.RunForMilliseconds(2_000);

        Assert.Equal("value", store.ReadValue(node));
        Assert.Empty(store.Cluster.GetState(node).Alarms);
    }

    [Fact]
    public void Voter_that_started_without_its_disk_takes_part_again_with_it()
    {
        using var store = StartWithValue(nodes: 3);
        var (node, disk) = (store.Follower, store.Cluster.BackUpStorage(store.Follower));
        store.Redeploy(node, StorageBackup.Blank);
        store.RunForMilliseconds(1_000);

        store.Redeploy(node, disk);
        store.Cluster.PowerOff(store.Leader);

        Assert.Equal("value", store.ReadValue(node));
    }

    [Fact]
    public void Restore_that_only_the_leader_can_detect_outlives_that_leader()
    {
        using var store = StartWithValue(nodes: 3);
        var (leader, behind) = (store.Leader, store.Follower);
        store.Cluster.PowerOff(behind);
        var (node, backup) = (store.Follower, store.Cluster.BackUpStorage(store.Follower));
        store.Cluster.Await(store.Put(leader, "key", "latest"));

        store.Redeploy(node, backup);
        store.RunForMilliseconds(1_000);
        store.Cluster.PowerOff(leader);
        store.Redeploy(behind);
        store.RunForMilliseconds(3_000);

        Assert.Empty(store.Cluster.NodesInLeaderRole);
    }

    [Fact]
    public void Operator_can_trust_restored_storage_only_while_there_is_no_leader()
    {
        using var store = StartWithValue(nodes: 3);
        foreach (var node in Seq(S1, S2)) store.Redeploy(node, BackUpAndRestart(store, node));
        store.RunForMilliseconds(2_000);
        Assert.Empty(store.Cluster.NodesInLeaderRole);

        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[S1].Operators.TryTrustStorage()));

        Assert.Equal("value", store.ReadValue(S1));
        Assert.IsType<RequestOutcome.Rejected>(store.Cluster.Await(store.Cluster[S2].Operators.TryTrustStorage()));
    }

    [Fact]
    public void Node_does_not_start_on_storage_that_drops_its_metadata()
    {
        using var store = StartWithValue(nodes: 1);
        var state = store.Cluster.GetDurableState(S1) with { Metadata = null };

        var failure = Assert.Throws<InvariantViolationException>(() => store.Redeploy(S1, new(state, default)));

        Assert.Contains("keeps the Metadata", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_peer_reports_a_rejected_node_once()
    {
        using var store = StartWithValue(nodes: 3);
        var rejection = new Reason.NodeRejected(store.Follower, SenderRejectionCause.OtherDisk);
        var reported = store.Collect<Reason.NodeRejected>();

        store.Redeploy(rejection.Node, StorageBackup.Blank);
        store.RunForMilliseconds(5_000);

        Assert.Equal([rejection, rejection], reported);
    }

    private static StorageBackup BackUpAndRestart(KeyValueCluster store, NodeId node)
    {
        var backup = store.Cluster.BackUpStorage(node);
        store.Redeploy(node);
        store.RunForMilliseconds(200);
        return backup;
    }

    /// <summary>Only the leader and one follower have a write. The leader crashes, and that follower loses the write.</summary>
    /// <returns>The crashed leader.</returns>
    private static NodeId LoseLatestWrite(KeyValueCluster store, bool isRestored)
    {
        var (leader, node) = (store.Leader, store.Follower);
        var behind = toSeq(store.Cluster.Nodes).Filter(other => other != leader && other != node).Head;
        var backup = BackUpAndRestart(store, node);
        store.Cluster.PowerOff(behind);
        store.Cluster.Await(store.Put(leader, "key", "latest"));

        store.Cluster.PowerOff(leader);
        store.Redeploy(node, isRestored ? backup : StorageBackup.Blank);
        store.Redeploy(behind);
        store.RunForMilliseconds(3_000);
        return leader;
    }
}
