using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A cluster of the first version is upgraded node by node.</summary>
public sealed class LibraryLevelTests
{
    [Fact]
    public void Log_gets_no_new_kind_of_entry_while_an_old_node_is_a_member()
    {
        using var store = StartAndUpgrade(S1, S2);
        store.WaitFor(store[store.Leader].TransferLeadershipAsync(S1));

        store.WaitFor(store.Put(S3, "other", "value"));
        store.Cluster.RunFor(TimeSpan.FromMinutes(2));

        Assert.All(
            store.Cluster.GetState(S1).Log.EntriesAfter(LogIndex.Zero),
            entry => Assert.True(entry.Payload is Payload.Noop or Payload.Command or Payload.OpenSession, $"{entry}"));
    }

    [Fact]
    public void Cluster_gets_an_identity_when_its_last_member_is_upgraded()
    {
        using var store = StartAndUpgrade(S1, S2, S3);

        var metadata = store.Configuration.Metadata;
        Assert.Equal(2, metadata.LibraryLevel);
        Assert.All(Seq(S1, S2, S3), node =>
        {
            var info = store.Cluster.GetDurableState(node).Metadata!.Info;
            Assert.Equal((metadata.Identity, metadata.Disks[node]), (info.Cluster, info.Disk));
            Assert.Equal("value", store.ReadValue(node));
        });
    }

    [Fact]
    public void Old_node_cannot_become_a_voter_of_an_upgraded_cluster()
    {
        using var store = StartAndUpgrade(S1, S2, S3);
        var reported = store.Collect<Reason.NodeRejected>();

        Assert.IsType<RequestOutcome.Rejected>(store.WaitFor(store[store.Leader].AddMemberAsync(S4)));
        Assert.Equal([new(S4, SenderRejectionCause.OldVersion)], reported);
    }

    [Fact]
    public void Node_does_not_start_with_a_log_of_a_higher_level()
    {
        var configuration = ClusterConfiguration.Of(1) with { Metadata = ClusterMetadata.Empty with { LibraryLevel = 3 } };
        var storage = PersistentState.Empty with { Log = RaftLog.FromSnapshot(Snapshot.CreateInitial(configuration)) };

        var failure = Assert.Throws<InvariantViolationException>(() => Raft.Boot(S1, configuration, ProtocolSettings.Default, storage, 1));

        Assert.Contains("needs a newer version", failure.Message, StringComparison.Ordinal);
    }

    private static KeyValueCluster StartAndUpgrade(params NodeId[] nodes)
    {
        var store = StartWithValue(nodes: 3, newNodes: 1, ClusterOrigin.LibraryLevel1);
        foreach (var node in nodes)
        {
            store.Cluster.Upgrade(node);
            store.Redeploy(node);
            store.RunForMilliseconds(1_500);
        }

        return store;
    }
}
