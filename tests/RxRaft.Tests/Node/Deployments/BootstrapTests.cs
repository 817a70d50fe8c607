using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A new cluster comes only from nodes that are known to be blank (§4.4).</summary>
public sealed class BootstrapTests
{
    [Fact]
    public void Blank_nodes_store_the_same_identity_before_they_vote()
    {
        using var store = CreateBlank();
        var identities = Set<ulong>();
        store.Cluster.Events.Subscribe(sent =>
        {
            if (sent is SimulationEvent.Sent(_, var from, _, RaftMessage.RequestVote or RaftMessage.RequestVoteReply))
                identities = identities.AddOrUpdate(store.Cluster.GetDurableState(from).Metadata!.Info.Cluster.Value);
        });

        store.StartAndAwaitLeader();

        Assert.NotEqual(0UL, Assert.Single(identities));
    }

    [Fact]
    public void Blank_majority_waits_for_the_last_listed_member_and_names_it()
    {
        using var store = CreateBlank(S1, S2);

        store.RunForMilliseconds(5_000);

        Assert.Empty(store.Cluster.NodesInLeaderRole);
        Assert.StartsWith("no answer from S3.", store.GetIdentity(S2).Discovery.Problem, StringComparison.Ordinal);
        store.StartAndAwaitLeader();
    }

    [Fact]
    public void Nodes_with_different_lists_do_not_bootstrap()
    {
        using var store = CreateBlank(S1, S2);

        store.Redeploy(S3, listed: ClusterConfiguration.Of(2, 3));
        store.RunForMilliseconds(2_000);

        Assert.Empty(store.Cluster.NodesInLeaderRole);
        Assert.StartsWith("S3 was started with voters S2 S3, but", store.GetIdentity(S1).Discovery.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Member_that_misses_the_first_configuration_gets_it_from_another_member()
    {
        using var store = CreateBlank(S1, S2, S3);
        store.Cluster.TryRunUntil(cluster => !cluster.GetState(S1).IsBlank, TimeSpan.FromSeconds(1));
        store.Cluster.PowerOff(S3);
        store.Cluster.Await(store.Put(S2, "key", "value"));
        store.Cluster.PowerOff(S1);
        Assert.True(store.Cluster.GetDurableState(S3).Log.Configuration.IsEmpty);

        store.Redeploy(S3);

        Assert.Equal("value", store.ReadValue(S3));
    }

    [Fact]
    public void Two_wiped_nodes_do_not_become_a_second_cluster()
    {
        using var store = WipeTwoWhileThirdIsDown();

        store.Redeploy(S3);
        store.RunForMilliseconds(3_000);

        Assert.Empty(store.Cluster.NodesInLeaderRole);
        Assert.Contains("its storage was wiped", store.GetAlarm(S1), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_wiped_nodes_become_a_second_cluster_if_they_trust_their_lists() =>
        Assert.Throws<PropertyViolationException>(() => WipeTwoWhileThirdIsDown(IdentityDefects.TrustListsAndSenders));

    [Fact]
    public void Explicit_bootstrap_begins_without_a_missing_member_which_joins_later()
    {
        using var store = CreateBlank(S1, S2);

        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[S1].Operators.TryBootstrap()));
        store.Cluster.Await(store.Put(S2, "key", "value"));
        Assert.Equal(ClusterConfiguration.Of(1, 2), store.Configuration);

        store.Redeploy(S3);
        store.RunForMilliseconds(1_000);
        Assert.Equal(ClusterConfiguration.Of(1, 2, 3), store.Configuration);
    }

    [Fact]
    public void Explicit_bootstrap_is_rejected_if_a_member_has_data()
    {
        using var store = WipeTwoWhileThirdIsDown();

        var request = store.Cluster[S1].Operators.TryBootstrap();
        store.RunForMilliseconds(1_500);
        store.Redeploy(S3);

        AssertRejected("S3 already belongs to a cluster", store.Cluster.Await(request));
    }

    [Fact]
    public void Explicit_bootstrap_is_rejected_without_a_majority()
    {
        using var store = CreateBlank(S2);

        AssertRejected("no answer from S1 S3", store.Cluster.Await(store.Cluster[S2].Operators.TryBootstrap()));
    }

    [Fact]
    public void Explicit_bootstrap_at_two_nodes_creates_one_cluster()
    {
        using var store = CreateBlank(S2, S3);

        var (first, second) = (store.Cluster[S2].Operators.TryBootstrap(), store.Cluster[S3].Operators.TryBootstrap());

        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(first));
        AssertRejected("send this request to S2", store.Cluster.Await(second));
    }

    private static void AssertRejected(string text, RequestOutcome outcome) =>
        Assert.Contains(text, Assert.IsType<RequestOutcome.Rejected>(outcome).Reason, StringComparison.Ordinal);

    private static KeyValueCluster CreateBlank(params NodeId[] running)
    {
        var store = new KeyValueCluster(SimulatedClusterOptions.Create(3, seed: 1) with { Origin = ClusterOrigin.Blank });
        foreach (var node in running) store.Redeploy(node);
        return store;
    }

    private static KeyValueCluster WipeTwoWhileThirdIsDown(Func<NodeState, Input, Transition>? step = null)
    {
        var store = StartWithValue(nodes: 3, step: step);
        store.Cluster.PowerOff(S3);
        store.Redeploy(S1, StorageBackup.Blank);
        store.Redeploy(S2, StorageBackup.Blank);
        _ = store.Put(S1, "key", "other");
        store.RunForMilliseconds(3_000);
        return store;
    }
}
