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
        Assert.Equal(ClusterMetadata.MaxLibraryLevel, metadata.LibraryLevel);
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
    public void Level_is_not_raised_while_a_voter_runs_without_its_disk()
    {
        using var store = StartAndUpgrade(S1, S2);
        store.WaitFor(store[store.Leader].TransferLeadershipAsync(S1));
        store.RunForMilliseconds(100);
        store.Cluster.Upgrade(S3);

        store.Redeploy(S3, StorageBackup.Blank);
        store.RunForMilliseconds(1_000);

        Assert.Equal(1, store.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Member_that_returns_to_the_old_version_no_longer_counts_as_upgraded()
    {
        using var store = StartAndUpgrade(S1, S2);
        var state = store.Cluster.GetState(S1);
        var withoutSender = new RaftMessage.PreVote(state.CurrentTerm, new(1), LogPosition.Zero);

        var after = Raft.Step(state, new Input.Receive(S2, withoutSender) { At = state.Now }).State;

        Assert.Equal((true, false), (state.Identity!.Stored.Peers.ContainsKey(S2), after.Identity!.Stored.Peers.ContainsKey(S2)));
    }

    [Fact]
    public void Upgraded_cluster_rejects_an_unknown_directory_of_the_old_version()
    {
        using var store = StartAndUpgrade(S1, S2, S3);
        var (node, foreign) = (store.Follower, PersistentStates.Create(currentTerm: 1, votedFor: None, entryTerms: 1));

        store.Redeploy(node, new(foreign, default));
        store.RunForMilliseconds(2_000);

        Assert.Contains("another cluster", store.GetAlarm(node), StringComparison.Ordinal);
        Assert.Equal(foreign.Log, store.Cluster.GetState(node).Log);
    }

    [Fact]
    public void Node_does_not_start_with_a_log_of_a_higher_level()
    {
        var configuration = ClusterConfiguration.Of(1) with { Metadata = ClusterMetadata.Empty with { LibraryLevel = 99 } };
        var storage = PersistentState.Empty with { Log = RaftLog.FromSnapshot(Snapshot.CreateInitial(configuration)) };

        var failure = Assert.Throws<InvariantViolationException>(() => Raft.Boot(S1, configuration, ProtocolSettings.Paper, storage, 1));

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
