using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.4: leader election, from the point of view of the candidate.</summary>
public class ElectionTests
{
    [Fact]
    public void Node_starts_as_follower_with_its_stored_term_and_vote()
    {
        var started = Given.Started(term: 3, votedFor: S2);

        Assert.Equal(new Role.Follower(None), started.Role);
        Assert.Equal((T(3), Some(S2)), (started.CurrentTerm, started.VotedFor));
    }

    [Fact]
    public void Follower_does_not_campaign_while_it_receives_heartbeats()
    {
        var state = Given.FollowerOf(S2);

        for (var heartbeat = 0; heartbeat < 100; heartbeat++)
        {
            state = state.TickAfter(149).State;
            state = state.Receive(S2, Messages.Heartbeat(term: 3)).State;
        }

        Assert.Equal(new Role.Follower(S2), state.Role);
        Assert.Equal(T(3), state.CurrentTerm);
    }

    [Fact]
    public void Follower_starts_a_pre_vote_when_its_election_timeout_elapses()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.TickAtDeadline();

        Assert.IsType<Role.PreCandidate>(after.State.Role);         // §9.6: the pre-vote comes before the election
        Assert.Equal(new(S2, follower.ElectionDeadline - follower.Now), after.GetReason<Reason.LeaderTimedOut>());
        Assert.Equal(new(S1, T(4)), after.GetReason<Reason.PreVoteStarted>());
    }

    [Fact]
    public void Follower_does_nothing_before_its_election_timeout()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.TickAt(follower.ElectionDeadline + Ms(-0.0001));

        after.ChangesNothing(follower);
    }

    [Fact]
    public void Candidate_increments_its_term_votes_for_itself_and_requests_all_other_votes()
    {
        var preCandidate = Given.PreCandidate(term: 3, cluster: ClusterOf(5), log: Logs.Of(1, 2));

        var started = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State
            .Receive(S5, Messages.PreVoteGranted(preCandidate));

        Assert.Equal((T(4), Some(S1)), (started.State.CurrentTerm, started.State.VotedFor));
        Assert.IsType<Role.Candidate>(started.State.Role);
        Assert.Equal([S2, S3, S4, S5], started.ReceiversOf<RequestVote>());
        Assert.All(started.Sends(), send => Assert.Equal(new RequestVote(T(4), At(2, 2)), send.Message));
        Assert.Equal([S1, S2, S5], started.GetReason<Reason.ElectionStarted>().PreVotes.ToArray());
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 2)]
    [InlineData(7, 3)]
    public void Candidate_wins_with_votes_from_a_majority_of_the_cluster(int size, int others)
    {
        var state = Given.Candidate(term: 4, ClusterOf(size), durable: false);
        var voters = Enumerable.Range(2, others).Select(id => new NodeId((ulong)id)).ToArray();

        foreach (var voter in voters.SkipLast(1)) state = state.Receive(voter, Messages.VoteGranted(4)).State;
        state = state.Persisted().State;
        Assert.Equal(others == 0, state.Role is Role.Leader);
        if (others > 0) state = state.Receive(voters[^1], Messages.VoteGranted(4)).State;

        Assert.IsType<Role.Leader>(state.Role);
        Assert.Equal(T(4), state.CurrentTerm);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Own_vote_counts_only_when_it_is_durable(int size)
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(size), durable: false);
        var others = candidate.Configuration.MemberSet.Remove(S1).ToArray();

        var beforePersist = others.Aggregate(candidate, (state, voter) => state.Receive(voter, Messages.VoteGranted(4)).State);
        var afterPersist = beforePersist.Persisted();

        Assert.IsType<Role.Candidate>(beforePersist.Role);
        Assert.IsType<Role.Leader>(afterPersist.State.Role);
    }

    [Fact]
    public void Own_vote_does_not_count_when_another_term_or_vote_is_durable()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(1), durable: false);

        Input.Persisted[] otherWrites =
        [
            new(T(3), None, LogPosition.Zero) { At = candidate.Now },
            new(T(3), Some(S1), LogPosition.Zero) { At = candidate.Now },
            new(T(4), None, LogPosition.Zero) { At = candidate.Now },
        ];

        Assert.All(otherWrites, persisted => Raft.Step(candidate, persisted).ChangesNothing(candidate));
    }

    [Fact]
    public void Own_vote_counts_once_when_its_write_is_reported_twice()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(3));

        var again = candidate.Persisted();

        again.ChangesNothing(candidate);
    }

    [Fact]
    public void Duplicate_vote_is_ignored()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(5)).Receive(S2, Messages.VoteGranted(4)).State;

        var duplicate = candidate.Receive(S2, Messages.VoteGranted(4));

        duplicate.IsIgnored(candidate, IgnoreCause.AlreadyCounted);
    }

    [Fact]
    public void Second_reply_of_a_voter_does_not_replace_the_first()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(3)).Receive(S2, Messages.VoteRejected(4)).State;

        var second = candidate.Receive(S2, Messages.VoteGranted(4));

        second.IsIgnored(candidate, IgnoreCause.AlreadyCounted);
    }

    [Fact]
    public void Vote_of_an_earlier_term_is_ignored()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(3));

        var late = candidate.Receive(S2, Messages.VoteGranted(3));

        late.IsIgnored(candidate, IgnoreCause.EarlierTerm);
    }

    [Fact]
    public void Vote_of_a_node_outside_the_cluster_is_ignored()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(3));

        var reply = candidate.Receive(S9, Messages.VoteGranted(4));

        reply.IsIgnored(candidate, IgnoreCause.NotAMember);
    }

    [Fact]
    public void Vote_that_arrives_after_the_election_is_ignored()
    {
        var leader = Given.Leader(term: 4);
        var follower = Given.FollowerOf(S2, term: 4);

        leader.Receive(S3, Messages.VoteGranted(4)).IsIgnored(leader, IgnoreCause.UnexpectedReply);
        follower.Receive(S3, Messages.VoteGranted(4)).IsIgnored(follower, IgnoreCause.UnexpectedReply);
    }

    [Fact]
    public void Vote_of_a_learner_is_ignored()
    {
        var candidate = Given.Candidate(term: 4, WithLearners(3, S4, S5));

        var learner = candidate.Receive(S4, Messages.VoteGranted(4));

        learner.IsIgnored(candidate, IgnoreCause.NotAMember);
    }

    [Fact]
    public void Learner_receives_no_pre_vote_request() =>
        Assert.Equal([S2, S3], Given.Follower(cluster: WithLearners(3, S4, S5)).TickAtDeadline().ReceiversOf<PreVote>());

    [Fact]
    public void Learner_never_campaigns()
    {
        var learner = Given.Follower(cluster: S1AsLearner);

        var after = learner.TickAtDeadline();

        Assert.Equal(learner.Role, after.State.Role);
        Assert.Empty(after.Effects);
        Assert.InRange(after.State.NextDeadline - after.State.Now, Ms(150), Ms(300));
    }

    [Theory]
    [InlineData(new ulong[] { 2 }, false)]              // S1, S2: a majority of the old voters only
    [InlineData(new ulong[] { 4, 5 }, false)]           // S1, S4, S5: a majority of the new voters only
    [InlineData(new ulong[] { 2, 4 }, true)]
    [InlineData(new ulong[] { 3, 5 }, true)]
    public void Candidate_needs_both_majorities_of_a_joint_configuration(ulong[] voters, bool wins)
    {
        var joint = Joint(old: [S1, S2, S3], @new: [S1, S4, S5]);

        var state = voters.Aggregate(Given.Candidate(term: 4, joint), (candidate, voter) =>
            candidate.Receive(new NodeId(voter), Messages.VoteGranted(4)).State);

        Assert.Equal(wins, state.Role is Role.Leader);
    }

    [Fact]
    public void New_leader_immediately_sends_an_append_to_all_other_members()
    {
        var candidate = Given.Candidate(term: 4, WithLearners(3, S4), log: Logs.Of(1, 3));

        var won = candidate.Receive(S2, Messages.VoteGranted(4));

        Assert.Equal([S2, S3, S4], won.ReceiversOf<AppendEntries>());
        Assert.All(won.Sends(), send =>
            Assert.Equal((T(4), At(3, 2), 1), (send.Message.Term, PrevLogOf(send.Message), EntriesOf(send.Message))));
        Assert.Equal((S1, T(4)), (won.GetReason<Reason.ElectionWon>().Winner, won.GetReason<Reason.ElectionWon>().Term));
    }

    [Fact]
    public void Election_result_contains_the_voters_and_the_duration()
    {
        var preCandidate = Given.PreCandidate(term: 3, cluster: ClusterOf(3));
        var candidate = preCandidate.Receive(S3, Messages.PreVoteGranted(preCandidate), afterMs: 5).State.Persisted().State;

        var won = candidate.Receive(S3, Messages.VoteGranted(4), afterMs: 7).GetReason<Reason.ElectionWon>();

        Assert.Equal([S1, S3], won.Votes.ToArray());
        Assert.Equal(Ms(12), won.Duration);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)]
    public void Candidate_becomes_follower_when_a_leader_of_its_term_or_a_newer_one_appears(ulong term)
    {
        var candidate = Given.Candidate(term: 4);

        var after = candidate.Receive(S2, Messages.Heartbeat(term));

        Assert.Equal(new Role.Follower(S2), after.State.Role);
        Assert.Equal(new(S2, T(term)), after.GetReason<Reason.LeaderRecognised>());
        Assert.InRange(after.State.NextDeadline - after.State.Now, Ms(150), Ms(300));
    }

    [Fact]
    public void Pre_candidate_becomes_follower_when_a_leader_of_its_term_appears()
    {
        var preCandidate = Given.PreCandidate(term: 3);

        var after = preCandidate.Receive(S2, Messages.Heartbeat(3));

        Assert.Equal(new Role.Follower(S2), after.State.Role);
    }

    [Fact]
    public void Candidate_rejects_an_append_of_an_earlier_term_and_remains_candidate()
    {
        var candidate = Given.Candidate(term: 4);

        var after = candidate.Receive(S2, Messages.Heartbeat(3));

        Assert.Equal(new AppendEntriesReply(T(4), R(1), new AppendResult.StaleTerm()), after.Reply());
        Assert.Equal(candidate.Role, after.State.Role);
    }

    [Fact]
    public void Follower_reports_a_new_leader_only_once()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, Messages.Heartbeat(3));

        Assert.Empty(after.Reasons);
    }

    [Fact]
    public void Candidate_campaigns_again_in_a_new_term_after_a_split_vote()
    {
        var splitVote = Given.Candidate(term: 4, ClusterOf(3));
        splitVote = splitVote.Receive(S2, Messages.VoteRejected(4)).State.Receive(S3, Messages.VoteRejected(4)).State;

        var again = splitVote.TickAt(splitVote.ElectionDeadline);
        var next = again.State.Receive(S2, Messages.PreVoteGranted(again.State)).State;

        Assert.IsType<Role.PreCandidate>(again.State.Role);
        Assert.Equal((T(4), "S1", "S2 S3"), DescribeUndecided(again));
        Assert.Equal((T(5), Some(S1)), (next.CurrentTerm, next.VotedFor));
    }

    [Fact]
    public void Candidate_sends_nothing_more_after_all_voters_have_replied()
    {
        var splitVote = Given.Candidate(term: 4, ClusterOf(3));
        splitVote = splitVote.Receive(S2, Messages.VoteRejected(4)).State.Receive(S3, Messages.VoteRejected(4)).State;

        var waiting = splitVote.TickAtDeadline();

        Assert.Empty(waiting.Effects);
        Assert.Equal(splitVote.ElectionDeadline, waiting.State.NextDeadline);
    }

    private static LogPosition PrevLogOf(RaftMessage message) => Assert.IsType<AppendEntries>(message).PrevLog;

    private static int EntriesOf(RaftMessage message) => Assert.IsType<AppendEntries>(message).Entries.Count;

    private static (Term, string, string) DescribeUndecided(Transition step)
    {
        var reason = step.GetReason<Reason.CampaignUndecided>();
        return (reason.Term, string.Join(' ', reason.GrantedBy), string.Join(' ', reason.RejectedBy));
    }

    [Theory]
    [InlineData(3, 1_000_000)]
    [InlineData(2_000_000, 2_000_001)]
    public void Node_that_knows_no_leader_since_its_start_campaigns_at_least_in_the_minimum_term(ulong stored, ulong atLeast)
    {
        var started = Given.Started() with { CurrentTerm = new(stored), Options = Given.Settings with { MinTerm = 1_000_000 } };

        Assert.InRange(Campaign(started.TickAtDeadline().State).Value, atLeast, atLeast + 300);
    }

    [Fact]
    public void Minimum_term_grows_with_the_time_but_is_the_same_for_rivals()
    {
        var started = Given.Started() with { Options = Given.Settings with { MinTerm = 1_500_000 } };

        Assert.Equal(new(1_560_000), Campaign(started.TickAfter(60_010).State));
        Assert.Equal(new(1_560_000), Campaign(started.TickAfter(60_100).State));
    }

    /// <remarks>With a gap, the voters would take an aborted transfer for a valid one.</remarks>
    [Fact]
    public void Node_that_has_followed_a_leader_skips_no_term()
    {
        var follower = Given.FollowerOf(S2) with { Options = Given.Settings with { MinTerm = 1_000_000 } };

        Assert.Equal(T(4), Campaign(follower.TickAtDeadline().State));
    }

    private static Term Campaign(NodeState preCandidate) =>
        preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State.CurrentTerm;
}
