using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>The status of a node, which applications use instead of the state of the algorithm.</summary>
public sealed class NodeStatusTests
{
    [Fact]
    public void Status_of_a_leader_has_its_log_and_the_progress_of_its_followers()
    {
        var cluster = ListNodes.StartWithLeader();
        var (leader, connected, isolated) = (cluster.LeaderNode, cluster.FollowerNodes[0], cluster.FollowerNodes[1]);
        cluster.Await(leader.ProposeAsync("a"));
        cluster.Advance(0.06);
        var before = leader.Status.LastIndex;

        cluster.Isolate(isolated.Node);
        cluster.Await(leader.ProposeAsync("b"));
        cluster.Advance(0.06);

        var last = before.Next;
        var expected = new NodeStatus
        {
            Id = leader.Id,
            Role = NodeRole.Leader,
            Term = leader.Node.GetState().CurrentTerm,
            Leader = leader.Id,
            Membership = ClusterConfiguration.Of(1, 2, 3),
            IsVoter = true,
            FailureTolerance = 1,
            ClusterIdentity = connected.Status.ClusterIdentity,
            FirstIndex = new(1),
            LastIndex = last,
            DurableIndex = last,
            CommitIndex = last,
            AppliedIndex = last,
            MatchIndexes = new Dictionary<NodeId, LogIndex> { [connected.Id] = last, [isolated.Id] = before },
        };
        Assert.Equal(expected, leader.Status);
        var caughtUp = new Dictionary<NodeId, LogIndex>(expected.MatchIndexes) { [isolated.Id] = last };
        Assert.NotEqual(expected with { MatchIndexes = caughtUp }, leader.Status);
        Assert.NotEqual(ClusterIdentity.None, expected.ClusterIdentity);
    }

    [Fact]
    public void Status_of_a_follower_tells_received_entries_from_durable_ones()
    {
        var cluster = ListNodes.StartWithLeader();
        var follower = cluster.FollowerNode;
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        cluster.Advance(0.06);

        cluster.HangStorage(follower.Node);
        cluster.Await(cluster.LeaderNode.ProposeAsync("b"));
        cluster.Advance(0.06);

        var status = follower.Status;
        Assert.Equal((NodeRole.Follower, cluster.Leader), (status.Role, status.Leader));
        Assert.Equal(status.LastIndex, status.DurableIndex.Next);
        Assert.Empty(status.MatchIndexes);
    }

    [Fact]
    public void Status_shows_a_snapshot_and_the_shorter_log()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Snapshots = new() { TrailingEntries = 1 } });
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        cluster.Advance(0.06);

        cluster.Await(cluster.LeaderNode.Node.Operators.TryTakeSnapshot());

        var status = cluster.LeaderNode.Status;
        Assert.Equal((status.LastIndex, status.LastIndex), (status.SnapshotIndex, status.FirstIndex));
    }

    [Fact]
    public void Node_that_has_not_joined_a_cluster_has_an_empty_status()
    {
        var node = ListNodes.StartWithLeader().Start(ListNodes.S4);

        Assert.Equal(new NodeStatus { Id = node.Id, Membership = ClusterConfiguration.Empty, FirstIndex = new(1) }, node.Status);
    }

    [Fact]
    public void Observers_get_the_current_status_and_every_change_but_no_heartbeats()
    {
        var cluster = ListNodes.StartWithLeader();
        var statuses = new List<NodeStatus>();
        cluster.Advance(0.2);
        using var subscription = cluster.LeaderNode.Node.StatusChanges.Subscribe(statuses.Add);

        cluster.Advance(0.5);
        Assert.Equal([cluster.LeaderNode.Status], statuses);

        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        cluster.Advance(0.06);
        Assert.Equal(cluster.LeaderNode.Status, statuses[^1]);
        Assert.Contains(statuses, status => status.CommitIndex < status.LastIndex);
    }

    [Fact]
    public void Status_has_no_type_of_the_algorithm()
    {
        var types = typeof(NodeStatus).GetProperties()
            .SelectMany(property => property.PropertyType.GenericTypeArguments.Append(property.PropertyType));

        Assert.DoesNotContain(types, type => type.Namespace == typeof(NodeState).Namespace);
    }
}
