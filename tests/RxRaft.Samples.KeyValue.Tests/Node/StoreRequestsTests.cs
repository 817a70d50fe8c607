using System.Linq;

namespace RxRaft.Samples.KeyValue;

/// <summary>The count that WAIT returns: the voters, other than this node, that have stored a write.</summary>
public sealed class StoreRequestsTests
{
    private static readonly LogIndex WriteIndex = new(7);

    [Fact]
    public void Leader_counts_the_voters_that_have_stored_the_write()
    {
        var configuration = CreateConfiguration(voters: [1, 2, 3, 4], learners: [5, 6]);
        var leader = CreateLeader(configuration, (2, 7), (3, 6), (4, 8), (5, 9), (6, 7));

        Assert.Equal(2, StoreRequests.CountReplicas(leader, WriteIndex));
    }

    [Theory]
    [InlineData(1, 1, 2)]                                   // a quorum is three of four voters, and this node is a voter
    [InlineData(5, 5, 3)]                                   // this node is a learner
    [InlineData(1, 9, 2)]                                   // the number of learners does not matter
    public void Follower_counts_the_other_voters_of_a_quorum(ulong self, int learnerCount, int replicas)
    {
        var learners = Enumerable.Range(5, learnerCount).Select(id => (ulong)id).ToArray();

        Assert.Equal(replicas, StoreRequests.CountReplicas(
            CreateFollower(self, CreateConfiguration(voters: [1, 2, 3, 4], learners)), WriteIndex));
    }

    [Fact]
    public void Follower_counts_the_larger_quorum_during_a_membership_change()
    {
        var joint = new ClusterConfiguration.Joint(CreateIds([1, 2, 3]), CreateIds([1, 2, 3, 4, 5]), CreateIds([6, 7]));

        Assert.Equal(2, StoreRequests.CountReplicas(CreateFollower(1, joint), WriteIndex));
        Assert.Equal(3, StoreRequests.CountReplicas(CreateFollower(6, joint), WriteIndex));
        Assert.Equal(2, StoreRequests.CountReplicas(CreateFollower(4, joint), WriteIndex));
    }

    [Fact]
    public void Node_that_has_not_joined_a_cluster_counts_no_replicas() =>
        Assert.Equal(0, StoreRequests.CountReplicas(CreateFollower(1, ClusterConfiguration.Empty), WriteIndex));

    private static NodeStatus CreateFollower(ulong self, ClusterConfiguration configuration) =>
        new() { Id = new(self), Membership = configuration };

    /// <summary>Creates the status of node 1 as leader.</summary>
    private static NodeStatus CreateLeader(ClusterConfiguration configuration, params (ulong Id, ulong MatchIndex)[] followers) =>
        CreateFollower(1, configuration) with
        {
            Role = NodeRole.Leader,
            MatchIndexes = followers.ToDictionary(follower => new NodeId(follower.Id), follower => new LogIndex(follower.MatchIndex)),
        };

    private static ClusterConfiguration CreateConfiguration(ulong[] voters, ulong[] learners) =>
        new ClusterConfiguration.Simple(CreateIds(voters), CreateIds(learners));

    private static Set<Ascending<NodeId>, NodeId> CreateIds(ulong[] ids) => NodeSet.From(ids.Select(id => new NodeId(id)));
}
