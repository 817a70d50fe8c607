using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// §3.10, §6.4.1: a transfer target can be elected while the leader is alive. So the leader has no lease from the TimeoutNow
/// message until the transfer has expired and a quorum has answered a later round, which revokes the transfer.
/// </summary>
public class LeadershipTransferLeaseTests
{
    [Fact]
    public void Leader_has_no_lease_after_it_has_notified_a_target()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        Assert.True(leader.LeaseEnd.IsNone);
        Assert.True(leader.TickAtDeadline().State.AcknowledgedBy(S3).LeaseEnd.IsNone);
    }

    [Fact]
    public void Lease_returns_when_a_quorum_answers_a_round_after_the_expired_transfer()
    {
        var leader = ExpireTransfer(ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2).State);
        var before = leader.Receive(S3, Messages.AppendSucceeded(leader)).State;

        var after = leader.TickAtDeadline().State;

        Assert.True(before.LeaseEnd.IsNone);
        Assert.True(after.Round > leader.GetLeaderRole().Requests.LastTransferRound);
        Assert.True(after.LeaseEnd.IsNone);
        Assert.True(after.AcknowledgedBy(S3).LeaseEnd.IsSome);
    }

    [Fact]
    public void Lease_after_two_transfers_needs_a_round_later_than_both()
    {
        var expired = ExpireTransfer(ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2).State);
        var first = expired.TickAtDeadline().State.AcknowledgedBy(S3);
        var second = first.TransferLeadership(S3, request: 81).State;

        Assert.True(second.GetLeaderRole().Requests.LastTransferRound > first.Round);
        Assert.True(second.LeaseEnd.IsNone);
        Assert.True(ExpireTransfer(second).TickAtDeadline().State.AcknowledgedBy(S3).LeaseEnd.IsSome);
    }

    [Fact]
    public void Heartbeats_during_a_transfer_do_not_revoke_it()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2);
        var transferRound = leader.MessageTo<TimeoutNow>(S2).Round;
        var heartbeat = leader.State.TickAtDeadline();
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: heartbeat.State.Round.Value)).State;

        Assert.True(heartbeat.State.Round < transferRound);
        Assert.True(heartbeat.State.Receive(S2, RequestFromTarget(5, transferRound)).Reply<RequestVoteReply>().VoteGranted);
        Assert.True(voter.Receive(S3, RequestFromTarget(4, transferRound)).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Voter_with_a_later_round_treats_the_target_like_any_other_candidate()
    {
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 8)).State;
        var delayed = voter.Receive(S2, Messages.Heartbeat(3, round: 5)).State;                  // arrives late
        var inNewerTerm = voter.Receive(S2, new RequestVoteReply(T(4), VoteGranted: false)).State;

        Assert.Empty(voter.Receive(S3, RequestFromTarget(4, R(7))).Effects);
        Assert.Empty(delayed.Receive(S3, RequestFromTarget(4, R(7))).Effects);
        Assert.False(inNewerTerm.Receive(S3, RequestFromTarget(4, R(7))).Reply<RequestVoteReply>().VoteGranted);
        Assert.True(inNewerTerm.Receive(S3, RequestFromTarget(4, R(8))).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Leader_ignores_the_target_after_the_transfer_has_expired()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2);
        var transferRound = leader.MessageTo<TimeoutNow>(S2).Round;
        var later = ExpireTransfer(leader.State).TickAtDeadline().State;

        Assert.Empty(later.Receive(S2, RequestFromTarget(5, transferRound)).Effects);
    }

    [Fact]
    public void TimeoutNow_of_an_earlier_round_is_ignored()
    {
        var follower = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State;

        follower.Receive(S2, new TimeoutNow(T(3), R(6))).IsIgnored(follower, IgnoreCause.EarlierRound);
        Assert.IsType<Role.Candidate>(follower.Receive(S2, new TimeoutNow(T(3), R(7))).State.Role);
    }

    [Fact]
    public void TimeoutNow_of_an_earlier_round_is_ignored_after_an_election_timeout()
    {
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State.TickAtDeadline().State;
        Assert.IsType<Role.PreCandidate>(voter.Role);

        var restarted = voter.Receive(S2, Messages.Heartbeat(3, round: 5)).State;

        restarted.Receive(S2, new TimeoutNow(T(3), R(6))).IsIgnored(restarted, IgnoreCause.EarlierRound);
    }

    /// <summary>Before the restart it may have answered a later round, and the lease of the leader may depend on that.</summary>
    [Fact]
    public void Restarted_voter_ignores_transfers_for_the_minimum_election_timeout()
    {
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State;
        var restarted = voter.Restart().State.Receive(S2, Messages.Heartbeat(3, round: 5)).State;
        var delayed = restarted.Receive(S2, Messages.Heartbeat(3, round: 5), afterMs: 150).State;

        restarted.Receive(S2, new TimeoutNow(T(3), R(6))).IsIgnored(restarted, IgnoreCause.EarlierRound);
        Assert.Empty(restarted.Receive(S3, RequestFromTarget(4, R(6))).Effects);
        Assert.IsType<Role.Candidate>(delayed.Receive(S2, new TimeoutNow(T(3), R(6))).State.Role);
        Assert.True(delayed.Receive(S3, RequestFromTarget(4, R(6))).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Rounds_of_different_leaders_are_not_compared()
    {
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State;

        var preCandidate = voter.TickAtDeadline().State;
        var candidate = preCandidate.Receive(S3, Messages.PreVoteGranted(preCandidate)).State;

        Assert.All([voter, candidate], node =>
        {
            var follower = node.Receive(S3, Messages.Heartbeat(4, round: 2)).State;
            Assert.IsType<Role.Candidate>(follower.Receive(S3, new TimeoutNow(T(4), R(3))).State.Role);
            Assert.True(follower.Receive(S2, RequestFromTarget(5, R(3))).Reply<RequestVoteReply>().VoteGranted);
        });
    }

    [Fact]
    public void Voter_accepts_the_target_of_a_leader_that_never_contacted_it()
    {
        var voter = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State;

        Assert.True(voter.Receive(S3, RequestFromTarget(9, R(2))).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Restarted_voter_accepts_transfers_exactly_at_the_minimum_election_timeout()
    {
        var voter = Given.Started().Receive(S2, Messages.Heartbeat(3, round: 5)).State;

        Assert.Empty(voter.Receive(S3, RequestFromTarget(4, R(6)), afterMs: 148.999).Effects);
        Assert.True(voter.Receive(S3, RequestFromTarget(4, R(6)), afterMs: 149).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Round_never_decreases_when_a_transfer_expires_after_many_rounds()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2).State;
        var deadline = leader.GetLeaderRole().Requests.Transfer.Map(transfer => transfer.Deadline).IfNone(MonotonicTime.Zero);
        while (leader.Now + Ms(90) < deadline) leader = leader.AcknowledgedBy(S3).TickAtDeadline().State;
        leader = leader.TickAt(deadline + -Ms(40)).State;
        for (var read = 1ul; read <= 1_100; read++)                                 // each read starts a round
            leader = leader.Process(new Input.Read(Seq1(Samples.Request(read))), afterMs: 0.01).State.AcknowledgedBy(S3, afterMs: 0.01);

        var later = leader.TickAt(deadline).State;

        Assert.True(leader.Round > leader.GetLeaderRole().Requests.LastTransferRound);
        Assert.True(later.GetLeaderRole().Requests.Transfer.IsNone);
        Assert.True(later.Round >= leader.Round);
    }

    /// <summary>The vote request of a target that was notified in a round. Its log is up to date.</summary>
    private static RequestVote RequestFromTarget(ulong term, Round transferRound) =>
        Messages.RequestVote(term, At(9, 9)) with { TransferRound = transferRound };

    /// <summary>Runs until the transfer expires. Only S3 replies meanwhile.</summary>
    private static NodeState ExpireTransfer(NodeState leader)
    {
        while (leader.GetLeaderRole().Requests.Transfer.IsSome) leader = leader.AcknowledgedBy(S3).TickAtDeadline().State;
        return leader;
    }
}
