using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Tests.FailoverScenario;

namespace RxRaft.Tests;

/// <summary>Elections before the timeout, after the leader has refused a connection.</summary>
public class EarlyElectionTests
{
    [Fact]
    public void Refusal_by_the_leader_starts_a_pre_vote_and_keeps_the_election_deadline()
    {
        var follower = CreateFollower();

        var step = follower.RefusedBy(S3);

        Assert.True(step.MessageTo<PreVote>(S2).IsEarly);
        Assert.Equal(follower.ElectionDeadline, step.State.ElectionDeadline);
    }

    [Fact]
    public void Refusal_by_the_leader_releases_forwarded_requests() =>
        CreateFollower().Read(1).State.RefusedBy(S3).Answer<RequestOutcome.NotLeader>();

    [Fact]
    public void Refusal_by_another_node_changes_nothing()
    {
        var follower = CreateFollower();

        follower.RefusedBy(S2).ChangesNothing(follower);
    }

    [Fact]
    public void Node_that_has_just_started_has_lost_no_leader()
    {
        var started = Given.Started() with { Failover = FailoverState.Initial };

        started.RefusedBy(S3).ChangesNothing(started);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_node_that_has_lost_the_leader_itself_votes_early(bool hasLost)
    {
        var voter = hasLost ? CreateFollower().LoseLeader() : CreateFollower();

        Assert.Equal((hasLost, hasLost), (voter.Grants(EarlyPreVote(At(3, 1))), voter.Grants(EarlyRequest())));
    }

    [Fact]
    public void Candidate_that_would_not_wait_for_the_lease_gets_no_early_vote()
    {
        var voter = CreateFollower().LoseLeader();

        Assert.False(voter.Grants(Messages.PreVote(3, At(3, 1))));
        Assert.False(voter.Grants(EarlyRequest() with { IsEarly = false }));
    }

    [Fact]
    public void Candidate_that_has_lost_a_later_leader_gets_no_early_vote() =>
        Assert.False(CreateFollower().LoseLeader().Grants(EarlyRequest(5)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Later_message_from_the_leader_voids_the_hint(bool isHeartbeat)
    {
        RaftMessage message = isHeartbeat ? Messages.Heartbeat(3) : new ReadIndexReply(T(3), R(1), None);

        var follower = CreateFollower().LoseLeader().Receive(S3, message).State;

        Assert.Equal(S3, follower.LeaderId);
        Assert.False(follower.Grants(EarlyRequest()));
        Assert.True(follower.LoseLeader().Grants(EarlyRequest()));
    }

    [Fact]
    public void New_leader_voids_the_hint() =>
        Assert.False(CreateFollower(size: 5).LoseLeader().Receive(S4, Messages.Heartbeat(4)).State.Grants(EarlyRequest(5)));

    [Theory]
    [InlineData(false, 299, false)]
    [InlineData(false, 300, true)]
    [InlineData(true, 299, false)]
    [InlineData(true, 300, true)]
    public void Node_votes_early_once_per_maximum_election_timeout(bool forItself, double afterMs, bool votesAgain)
    {
        var lost = CreateFollower().LoseLeader();
        var voted = forItself ? lost.PreVotedBy(S2) : lost.Receive(S2, EarlyRequest(), 0).State;

        var lostAgain = voted.Receive(S3, Messages.Heartbeat(5), afterMs).State.LoseLeader();

        Assert.Equal(votesAgain, lostAgain.Grants(EarlyRequest(6)));
    }

    [Fact]
    public void Lower_id_wins_between_equal_logs_and_asks_again()
    {
        var step = CreateFollower().LoseLeader().Receive(S2, EarlyPreVote());

        Assert.False(step.MessageTo<PreVoteReply>(S2).VoteGranted);
        Assert.True(step.MessageTo<PreVote>(S2).IsEarly);
        Assert.True(CreateFollower(size: 5, self: S4).LoseLeader().Grants(EarlyPreVote()));
    }

    [Fact]
    public void Pre_candidate_ends_its_campaign_for_a_longer_log() =>
        Assert.IsType<Role.Follower>(CreateFollower().LoseLeader().Receive(S2, EarlyPreVote(At(3, 1))).State.Role);

    [Fact]
    public void Node_that_shuts_down_votes_early_but_does_not_campaign()
    {
        var step = (CreateFollower() with { IsShuttingDown = true }).RefusedBy(S3);

        Assert.Empty(step.Sends());
        Assert.True(step.State.Grants(EarlyPreVote()));
    }

    [Fact]
    public void Rejected_early_pre_vote_is_not_final()
    {
        var lost = CreateFollower().LoseLeader();

        Assert.IsType<Role.Candidate>(lost.Receive(S2, Messages.PreVoteRejected(lost)).State.PreVotedBy(S2).Role);
    }

    [Fact]
    public void Pre_candidate_asks_at_doubling_intervals_and_then_waits_for_its_timeout()
    {
        var state = CreateFollower().LoseLeader();

        foreach (var expected in Seq(1010, 1020, 1040, 1080))
        {
            Assert.Equal(Time(expected), state.NextDeadline);
            Assert.True(state.TickAtDeadline().Into(out state).MessageTo<PreVote>(S2).IsEarly);
        }

        Assert.False(state.TickAtDeadline().MessageTo<PreVote>(S2).IsEarly);
    }

    [Fact]
    public void Pre_candidate_with_a_quorum_waits_10_ms_for_the_other_voters()
    {
        var withQuorum = CreateFollower(size: 5).LoseLeader().PreVotedBy(S2).PreVotedBy(S4);

        Assert.IsType<Role.PreCandidate>(withQuorum.TickAfter(9).State.Role);
        Assert.IsType<Role.Candidate>(withQuorum.TickAfter(10).State.Role);
        Assert.IsType<Role.Candidate>(withQuorum.PreVotedBy(S5).Role);
    }
}
