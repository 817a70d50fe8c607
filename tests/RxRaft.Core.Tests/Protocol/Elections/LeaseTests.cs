using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.4.1: the lease of a leader. Until it ends, no other node can hold one.</summary>
public class LeaseTests
{
    [Fact]
    public void Lease_starts_when_the_round_is_sent_not_when_it_is_answered()
    {
        var leader = Given.Leader(term: 4);

        var after = leader.AcknowledgedBy(S2, afterMs: 40);

        Assert.Equal(leader.Now + Ms(300), after.GetStepDownTime());
        Assert.Equal(leader.Now + Ms(142.5), after.LeaseEnd);
    }

    [Fact]
    public void Reply_to_an_earlier_round_extends_the_lease_only_from_that_round()
    {
        var first = Given.Leader(term: 4);
        var second = first.TickAtDeadline().State;

        var late = second.Receive(S2, Messages.AppendSucceeded(first)).State;

        Assert.Equal(first.Now + Ms(142.5), late.LeaseEnd);
    }

    [Fact]
    public void Reply_to_an_earlier_round_than_the_last_reply_is_ignored()
    {
        var first = Given.Leader(term: 4);
        var second = first.TickAtDeadline().State.AcknowledgedBy(S2);

        var late = second.Receive(S2, Messages.AppendSucceeded(first));

        late.IsIgnored(second, IgnoreCause.EarlierRound);
        Assert.Equal(first.Now + Ms(50 + 142.5), second.LeaseEnd);
    }

    [Fact]
    public void Lease_starts_with_the_last_round_that_a_quorum_has_answered()
    {
        var first = Given.Leader(term: 4, ClusterOf(5));
        var second = first.TickAtDeadline().State;

        // S2 replies to the second round, S3 to the first
        var mixed = second.AcknowledgedBy(S2).Receive(S3, Messages.AppendSucceeded(first)).State;

        Assert.Equal(first.Now + Ms(142.5), mixed.LeaseEnd);
        Assert.Equal(second.Now + Ms(142.5), mixed.AcknowledgedBy(S3).LeaseEnd);
    }

    /// <summary>This limits the number of stored rounds: each proposal can start one.</summary>
    [Theory]
    [InlineData(0.9, 0)]
    [InlineData(1, 1)]
    public void Rounds_within_a_fiftieth_of_a_heartbeat_interval_have_the_same_start_time(double afterMs, double startMs)
    {
        var heartbeat = Given.EstablishedLeader().TickAtDeadline().State;

        var proposed = heartbeat.Process(new Input.Propose(Seq1(Samples.Proposal(1))), afterMs).State;

        Assert.True(proposed.Round > heartbeat.Round);
        Assert.Equal(heartbeat.Now + Ms(startMs + 142.5), proposed.AcknowledgedBy(S2).LeaseEnd);
    }

    [Fact]
    public void Rejected_append_extends_the_lease()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2));

        var after = leader.Receive(S2, Messages.AppendConflicted(leader, At(1, 1))).State;

        Assert.Equal(leader.Now + Ms(142.5), after.LeaseEnd);
    }

    // The reply can belong to an earlier run of this node: after a restart, it leads again and counts its rounds from 1.
    [Theory]
    [InlineData(0)]
    [InlineData(99)]
    public void Reply_to_an_append_of_an_earlier_term_gives_no_lease_whatever_its_round(ulong ahead)
    {
        var leader = Given.Leader(term: 4);

        var after = leader.Receive(S2, new AppendEntriesReply(T(4), R(leader.Round.Value + ahead), new AppendResult.StaleTerm()));

        after.IsIgnored(leader, IgnoreCause.EarlierTerm);
        Assert.True(after.State.LeaseEnd.IsNone);
    }

    [Fact]
    public void Reply_from_outside_the_cluster_is_ignored()
    {
        var leader = Given.Leader(term: 4);

        leader.Receive(S9, Messages.AppendSucceeded(leader)).IsIgnored(leader, IgnoreCause.NotAMember);
    }

    [Fact]
    public void Leader_has_no_lease_before_a_quorum_has_replied_in_its_term()
    {
        var leader = Given.Leader(term: 4);

        var gained = leader.Receive(S2, Messages.AppendSucceeded(leader));
        var next = gained.State.TickAtDeadline().State;
        var prolonged = next.Receive(S2, Messages.AppendSucceeded(next));

        Assert.True(leader.LeaseEnd.IsNone);
        Assert.Equal(new(S1, T(4)), gained.GetReason<Reason.LeaseGained>());
        Assert.DoesNotContain(prolonged.Reasons, reason => reason is Reason.LeaseGained);
    }

    [Fact]
    public void Only_a_leader_has_a_lease()
    {
        var formerLeader = Given.Leader().AcknowledgedBy(S2).TickAfter(300).State;

        Assert.All([Given.FollowerOf(S2), Given.PreCandidate(), Given.Candidate(), formerLeader], state =>
            Assert.True(state.LeaseEnd.IsNone));
    }

    [Fact]
    public void Lease_ends_before_any_follower_can_vote_for_another_candidate()
    {
        var leader = Given.Leader(term: 4);
        var follower = Given.FollowerOf(S2);
        var fastClock = 1 / (1 - Given.Settings.ClockDriftBound);

        var lease = leader.AcknowledgedBy(S2).LeaseEnd.Map(end => end - leader.Now).IfNone(TimeSpan.Zero);
        var preVote = follower.Receive(S3, Messages.PreVote(3), afterMs: lease.TotalMilliseconds * fastClock - 0.01);

        Assert.Equal(Ms(142.5), lease);
        Assert.IsType<VoteRejectionCause.LeaderAlive>(preVote.GetReason<Reason.PreVoteRejected>().Cause);
    }
}
