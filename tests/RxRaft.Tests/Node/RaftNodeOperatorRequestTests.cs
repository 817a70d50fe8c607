using System.Threading.Tasks;
using static RxRaft.Tests.ListNodes;

namespace RxRaft.Tests;

/// <summary>Leadership transfers, and rejected requests of an operator.</summary>
public sealed class RaftNodeOperatorRequestTests
{
    private static readonly RequestOutcome Done = new RequestOutcome.Done();

    [Fact]
    public void Leadership_transfer_makes_the_target_leader_without_an_election_timeout()
    {
        var cluster = StartWithLeader();
        var target = cluster.FollowerNodes[1];
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        Assert.Equal(Done, cluster.Await(cluster.LeaderNode.Node.Operators.TryTransferLeadership(target.Id)));

        cluster.RunUntil(() => target.Node.State.Role is Role.Leader, "the target is leader", seconds: 0.1);
        Assert.Equal(2, cluster.Await(target.ProposeAsync("b")));
    }

    [Fact]
    public void Leader_continues_if_the_target_of_a_transfer_does_not_become_leader()
    {
        var cluster = StartWithLeader();
        var (leader, target) = (cluster.LeaderNode, cluster.FollowerNode);
        cluster.Isolate(target.Node);

        // TimeoutNow was sent.
        Assert.Equal(new RequestOutcome.Unknown(), cluster.Await(leader.Node.Operators.TryTransferLeadership(target.Id)));
        Assert.Equal(1, cluster.Await(leader.ProposeAsync("a")));

        var outcome = Assert.IsType<RequestOutcome.Rejected>(cluster.Await(leader.Node.Operators.TryTransferLeadership(target.Id)));
        Assert.StartsWith($"{target.Id} has not caught up", outcome.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Request_for_the_leader_throws_at_a_follower_and_names_the_leader()
    {
        var cluster = StartWithLeader();
        var follower = cluster.FollowerNode;
        cluster.Await(follower.ProposeAsync("a"));

        Task[] calls =
        [
            follower.Node.RemoveMemberAsync(follower.Id), follower.Node.AddMemberAsync(follower.Id),
            follower.Node.TransferLeadershipAsync(follower.Id),
            follower.Node.ChangeMembershipAsync(new MembershipChange.AddLearner(follower.Id)), follower.Node.FinishUpgradeAsync(),
        ];

        foreach (var call in calls)
        {
            cluster.RunUntil(() => call.IsCompleted, "the call has ended");
            var failure = Assert.IsType<RaftRequestException>(call.Exception?.InnerException);
            Assert.Equal(RequestFailure.Unavailable, failure.Failure);
            Assert.Contains($"that is {cluster.Leader}", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Id_that_has_never_been_a_member_is_rejected()
    {
        var leader = StartWithLeader().LeaderNode;

        foreach (var call in new[] { leader.Node.RemoveMemberAsync(new(9)), leader.Node.TransferLeadershipAsync(new(9)) })
            Assert.Equal(RejectionCause.UnknownMember, Assert.IsType<RaftRequestException>(call.Exception?.InnerException).Cause);
    }

    [Fact]
    public void Rejected_request_throws_with_its_cause()
    {
        var cluster = StartWithLeader();

        var call = cluster.LeaderNode.Node.BootstrapAsync();

        cluster.RunUntil(() => call.IsCompleted, "the call has ended");
        Assert.Equal(RejectionCause.CannotBootstrap, Assert.IsType<RaftRequestException>(call.Exception?.InnerException).Cause);
    }

    [Fact]
    public void Impossible_request_is_rejected_with_its_reason_and_changes_nothing()
    {
        var cluster = StartWithLeader();
        var none = NodeSet.Empty;
        var all = cluster.LeaderNode.Node.State.Configuration.Members;

        Assert.Equal(
            "S9 is not a voter (voters S1 S2 S3)",
            GetReason(cluster, cluster.LeaderNode.Node.Operators.TryTransferLeadership(new NodeId(9))));
        Assert.Equal("the transport does not know S9", GetReason(cluster, cluster.LeaderNode.Node.Operators.TryAddMember(new NodeId(9))));
        Assert.Equal("the transport does not know S8, S9", GetReason(cluster, cluster.LeaderNode.Node.Operators.TryChangeMembership(
            new MembershipChange.Replace([.. all, new NodeId(8)], Set(new NodeId(9))))));
        Assert.Equal(
            "S0 cannot be a member: node ids start at 1",
            GetReason(cluster, cluster.LeaderNode.Node.Operators.TryAddMember(new NodeId(0))));
        Assert.Equal("a cluster needs at least one voter",
            GetReason(cluster, cluster.LeaderNode.Node.Operators.TryChangeMembership(new MembershipChange.Replace(none, none))));
        Assert.Equal("S3 cannot be both voter and learner",
            GetReason(
                cluster, cluster.LeaderNode.Node.Operators.TryChangeMembership(new MembershipChange.Replace(all, Set(new NodeId(3))))));
        Assert.Equal("voters S1 S2 S3", $"{cluster.LeaderNode.Node.State.Configuration}");
    }

    [Fact]
    public void Last_voter_cannot_be_removed()
    {
        var cluster = StartWithLeader();
        var leader = cluster.LeaderNode;
        var leaderOnly = new MembershipChange.Replace(Set(leader.Id), NodeSet.Empty);
        Assert.Equal(Done, cluster.Await(leader.Node.Operators.TryChangeMembership(leaderOnly)));

        Assert.Equal("a cluster needs at least one voter", GetReason(cluster, leader.Node.Operators.TryRemoveMember(leader.Id)));
        Assert.Equal(1, cluster.Await(leader.ProposeAsync("a")));
    }

    [Fact]
    public void New_member_that_does_not_run_remains_a_learner_until_it_is_added_again()
    {
        var cluster = StartWithLeader();

        var reason = GetReason(cluster, cluster.LeaderNode.Node.Operators.TryAddMember(S4));

        Assert.Equal("S4 did not catch up in time and remains a learner", reason);
        Assert.Equal("voters S1 S2 S3, learners S4", $"{cluster.LeaderNode.Node.State.Configuration}");

        cluster.Start(S4);
        Assert.Equal(Done, cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4)));
    }

    [Fact]
    public void Membership_change_is_rejected_while_another_one_is_in_progress()
    {
        var cluster = StartWithLeader();
        cluster.Start(S4);

        var first = cluster.LeaderNode.Node.Operators.TryAddMember(S4);
        var second = cluster.LeaderNode.Node.Operators.TryRemoveMember(cluster.Follower);

        Assert.StartsWith("another membership change is in progress", GetReason(cluster, second), StringComparison.Ordinal);
        Assert.Equal(Done, cluster.Await(first));
    }

    [Fact]
    public void Follower_rejects_operator_requests_and_names_the_leader()
    {
        var cluster = StartWithLeader();
        var notLeader = new RequestOutcome.NotLeader(cluster.Leader);

        Assert.Equal(notLeader, cluster.Await(cluster.FollowerNode.Node.Operators.TryAddMember(S4)));
        Assert.Equal(notLeader, cluster.Await(cluster.FollowerNode.Node.Operators.TryRemoveMember(cluster.Leader)));
        Assert.Equal(notLeader, cluster.Await(cluster.FollowerNode.Node.Operators.TryTransferLeadership(cluster.Follower)));
    }

    private static string GetReason(VirtualCluster cluster, Task<RequestOutcome> request) =>
        Assert.IsType<RequestOutcome.Rejected>(cluster.Await(request)).Reason;
}
