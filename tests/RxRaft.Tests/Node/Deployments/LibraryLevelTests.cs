using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A cluster is upgraded node by node to a later version of RxRaft, which understands the next library level.</summary>
public sealed class LibraryLevelTests
{
    private const int Level = ClusterMetadata.MaxLibraryLevel;

    [Fact]
    public void Level_stays_while_an_old_node_is_a_member()
    {
        using var store = StartAndUpgrade(S1, S2);
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryTransferLeadership(S1));

        store.Cluster.Await(store.Put(S3, "other", "value"));
        store.Cluster.RunFor(TimeSpan.FromMinutes(2));

        Assert.Equal(Level, store.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Level_rises_when_the_last_member_is_upgraded()
    {
        using var store = StartAndUpgrade(S1, S2, S3);

        Assert.All(Seq(S1, S2, S3), node =>
        {
            Assert.Equal(Level + 1, store.Cluster.GetState(node).CommittedMetadata.LibraryLevel);
            Assert.Equal("value", store.ReadValue(node));
        });
    }

    [Fact]
    public void Held_level_allows_a_rollback()
    {
        using var store = StartAndUpgrade(holdsUpgrades: true, S1, S2, S3);
        var progress = UpgradeText.DescribeProgress(store.Cluster.GetState(store.Leader)).IfNone("");

        store.Cluster.Downgrade(S2);
        store.Redeploy(S2);

        Assert.StartsWith($"Upgrade held by HoldUpgrades at S1 S2 S3: library level {Level + 1} ", progress);
        Assert.Equal("value", store.ReadValue(S2));
    }

    [Fact]
    public void Held_level_rises_when_the_operator_finishes_the_upgrade()
    {
        using var store = StartAndUpgrade(holdsUpgrades: true, S1, S2, S3);

        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[store.Leader].Operators.TryFinishUpgrade()));
        Assert.Equal(Level + 1, store.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Upgrade_cannot_be_finished_while_an_old_node_is_a_member()
    {
        using var store = StartAndUpgrade(holdsUpgrades: true, S1, S2);

        var outcome = store.Cluster.Await(store.Cluster[store.Leader].Operators.TryFinishUpgrade());

        Assert.Contains("is missing at S3", Assert.IsType<RequestOutcome.Rejected>(outcome).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Canary_with_a_newer_library_is_not_among_the_oldest_members_whose_hold_delays_a_first_use()
    {
        using var store = StartAndUpgrade(holdsUpgrades: true, S1);

        Assert.Equal(NodeSet.Of(S2, S3), FeatureLevels.FindOldestMembers(store.Cluster.GetState(store.Leader)));
    }

    [Fact]
    public void Old_node_cannot_become_a_voter_of_an_upgraded_cluster()
    {
        using var store = StartAndUpgrade(S1, S2, S3);
        var reported = store.Collect<Reason.NodeRejected>();

        Assert.IsType<RequestOutcome.Rejected>(store.Cluster.Await(store.Cluster[store.Leader].Operators.TryAddMember(S4)));
        Assert.Equal([new(S4, SenderRejectionCause.OldVersion)], reported);
    }

    [Fact]
    public void Level_is_not_raised_while_a_voter_runs_without_its_disk()
    {
        using var store = StartAndUpgrade(S1, S2);
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryTransferLeadership(S1));
        store.RunForMilliseconds(100);
        store.Cluster.Upgrade(S3);

        store.Redeploy(S3, StorageBackup.Blank);
        store.RunForMilliseconds(1_000);

        Assert.Equal(Level, store.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Member_that_returns_to_the_old_version_no_longer_counts_as_upgraded()
    {
        using var store = StartAndUpgrade(S1, S2);
        store.Cluster.Downgrade(S2);
        store.Redeploy(S2);
        store.Cluster.Upgrade(S3);

        store.Redeploy(S3);
        store.RunForMilliseconds(3_000);

        Assert.Equal(Level, store.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Node_does_not_start_with_a_log_of_a_higher_level()
    {
        using var store = StartAndUpgrade(S1, S2, S3);
        store.Cluster.Downgrade(S2);

        var failure = Assert.Throws<InvariantViolationException>(() => store.Redeploy(S2));

        Assert.Contains("needs a newer version", failure.Message, StringComparison.Ordinal);
    }

    private static KeyValueCluster StartAndUpgrade(params NodeId[] nodes) => StartAndUpgrade(holdsUpgrades: false, nodes);

    private static KeyValueCluster StartAndUpgrade(bool holdsUpgrades, params NodeId[] nodes)
    {
        var store = StartWithValue(nodes: 3, newNodes: 1);
        foreach (var node in nodes)
        {
            store.Cluster.SetHoldUpgrades(node, holdsUpgrades);
            store.Cluster.Upgrade(node);
            store.Redeploy(node);
            store.RunForMilliseconds(1_500);
        }

        return store;
    }
}
