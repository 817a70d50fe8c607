using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.4, §3.6.1: leader election, from the point of view of the voter.</summary>
public class VotingTests
{
    [Fact]
    public void Node_grants_at_most_one_vote_per_term()
    {
        var follower = Given.Follower(term: 3);

        var first = follower.Receive(S2, Messages.RequestVote(3));
        var second = first.State.Receive(S3, Messages.RequestVote(3));

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: true), first.Reply());
        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: false), second.Reply());
        Assert.Equal(new VoteRejectionCause.AlreadyVoted(S2), second.GetReason<Reason.VoteRejected>().Cause);
        Assert.Equal(Some(S2), second.State.VotedFor);
    }

    [Fact]
    public void Node_can_vote_again_in_a_newer_term()
    {
        var follower = Given.Follower(term: 3, votedFor: S2);

        var after = follower.Receive(S3, Messages.RequestVote(4));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: true), after.Reply());
        Assert.Equal(Some(S3), after.State.VotedFor);
    }

    [Fact]
    public void Repeated_vote_request_gets_the_same_reply()
    {
        var granted = Given.Follower(term: 3).Receive(S2, Messages.RequestVote(3)).State;
        var rejected = granted.Receive(S3, Messages.RequestVote(3)).State;

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: true), rejected.Receive(S2, Messages.RequestVote(3)).Reply());
        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: false), rejected.Receive(S3, Messages.RequestVote(3)).Reply());
    }

    [Fact]
    public void Repeated_vote_request_does_not_reset_the_election_timer()
    {
        var granted = Given.Follower(term: 3).Receive(S2, Messages.RequestVote(3)).State;

        var again = granted.Receive(S2, Messages.RequestVote(3), afterMs: 100);

        Assert.Equal(granted.ElectionDeadline, again.State.ElectionDeadline);
        Assert.Null(again.Persist());
    }

    [Fact]
    public void Granted_vote_resets_the_election_timer()
    {
        var follower = Given.Follower(term: 3);

        var after = follower.Receive(S2, Messages.RequestVote(3)).State;

        Assert.NotEqual(follower.ElectionDeadline, after.ElectionDeadline);
        Assert.InRange(after.NextDeadline - after.Now, Ms(150), Ms(300));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Rejected_vote_does_not_reset_the_election_timer(ulong term)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 2));

        var after = follower.Receive(S2, Messages.RequestVote(term, lastLog: At(2, 1)));

        Assert.Equal(new RequestVoteReply(T(term), VoteGranted: false), after.Reply());
        Assert.Equal(follower.ElectionDeadline, after.State.ElectionDeadline);
    }

    // §3.6.1 compares the last entries: first by term, then by index. A row has the log of the voter, and term and index of the
    // candidate's last entry.
    [Theory]
    [InlineData(new ulong[] { 1, 1, 1 }, 2ul, 1ul, true)]      // newer term, shorter log
    [InlineData(new ulong[] { 1, 1, 1 }, 2ul, 9ul, true)]
    [InlineData(new ulong[] { 1, 1, 1 }, 1ul, 4ul, true)]      // same term, longer log
    [InlineData(new ulong[] { 1, 1, 1 }, 1ul, 3ul, true)]      // equally up to date
    [InlineData(new ulong[] { 1, 1, 1 }, 1ul, 2ul, false)]     // same term, shorter log
    [InlineData(new ulong[] { 1, 2 }, 1ul, 9ul, false)]        // earlier term, longer log
    [InlineData(new ulong[] { 1, 2 }, 1ul, 2ul, false)]
    [InlineData(new ulong[] { 1 }, 0ul, 0ul, false)]           // empty log
    [InlineData(new ulong[] { }, 0ul, 0ul, true)]
    [InlineData(new ulong[] { }, 1ul, 1ul, true)]
    public void Voter_rejects_a_candidate_with_a_less_up_to_date_log(
        ulong[] terms, ulong lastTerm, ulong lastIndex, bool granted)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(terms));

        var after = follower.Receive(S2, Messages.RequestVote(4, At(lastTerm, lastIndex)));

        Assert.Equal(new RequestVoteReply(T(4), granted), after.Reply());
        Assert.Equal(granted ? Some(S2) : None, after.State.VotedFor);
    }

    [Fact]
    public void Rejection_contains_the_last_entries_of_both_logs()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 2));

        var after = follower.Receive(S2, Messages.RequestVote(3, At(1, 7)));

        Assert.Equal(new VoteRejectionCause.LogBehind(At(1, 7), At(2, 2)), after.GetReason<Reason.VoteRejected>().Cause);
    }

    [Fact]
    public void Rejected_candidate_does_not_use_up_the_vote_of_the_term()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(2)).Receive(S2, Messages.RequestVote(4, At(1, 1))).State;

        var after = follower.Receive(S3, Messages.RequestVote(4, At(2, 1)));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: true), after.Reply());
    }

    [Fact]
    public void Candidate_and_leader_reject_other_candidates_of_their_term()
    {
        Assert.All([Given.Candidate(term: 4), Given.Leader(term: 4)], before =>
        {
            var after = before.Receive(S2, Messages.RequestVote(4, At(9, 9)));

            Assert.Equal(new RequestVoteReply(T(4), VoteGranted: false), after.Reply());
            Assert.Equal(before.Role, after.State.Role);
        });
    }

    [Fact]
    public void Candidate_votes_for_a_candidate_of_a_newer_term()
    {
        var candidate = Given.Candidate(term: 4);

        var after = candidate.Receive(S2, Messages.RequestVote(5));

        Assert.Equal(new RequestVoteReply(T(5), VoteGranted: true), after.Reply());
        Assert.Equal((T(5), Some(S2)), (after.State.CurrentTerm, after.State.VotedFor));
        Assert.Equal(new Role.Follower(None), after.State.Role);
    }

    [Fact]
    public void Pre_candidate_becomes_follower_when_it_votes_for_another_node()
    {
        var preCandidate = Given.PreCandidate(term: 3);

        var after = preCandidate.Receive(S2, Messages.RequestVote(3));

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: true), after.Reply());
        Assert.Equal(new Role.Follower(None), after.State.Role);
    }

    [Fact]
    public void Voter_accepts_a_candidate_outside_its_latest_configuration()      // §4.1
    {
        var follower = Given.Follower(term: 3);

        var after = follower.Receive(S9, Messages.RequestVote(4));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: true), after.Reply());
    }

    // It may be a voter that has lost its storage, and with it a vote of this term.
    [Fact]
    public void Node_that_never_joined_a_cluster_grants_no_vote()
    {
        var node = Given.Follower(term: 3, cluster: ClusterConfiguration.Empty);

        var vote = node.Receive(S2, Messages.RequestVote(4, At(9, 9)));
        var preVote = node.Receive(S2, Messages.PreVote(3, At(9, 9)));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: false), vote.Reply());
        Assert.Equal(new PreVoteReply(T(3), R(1), VoteGranted: false), preVote.Reply());
        Assert.Equal(new VoteRejectionCause.NeverJoined(), vote.GetReason<Reason.VoteRejected>().Cause);
        Assert.Equal(new VoteRejectionCause.NeverJoined(), preVote.GetReason<Reason.PreVoteRejected>().Cause);
    }

    [Fact]
    public void Node_that_never_joined_a_cluster_does_not_campaign()
    {
        var node = Given.Follower(term: 3, cluster: ClusterConfiguration.Empty).TickAtDeadline();

        Assert.Equal((new Role.Follower(None), 0), (node.State.Role, node.Effects.Count));
    }

    [Fact]
    public void Learner_grants_its_vote_when_it_is_requested()      // §4.1: the configuration of the candidate may be newer
    {
        var learner = Given.Follower(term: 3, S1AsLearner);

        var after = learner.Receive(S2, Messages.RequestVote(4));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: true), after.Reply());
    }

    [Fact]
    public void Granted_vote_is_reported_with_candidate_and_term() =>
        Assert.Equal(new(S2, T(4)), Given.Follower(term: 3).Receive(S2, Messages.RequestVote(4)).GetReason<Reason.VoteGranted>());
}
