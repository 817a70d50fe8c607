using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.3: terms act as a logical clock.</summary>
public class TermsTests
{
    [Fact]
    public void Current_term_increases_when_a_reply_contains_a_newer_term()
    {
        var candidate = Given.Candidate(term: 4);

        var adopted = candidate.Receive(S2, Messages.VoteRejected(term: 6)).State;

        Assert.Equal(T(4), candidate.CurrentTerm);
        Assert.Equal(T(6), adopted.CurrentTerm);
    }

    [Fact]
    public void Every_message_contains_the_current_term_of_its_sender()
    {
        var steps = new[]
        {
            Given.Follower().TickAtDeadline(),
            Given.PreCandidate(cluster: ClusterOf(2)).Receive(S2, new PreVoteReply(T(3), R(1), true)),
            Given.Candidate(cluster: ClusterOf(2)).Receive(S2, Messages.VoteGranted(4)),
            Given.Follower().Receive(S2, Messages.RequestVote(3)),
            Given.Follower().Receive(S2, Messages.RequestVote(2)),
            Given.Follower().Receive(S2, Messages.PreVote(2)),
            Given.Follower().Receive(S2, Messages.Heartbeat(2)),
            Given.Follower().Receive(S2, Messages.Heartbeat(3)),
        };

        Assert.All(steps, step => Assert.NotEmpty(step.Sends()));
        Assert.All(steps, step =>
            Assert.All(step.Sends(), send => Assert.Equal(step.State.CurrentTerm, send.Message.Term)));
    }

    /// <summary>All message types except pre-vote requests, which never change the receiver.</summary>
    public static TheoryData<string> MessagesThatUpdateTheTerm => Without(nameof(PreVote));

    /// <summary>The same without vote requests, which a leader ignores (§4.2.3).</summary>
    public static TheoryData<string> MessagesThatDeposeALeader => Without(nameof(PreVote), nameof(RequestVote));

    /// <summary>The same without the messages that only a leader sends: they reset the election timer.</summary>
    public static TheoryData<string> MessagesThatOnlyUpdateTheTerm =>
        Without(nameof(PreVote), nameof(AppendEntries), nameof(InstallSnapshot));

    [Theory, MemberData(nameof(MessagesThatUpdateTheTerm))]
    public void Node_adopts_a_newer_term_from_every_message_except_a_pre_vote(string kind)
    {
        var follower = Given.Follower(term: 3, votedFor: S3);

        var after = follower.Receive(S9, Samples.Message(kind, term: 5)).State;

        Assert.Equal(T(5), after.CurrentTerm);
    }

    [Theory, MemberData(nameof(MessagesThatUpdateTheTerm))]
    public void Node_clears_its_vote_when_it_adopts_a_newer_term(string kind)
    {
        var follower = Given.Follower(term: 3, votedFor: S3, log: Logs.Of(3));      // S2 has a shorter log, so it gets no vote

        var after = follower.Receive(S2, Samples.Message(kind, term: 5));

        Assert.True(after.State.VotedFor.IsNone);
        Assert.Equal(Logs.ExpectedWrite(5, None, Logs.Of(3), keep: 1), after.Persist());
    }

    [Theory, MemberData(nameof(MessagesThatUpdateTheTerm))]
    public void Candidate_becomes_follower_when_it_adopts_a_newer_term(string kind)
    {
        Assert.All([Given.PreCandidate(), Given.Candidate()], before =>
            Assert.IsType<Role.Follower>(before.Receive(S2, Samples.Message(kind, term: 5)).State.Role));
    }

    [Theory, MemberData(nameof(MessagesThatDeposeALeader))]
    public void Leader_steps_down_when_it_adopts_a_newer_term(string kind)
    {
        var leader = Given.Leader(term: 4);

        var after = leader.Receive(S2, Samples.Message(kind, term: 5));

        Assert.IsType<Role.Follower>(after.State.Role);
        Assert.Equal(new(S1, T(4), new StepDownCause.NewerTerm(T(5), S2)), after.GetReason<Reason.SteppedDown>());
        Assert.Equal(new(T(4), T(5), S2), after.GetReason<Reason.TermAdopted>());
    }

    [Fact]
    public void Vote_request_of_an_earlier_term_is_rejected_with_the_current_term()
    {
        var follower = Given.Follower(term: 3);

        var after = follower.Receive(S2, Messages.RequestVote(term: 2));

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: false), after.Reply());
        Assert.Equal(new VoteRejectionCause.StaleTerm(T(3)), after.GetReason<Reason.VoteRejected>().Cause);
    }

    [Fact]
    public void Append_of_an_earlier_term_is_rejected_with_the_current_term()
    {
        var follower = Given.Follower(term: 3);

        var after = follower.Receive(S2, Messages.Heartbeat(term: 2, round: 8));

        Assert.Equal(new AppendEntriesReply(T(3), R(8), new AppendResult.StaleTerm()), after.Reply());
        Assert.Equal(T(3), after.GetReason<Reason.StaleRequestRejected>().CurrentTerm);
    }

    [Theory]
    [InlineData(nameof(PreVote))]
    [InlineData(nameof(RequestVote))]
    [InlineData(nameof(AppendEntries))]
    [InlineData(nameof(InstallSnapshot))]
    public void Request_of_an_earlier_term_does_not_change_the_receiver(string kind)
    {
        Assert.All(Given.EveryRole(), before =>
        {
            var after = before.Receive(S2, Samples.Message(kind, term: 2));

            Assert.Equal(before with { Now = after.State.Now }, after.State);
            Assert.Single(after.Effects);
        });
    }

    [Theory]
    [InlineData(nameof(PreVoteReply))]
    [InlineData(nameof(RequestVoteReply))]
    [InlineData(nameof(AppendEntriesReply))]
    [InlineData(nameof(InstallSnapshotReply))]
    [InlineData(nameof(ReadIndexReply))]
    [InlineData(nameof(ForwardReply))]
    [InlineData(nameof(TimeoutNow))]
    public void Reply_of_an_earlier_term_is_ignored(string kind)
    {
        Assert.All(Given.EveryRole(), before =>
            before.Receive(S2, Samples.Message(kind, term: 2)).IsIgnored(before, IgnoreCause.EarlierTerm));
    }

    [Fact]
    public void Requests_are_sent_to_all_other_members_in_parallel()
    {
        var five = ClusterOf(5);

        Assert.Equal([S2, S3, S4, S5], Given.Follower(cluster: five).TickAtDeadline().ReceiversOf<PreVote>());
        Assert.Equal([S2, S3, S4, S5], Given.Leader(cluster: five).TickAtDeadline().ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Unanswered_vote_requests_are_sent_again()
    {
        var candidate = Given.Candidate(cluster: ClusterOf(5)).Receive(S3, Messages.VoteRejected(4)).State;

        Assert.Equal([S2, S4, S5], candidate.TickAtDeadline().ReceiversOf<RequestVote>());
        Assert.Equal([S2, S4, S5], candidate.TickAtDeadline().State.TickAtDeadline().ReceiversOf<RequestVote>());
    }

    [Fact]
    public void Repeated_vote_requests_are_equal_to_the_first_ones()
    {
        var first = Given.Candidate().TickAtDeadline();

        var again = first.State.TickAtDeadline();

        Assert.Equal(first.Sends(), again.Sends());
        Assert.Equal([S2, S3], again.GetReason<Reason.VoteRequestsResent>().Unanswered.ToArray());
    }

    [Fact]
    public void Unanswered_pre_votes_are_requested_again_after_the_election_timeout()
    {
        var preCandidate = Given.PreCandidate(cluster: ClusterOf(5)).Receive(S3, new PreVoteReply(T(3), R(1), false)).State;

        Assert.Equal(preCandidate.ElectionDeadline, preCandidate.NextDeadline);
        Assert.Equal([S2, S3, S4, S5], preCandidate.TickAtDeadline().ReceiversOf<PreVote>());
    }

    [Theory, MemberData(nameof(MessagesThatOnlyUpdateTheTerm))]
    public void Newer_term_alone_does_not_reset_the_election_timer(string kind)
    {
        var log = Logs.Of(3);       // longer than the log of S2, so it gets no vote

        Assert.All([Given.Follower(log: log), Given.PreCandidate(log: log), Given.Candidate(log: log)], before =>
        {
            var after = before.Receive(S2, Samples.Message(kind, term: 5)).State;

            Assert.Equal(T(5), after.CurrentTerm);
            Assert.Equal(before.ElectionDeadline, after.NextDeadline);
        });
    }

    [Fact]
    public void Leader_that_steps_down_starts_an_election_timer()
    {
        var leader = Given.Leader();

        var after = leader.Receive(S2, new AppendEntriesReply(T(5), leader.Round, new AppendResult.StaleTerm())).State;

        Assert.InRange(after.NextDeadline - after.Now, Ms(150), Ms(300));
    }

    [Fact]
    public void Vote_is_kept_when_a_node_becomes_follower_in_the_same_term()
    {
        var candidate = Given.Candidate(term: 4);
        var leader = Given.Leader(term: 4);

        var formerCandidate = candidate.Receive(S2, Messages.Heartbeat(4)).State;
        var formerLeader = leader.TickAfter(300).State;

        Assert.All([formerCandidate, formerLeader], after =>
            Assert.Equal((T(4), Some(S1)), (after.CurrentTerm, after.VotedFor)));
        Assert.All([formerCandidate, formerLeader], after => Assert.IsType<Role.Follower>(after.Role));
    }

    private static TheoryData<string> Without(params string[] kinds) =>
        [.. Samples.GetCases<RaftMessage>().Select(kind => kind.Name)
            .Except([.. kinds, nameof(Discover), nameof(DiscoverReply), nameof(SenderRejected)])
            .Except([nameof(ReadClock), nameof(ReadClockReply)])];
}
