using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§9.6: before a node starts an election, it requests pre-votes to find out whether it could win.</summary>
public class PreVotePhaseTests
{
    [Fact]
    public void Pre_candidate_sends_its_current_term_and_last_entry_to_all_other_voters()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 2));

        var preCandidate = follower.TickAtDeadline();

        Assert.Equal([S2, S3], preCandidate.ReceiversOf<PreVote>());
        Assert.All(preCandidate.Sends(), send => Assert.Equal(new PreVote(T(3), R(1), At(2, 2)), send.Message));
    }

    [Fact]
    public void Pre_candidate_keeps_its_term_and_vote()
    {
        var follower = Given.Follower(term: 3, votedFor: S2);

        var preCandidate = follower.TickAtDeadline();

        Assert.Equal((T(3), Some(S2)), (preCandidate.State.CurrentTerm, preCandidate.State.VotedFor));
        Assert.Null(preCandidate.Persist());
    }

    [Theory]
    [InlineData(2ul)]
    [InlineData(3ul)]
    [InlineData(9ul)]
    public void Pre_vote_request_does_not_change_the_receiver(ulong term)
    {
        Assert.All(Given.EveryRole(), before =>
        {
            var after = before.Receive(S2, Messages.PreVote(term));

            Assert.Equal(before with { Now = after.State.Now }, after.State);
            Assert.IsType<PreVoteReply>(after.Reply());
            Assert.Null(after.Persist());
        });
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    [InlineData(7, 3)]
    public void Pre_candidate_starts_an_election_only_with_a_majority_of_pre_votes(int size, int others)
    {
        var preCandidate = Given.PreCandidate(term: 3, ClusterOf(size));
        var voters = preCandidate.Configuration.MemberSet.Remove(S1).ToArray();

        var minority = voters.Take(others - 1)
            .Aggregate(preCandidate, (state, voter) => state.Receive(voter, Messages.PreVoteGranted(state)).State);
        var majority = minority.Receive(voters[^1], Messages.PreVoteGranted(minority)).State;

        Assert.Equal((T(3), true), (minority.CurrentTerm, minority.Role is Role.PreCandidate));
        Assert.Equal((T(4), true), (majority.CurrentTerm, majority.Role is Role.Candidate));
    }

    [Fact]
    public void Single_node_starts_an_election_without_requesting_pre_votes()
    {
        var candidate = Given.Follower(term: 3, ClusterOf(1)).TickAtDeadline();

        Assert.Equal(T(4), candidate.State.CurrentTerm);
        Assert.Equal(Logs.ExpectedWrite(4, S1, RaftLog.Empty, keep: 0), Assert.Single(candidate.Effects));
    }

    [Fact]
    public void Pre_candidate_needs_both_majorities_of_a_joint_configuration()
    {
        var preCandidate = Given.PreCandidate(cluster: Joint(old: [S1, S2, S3], @new: [S1, S4, S5]));

        var oldMajority = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State
            .Receive(S3, Messages.PreVoteGranted(preCandidate)).State;
        var bothMajorities = oldMajority.Receive(S4, Messages.PreVoteGranted(preCandidate)).State;

        Assert.IsType<Role.PreCandidate>(oldMajority.Role);
        Assert.IsType<Role.Candidate>(bothMajorities.Role);
    }

    [Theory]
    [InlineData(2ul, 2ul, true)]
    [InlineData(2ul, 3ul, true)]
    [InlineData(3ul, 1ul, true)]
    [InlineData(2ul, 1ul, false)]
    [InlineData(1ul, 9ul, false)]
    public void Pre_vote_is_granted_only_to_an_up_to_date_log(
        ulong lastTerm, ulong lastIndex, bool granted)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 2));

        var after = follower.Receive(S2, Messages.PreVote(3, At(lastTerm, lastIndex), round: 5));

        Assert.Equal(new PreVoteReply(T(3), R(5), granted), after.Reply());
    }

    [Fact]
    public void Node_can_grant_pre_votes_to_several_candidates()
    {
        var voted = Given.Follower(term: 3, votedFor: S3);

        Assert.True(voted.Receive(S2, Messages.PreVote(3)).Reply<PreVoteReply>().VoteGranted);
        Assert.True(voted.Receive(S3, Messages.PreVote(3)).Reply<PreVoteReply>().VoteGranted);
    }

    [Fact]
    public void Rejected_pre_vote_contains_the_newer_term()
    {
        var follower = Given.Follower(term: 7);

        var after = follower.Receive(S2, Messages.PreVote(3, round: 5));

        Assert.Equal(new PreVoteReply(T(7), R(5), VoteGranted: false), after.Reply());
        Assert.Equal(new VoteRejectionCause.StaleTerm(T(7)), after.GetReason<Reason.PreVoteRejected>().Cause);
    }

    [Fact]
    public void Pre_candidate_adopts_a_newer_term_and_campaigns_in_it()
    {
        var preCandidate = Given.PreCandidate(term: 3);

        var updated = preCandidate.Receive(S2, new PreVoteReply(T(7), preCandidate.Round, VoteGranted: false)).State;
        var again = updated.TickAtDeadline();

        Assert.Equal((T(7), new Role.Follower(None)), (updated.CurrentTerm, updated.Role));
        Assert.Equal(T(7), Assert.IsType<PreVote>(again.Sends()[0].Message).Term);
    }

    [Fact]
    public void Node_in_an_earlier_term_replies_with_the_term_of_the_request()
    {
        var follower = Given.Follower(term: 3);

        var after = follower.Receive(S2, Messages.PreVote(7));

        Assert.Equal(new PreVoteReply(T(7), R(1), VoteGranted: true), after.Reply());
        Assert.Equal(T(3), after.State.CurrentTerm);
    }

    [Fact]
    public void Reply_to_an_earlier_pre_vote_round_is_ignored()
    {
        var firstRound = Given.PreCandidate(cluster: ClusterOf(3));
        var secondRound = firstRound.TickAt(firstRound.ElectionDeadline).State;

        var late = secondRound.Receive(S2, Messages.PreVoteGranted(firstRound));

        late.IsIgnored(secondRound, IgnoreCause.EarlierRound);
    }

    [Fact]
    public void Duplicate_pre_vote_is_ignored()
    {
        var preCandidate = Given.PreCandidate(cluster: ClusterOf(5));
        preCandidate = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State;

        preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).IsIgnored(preCandidate, IgnoreCause.AlreadyCounted);
    }

    [Fact]
    public void Pre_votes_of_learners_and_unknown_nodes_are_ignored()
    {
        var preCandidate = Given.PreCandidate(cluster: WithLearners(3, S4));

        preCandidate.Receive(S4, Messages.PreVoteGranted(preCandidate)).IsIgnored(preCandidate, IgnoreCause.NotAMember);
        preCandidate.Receive(S9, Messages.PreVoteGranted(preCandidate)).IsIgnored(preCandidate, IgnoreCause.NotAMember);
    }

    [Fact]
    public void Candidate_does_not_count_pre_votes()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(3));

        var preVote = candidate.Receive(S3, new PreVoteReply(T(4), candidate.Round, VoteGranted: true));

        preVote.IsIgnored(candidate, IgnoreCause.UnexpectedReply);
        Assert.Equal(NodeMap.Of((S1, true)), Assert.IsType<Role.Candidate>(candidate.Role).Votes);
    }

    [Fact]
    public void Pre_candidate_does_not_count_votes()
    {
        var preCandidate = Given.PreCandidate(term: 3, ClusterOf(3));

        preCandidate.Receive(S3, Messages.VoteGranted(3)).IsIgnored(preCandidate, IgnoreCause.UnexpectedReply);
    }

    [Fact]
    public void Failed_pre_vote_is_repeated_in_the_same_term_after_another_timeout()
    {
        var preCandidate = Given.PreCandidate(term: 3, ClusterOf(3));
        var rejected = preCandidate.Receive(S2, Messages.PreVoteRejected(preCandidate)).State
            .Receive(S3, Messages.PreVoteRejected(preCandidate)).State;

        var again = rejected.TickAt(rejected.ElectionDeadline);

        Assert.Equal((T(3), preCandidate.Round.Next), (again.State.CurrentTerm, again.State.Round));
        Assert.Equal([S2, S3], again.ReceiversOf<PreVote>());
        Assert.Equal([S2, S3], again.GetReason<Reason.CampaignUndecided>().RejectedBy.ToArray());
    }
}
