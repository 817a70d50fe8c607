using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.2: a follower forwards the proposals of its clients to the leader.</summary>
public class ProposalForwardingTests
{
    private static readonly Proposal First = ClientScenario.CreateProposal(1);
    private static readonly Proposal Second = ClientScenario.CreateProposal(2);

    [Fact]
    public void Follower_forwards_proposals_to_the_leader_in_one_message()
    {
        var openSession = new Proposal(new Payload.OpenSession(Samples.Request(9), MaxSessions: 4));

        var after = Given.FollowerOf(S2).Propose(First, Second, openSession);

        Assert.Equal(S2, Assert.Single(after.Sends()).To);
        Assert.Equal(Seq(First, Second, openSession), after.Reply<Forward>().Proposals);
        Assert.Empty(after.Answers());
    }

    /// <summary>It may not fit into a message. Its client would then wait until the timeout.</summary>
    [Fact]
    public void Follower_rejects_a_command_that_is_too_large_and_forwards_the_others()
    {
        var large = new Proposal((Payload.Command)First.Payload with { Bytes = new byte[Limits.Default.MaxCommandBytes + 1] });

        var after = Given.FollowerOf(S2).Propose(large, Second);

        Assert.Equal(RejectionCause.TooLarge, after.Answer<RequestOutcome.Rejected>().Cause);
        Assert.Equal(Seq1(Second), after.Reply<Forward>().Proposals);
    }

    /// <summary>A learner that is disconnected, or was removed, receives no message any more.</summary>
    [Fact]
    public void Learner_answers_pending_requests_when_its_leader_falls_silent()
    {
        var learner = Given.FollowerOf(S2, cluster: S1AsLearner).Propose(First).State.Read(1).State;
        learner = learner.Receive(S2, new ReadIndexReply(T(3), learner.GetReadRound(), Index(7))).State.Read(2).State;

        var withoutLeader = learner.TickAtDeadline();

        Assert.Equal(
            [
                (First.Request, new RequestOutcome.Unknown()),
                (Samples.Request(2), new RequestOutcome.NotLeader(None)),
                (Samples.Request(1), new RequestOutcome.NotLeader(None)),
            ],
            withoutLeader.Answers());
        Assert.Equal(new RequestOutcome.NotLeader(None), withoutLeader.State.Propose(Second).Answer<RequestOutcome.NotLeader>());
        Assert.Equal(S2, withoutLeader.State.Receive(S2, Messages.Heartbeat(3, learner.LastLog)).State.LeaderId);
    }

    [Fact]
    public void Client_receives_the_leader_id_if_forwarding_is_disabled()
    {
        var follower = Given.FollowerOf(S2) with { Options = Given.Settings with { ForwardProposals = false } };

        var after = follower.Propose(First);

        Assert.Equal(Some(S2), after.Answer<RequestOutcome.NotLeader>().Leader);
        Assert.Empty(after.Sends());
    }

    [Fact]
    public void Command_without_session_is_not_forwarded_as_it_might_be_applied_twice()
    {
        var after = Given.FollowerOf(S2).Propose(First, Samples.Proposal(1));

        Assert.Equal(Seq1(First), after.Reply<Forward>().Proposals);
        Assert.Equal((Samples.Request(1), new RequestOutcome.NotLeader(S2)), Assert.Single(after.Answers()));
    }

    [Fact]
    public void Follower_sends_no_empty_message_if_it_may_forward_no_proposal() =>
        Assert.Empty(Given.FollowerOf(S2).Propose(Samples.Proposal(1)).Sends());

    [Fact]
    public void Leader_replies_only_to_forwarded_proposals_that_it_rejects()
    {
        var leader = ClientScenario.CreateLeader(settings: Given.Settings with { Limits = new() { MaxCommandBytes = 1 } });

        var after = leader.Receive(S3, new Forward(T(4), Seq(First, ClientScenario.CreateProposal(2, bytes: 2))));

        Assert.Equal(First.Payload, after.State.Log[after.State.LastLog.Index].GetProposed());
        Assert.Equal(Second.Request, after.MessageTo<ForwardReply>(S3).Request);
        Assert.IsType<RequestOutcome.Rejected>(after.MessageTo<ForwardReply>(S3).Outcome);
        Assert.Empty(after.Answers());
    }

    /// <summary>For other entries, the follower receives the commit index with the next heartbeat. Here its clients wait.</summary>
    [Fact]
    public void Follower_is_notified_at_once_when_a_forwarded_proposal_is_committed()
    {
        var leader = ClientScenario.CreateLeader().Receive(S2, new Forward(T(4), Seq1(ClientScenario.CreateProposal(1)))).State;
        var replicated = leader.Receive(S2, Messages.AppendSucceeded(leader)).State;    // the leader's own write is not durable yet
        var afterHeartbeat = replicated.TickAtDeadline().State;

        Assert.All([replicated, afterHeartbeat], state =>
            Assert.Equal(Index(2), state.Persisted().MessageTo<AppendEntries>(S2).LeaderCommit));
    }

    [Fact]
    public void Node_that_is_not_leader_rejects_forwarded_proposals_and_names_the_leader()
    {
        Assert.All(Given.EveryRole().Where(state => state.Role is not Role.Leader), state => Assert.Equal(
            new ForwardReply(state.CurrentTerm, First.Request, new RequestOutcome.NotLeader(state.LeaderId)),
            state.Receive(S4, new Forward(state.CurrentTerm, Seq1(First))).Reply()));
        Assert.Equal(
            new ForwardReply(T(3), First.Request, new RequestOutcome.NotLeader(S2)),
            Given.FollowerOf(S2).Receive(S4, new Forward(T(2), Seq1(First))).Reply());
    }

    [Fact]
    public void Client_receives_the_leaders_rejection_once()
    {
        var follower = Given.FollowerOf(S2).Propose(First, Second).State;
        var rejection = new ForwardReply(T(3), First.Request, new RequestOutcome.Rejected(RejectionCause.TooLarge, "MaxCommandBytes is 1"));

        var rejected = follower.Receive(S2, rejection);

        Assert.Equal((First.Request, rejection.Outcome), Assert.Single(rejected.Answers()));
        rejected.State.Receive(S2, rejection).IsIgnored(rejected.State, IgnoreCause.UnexpectedReply);
    }

    /// <summary>§6.3: if a message is delivered twice, the leader may accept one copy and reject the other, in either order.</summary>
    [Fact]
    public void Outcome_is_unknown_if_a_busy_leader_may_accept_another_copy()
    {
        var forward = new Forward(T(4), Seq1(First));
        var leader = ClientScenario.CreateLeader(settings: Given.Settings with { Limits = new() { MaxPendingProposals = 1 } });
        var accepted = leader.Receive(S3, forward).State;
        var busy = leader.Propose(Samples.Proposal(1)).State;

        var rejectedAfterwards = accepted.Receive(S3, forward);
        var rejectedBefore = busy.Receive(S3, forward);
        var acceptedLater = rejectedBefore.State.Persisted().State.AcknowledgedBy(S2).Applied().State.Receive(S3, forward).State;

        foreach (var (rejection, log) in new[] { (rejectedAfterwards, rejectedAfterwards.State.Log), (rejectedBefore, acceptedLater.Log) })
        {
            Assert.IsType<RequestOutcome.Busy>(rejection.MessageTo<ForwardReply>(S3).Outcome);
            Assert.Equal(First.Payload, log[log.LastIndex].GetProposed());
            Assert.Equal(new RequestOutcome.Unknown(), GetClientOutcome(rejection));
        }
    }

    [Fact]
    public void Outcome_is_unknown_if_a_former_leader_may_have_accepted_another_copy()
    {
        var forward = new Forward(T(4), Seq1(First));
        var accepted = ClientScenario.CreateLeader().Receive(S3, forward).State;

        var rejected = accepted.TickAt(accepted.GetStepDownTime()).State.Receive(S3, forward);

        Assert.IsType<RequestOutcome.NotLeader>(rejected.MessageTo<ForwardReply>(S3).Outcome);
        Assert.Equal(First.Payload, rejected.State.Log[rejected.State.LastLog.Index].GetProposed());
        Assert.Equal(new RequestOutcome.Unknown(), GetClientOutcome(rejected));
    }

    [Fact]
    public void Forwarded_proposal_is_completed_by_the_state_machine_once_committed()
    {
        var follower = Given.FollowerOf(S2).Propose(First, Second).State;
        var entries = Seq(new LogEntry(At(3, 1), First.Payload), new LogEntry(At(3, 2), Second.Payload));

        var committed = follower.Receive(S2, new AppendEntries(T(3), R(2), LogPosition.Zero, entries, Index(1)));
        var newLeader = committed.State.Receive(S3, Messages.Heartbeat(4));

        Assert.Empty(committed.Answers());
        Assert.Equal((Second.Request, new RequestOutcome.Unknown()), Assert.Single(newLeader.Answers()));
    }

    [Fact]
    public void Outcome_is_unknown_if_nothing_is_committed_within_an_election_timeout()
    {
        var follower = Given.FollowerOf(S2).Propose(First).State;

        var beforeDeadline = follower.Receive(S2, Messages.Heartbeat(3), afterMs: 299);
        var afterDeadline = beforeDeadline.State.Receive(S2, Messages.Heartbeat(3));

        Assert.Empty(beforeDeadline.Answers());
        Assert.Equal((First.Request, new RequestOutcome.Unknown()), Assert.Single(afterDeadline.Answers()));
        Assert.Empty(afterDeadline.State.Receive(S2, Messages.Heartbeat(3), afterMs: 299).Answers());
    }

    [Fact]
    public void Outcome_is_unknown_if_the_leader_changes_or_falls_silent()
    {
        var follower = Given.FollowerOf(S2).Propose(First, Second).State;

        foreach (var after in new[]
            { follower.Receive(S3, Messages.Heartbeat(4)), follower.TickAtDeadline(),
                follower.Receive(S3, Messages.RequestVote(4), afterMs: 160) })
        {
            Assert.Equal([(First.Request, new RequestOutcome.Unknown()), (Second.Request, new RequestOutcome.Unknown())], after.Answers());
            Assert.Equal(ForwardedRequests.Empty, after.State.ForwardedRequests);
        }
    }

    [Fact]
    public void Command_that_is_delivered_twice_and_retried_at_other_nodes_is_applied_once()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        var leader = cluster.ElectLeader();
        var followers = new[] { S1, S2, S3 }.Where(node => node != leader).ToArray();
        cluster.Process(leader, new Input.Propose(Seq1(new Proposal(new Payload.OpenSession(Samples.Request(1), MaxSessions: 4)))));
        var session = cluster.GetReplicatedState(leader).Sessions.ById.Keys.Single();
        var command = Seq1(new Proposal(TextStateMachine.CreateCommand(session, 1, "a")));

        cluster.Process(followers[0], new Input.Propose(command));
        var forward = cluster.SentMessages.Last(sent => sent.Message is Forward);
        cluster.Process(leader, new Input.Receive(forward.From, forward.Message));
        cluster.Process(followers[1], new Input.Propose(command));
        cluster.Process(leader, new Input.Propose(command));
        cluster.Run(100);

        Assert.Equal(4, cluster[leader].Log.EntriesAfter(LogIndex.Zero).Count(entry => entry.GetProposed().Equals(command[0].Payload)));
        Assert.All(followers, node => Assert.Equal("a", cluster.GetReplicatedState(node).State));
    }

    /// <summary>The outcome for the client of the first proposal, after its follower has received the reply in this step.</summary>
    private static RequestOutcome GetClientOutcome(Transition leaderStep) => Assert.Single(
        Given.FollowerOf(S2, term: 4).Propose(First).State.Receive(S2, leaderStep.MessageTo<ForwardReply>(S3)).Answers()).Outcome;
}
