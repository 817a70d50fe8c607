using System.Linq;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Nodes join by their list of members alone, and that list never replaces the cluster's own.</summary>
public sealed class DiscoveryTests
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, 4)]
    public void Scaling_up_keeps_the_data_and_makes_all_nodes_voters(int nodes, int newNodes)
    {
        using var store = StartWithValue(nodes, newNodes);

        ScaleUp(store, nodes);

        Assert.Equal(ClusterConfiguration.OfNodes(store.Cluster.Nodes), store.Configuration);
        Assert.All(store.Cluster.Nodes, node => Assert.Equal("value", store.ReadValue(node)));
    }

    [Fact]
    public void Scaling_up_creates_a_second_cluster_if_new_nodes_trust_their_lists()
    {
        using var store = StartWithValue(nodes: 1, newNodes: 2, step: IdentityDefects.TrustListsAndSenders);

        Assert.Throws<PropertyViolationException>(() => ScaleUp(store, oldNodes: 1));
    }

    [Fact]
    public void New_node_stays_a_learner_until_it_reaches_all_voters()
    {
        using var store = StartWithValue(nodes: 3, newNodes: 1);
        store.Cluster.Network.BlockLink(S4, store.Follower);

        store.Redeploy(S4, listed: ClusterConfiguration.Of(1, 2, 3, 4));
        store.RunForMilliseconds(2_000);

        Assert.Equal(new ClusterConfiguration.Simple(NodeSet.Of(S1, S2, S3), NodeSet.Of(S4)), store.Configuration);
        Assert.EndsWith($"no answer from {store.Follower}", store.GetIdentity(S4).Discovery.Problem, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Removed_node_stays_removed_even_with_blank_storage()
    {
        using var store = StartWithValue(nodes: 3);
        var node = store.Follower;
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryRemoveMember(node));

        store.Redeploy(node, StorageBackup.Blank);
        store.RunForMilliseconds(2_000);

        Assert.False(store.Configuration.MemberSet.Contains(node));
        Assert.Contains("it was removed", store.GetAlarm(node), StringComparison.Ordinal);
    }

    [Fact]
    public void Voter_that_an_operator_made_a_learner_stays_one()
    {
        using var store = StartWithValue(nodes: 3);
        var node = store.Follower;
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryChangeMembership(new MembershipChange.AddLearner(node)));

        store.Redeploy(node, StorageBackup.Blank);
        store.RunForMilliseconds(2_000);

        Assert.False(store.Configuration.IsVoter(node));
        Assert.Equal("value", store.ReadValue(node));
    }

    [Fact]
    public void Shorter_list_removes_no_member()
    {
        using var store = StartWithValue(nodes: 3);

        store.Redeploy(S1, listed: ClusterConfiguration.Of(1));
        store.RunForMilliseconds(2_000);

        Assert.Equal(ClusterConfiguration.Of(1, 2, 3), store.Cluster.GetState(S1).Configuration);
    }

    /// <summary>The worst order: the new nodes start while the old ones are down.</summary>
    private static void ScaleUp(KeyValueCluster store, int oldNodes)
    {
        var nodes = store.Cluster.Nodes;
        nodes.Iter(store.Cluster.PowerOff);
        foreach (var node in nodes.Skip(oldNodes).Concat(nodes.Take(oldNodes)))
        {
            store.Redeploy(node, listed: ClusterConfiguration.OfNodes(nodes));
            store.RunForMilliseconds(1_500);
        }
    }
}
