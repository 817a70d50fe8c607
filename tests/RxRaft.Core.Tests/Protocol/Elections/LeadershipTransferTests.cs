using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.10: an operator transfers the leadership to a chosen voter.</summary>
public class LeadershipTransferTests
{
    [Fact]
    public void Target_with_a_complete_log_is_notified_immediately()
    {
        var leader = ClientScenario.CreateLeader();

        var step = leader.TransferLeadership(S2);

        Assert.Equal(new TimeoutNow(T(4), step.State.GetLeaderRole().Requests.LastTransferRound), step.MessageTo<TimeoutNow>(S2));
        Assert.Empty(step.Answers());
    }

    [Fact]
    public void Target_that_is_behind_catches_up_before_it_is_notified()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 2, 3));

        var started = leader.TransferLeadership(S3);
        var probed = started.State.Receive(S3, Messages.AppendConflicted(leader, LogPosition.Zero));
        var replicating = probed.State.Receive(S3, Messages.AppendSucceeded(probed.State, through: 0));
        var caughtUp = replicating.State.Receive(S3, Messages.AppendSucceeded(replicating.State));

        Assert.Equal(new(S1, S3), started.GetReason<Reason.TransferStarted>());
        Assert.DoesNotContain(started.Sends().Concat(probed.Sends()).Concat(replicating.Sends()), send => send.Message is TimeoutNow);
        Assert.Equal(caughtUp.State.GetLeaderRole().Requests.LastTransferRound, caughtUp.MessageTo<TimeoutNow>(S3).Round);
    }

    [Fact]
    public void Proposals_are_held_during_a_transfer_and_rejected_when_it_succeeds()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        var held = leader.Propose(Samples.Proposal(1));
        var forwarded = held.State.Receive(S3, new Forward(T(4), Seq1(ClientScenario.CreateProposal(2))));
        var after = forwarded.State.Receive(S2, Messages.Append(5, leader.LastLog, [5]));

        Assert.Empty(held.Effects.Concat(forwarded.Effects));
        Assert.Equal(leader.LastLog, forwarded.State.LastLog);
        Assert.Equal(
            [(Samples.Request(80), new RequestOutcome.Done()), (Samples.Request(1), new RequestOutcome.NotLeader(S2))], after.Answers());
        Assert.Equal(
            new ForwardReply(T(5), ClientScenario.CreateProposal(2).Request, new RequestOutcome.NotLeader(S2)),
            after.MessageTo<ForwardReply>(S3));
    }

    [Fact]
    public void Held_proposals_are_appended_when_the_transfer_expires()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;
        var deadline = leader.Now + Ms(300);
        leader = leader.Propose(Samples.Proposal(1)).State.Receive(S3, new Forward(T(4), Seq1(ClientScenario.CreateProposal(2)))).State;

        var step = leader.TickAtDeadline();
        for (; step.State.Now < deadline; step = step.State.AcknowledgedBy(S3).TickAtDeadline())
        {
            Assert.Empty(step.Answers());
            Assert.Equal(leader.LastLog, step.State.LastLog);
        }

        step.Answer<RequestOutcome.Unknown>();                                 // the target was notified and may still campaign
        Assert.InRange(step.State.Now - deadline, TimeSpan.Zero, Ms(50));
        Assert.Equal(
            [Samples.Proposal(1).Payload, ClientScenario.CreateProposal(2).Payload],
            step.State.Log.EntriesAfter(leader.LastLog.Index).Map(entry => entry.GetProposed()).ToArray());
        Assert.True(step.State.GetLeaderRole().Requests.Transfer.IsNone);
    }

    [Fact]
    public void Transfer_expires_exactly_after_an_election_timeout()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2).State;
        var deadline = leader.Now + Ms(300);

        var before = leader.TickAt(deadline + Ms(-100)).State.AcknowledgedBy(S3);
        var after  = before.TickAt(deadline);

        Assert.True(before.GetLeaderRole().Requests.Transfer.IsSome);
        Assert.True(after.State.GetLeaderRole().Requests.Transfer.IsNone);
        after.Answer<RequestOutcome.Unknown>();
    }

    [Fact]
    public void Transfer_is_rejected_when_the_target_has_not_caught_up_in_time()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1)).State.TransferLeadership(S2).State;

        var step = leader.TickAtDeadline();
        while (step.Answers() is []) step = step.State.AcknowledgedBy(S3).TickAtDeadline();

        Assert.Equal("S2 has not caught up within 300.0 ms", step.Answer<RequestOutcome.Rejected>().Reason);
    }

    [Fact]
    public void Held_proposals_are_sent_in_one_append_and_persisted_in_one_write()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3).TransferLeadership(S2).State;
        leader = leader.Propose(Samples.Proposal(1)).State.Receive(S3, new Forward(T(4), Seq1(ClientScenario.CreateProposal(2)))).State;
        leader = leader.Propose(Samples.Proposal(3)).State;

        var step = leader.TickAtDeadline();
        while (step.State.GetLeaderRole().Requests.Transfer.IsSome) step = step.State.AcknowledgedBy(S3).TickAtDeadline();

        var positions = new[] { At(4, 2), At(4, 3), At(4, 4) };
        Assert.All([S2, S3], follower => Assert.Equal(
            positions,
            Assert.Single(step.AppendsTo(follower), append => !append.Entries.IsEmpty).Entries.Map(entry => entry.Position).ToArray()));
        Assert.Equal(positions, step.Persist()!.Entries.Map(entry => entry.Position).ToArray());
    }

    [Fact]
    public void TimeoutNow_is_repeated_with_each_heartbeat()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        var heartbeat = leader.TickAfter(50);

        Assert.Equal(heartbeat.State.GetLeaderRole().Requests.LastTransferRound, heartbeat.MessageTo<TimeoutNow>(S2).Round);
        Assert.True(heartbeat.MessageTo<TimeoutNow>(S2).Round > leader.GetLeaderRole().Requests.LastTransferRound);
    }

    [Fact]
    public void Notified_target_starts_an_election_without_a_pre_vote()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, new TimeoutNow(T(3), R(2)));

        Assert.Equal([S2, S3], after.ReceiversOf<RequestVote>());
        Assert.Equal(Some(R(2)), after.MessageTo<RequestVote>(S3).TransferRound);
        Assert.Equal(T(4), after.State.CurrentTerm);
        Assert.Empty(after.ReceiversOf<PreVote>());
    }

    [Fact]
    public void Voter_with_a_live_leader_votes_only_for_the_transfer_target()
    {
        var follower = Given.FollowerOf(S2);
        var request = Messages.RequestVote(4, At(3, 9));

        Assert.True(follower.Receive(S3, request with { TransferRound = R(9) }).Reply<RequestVoteReply>().VoteGranted);
        Assert.Empty(follower.Receive(S3, request).Effects);
        var leader = ClientScenario.CreateLeader().Receive(S3, Messages.RequestVote(5, At(4, 9)) with { TransferRound = R(1_000) });
        Assert.True(leader.Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void TimeoutNow_is_accepted_only_by_a_voter_and_only_from_its_leader()
    {
        var follower = Given.FollowerOf(S2);
        var learner = Given.FollowerOf(S2, cluster: S1AsLearner);
        var withoutLeader = Given.Follower();

        follower.Receive(S3, new TimeoutNow(T(3), R(9))).IsIgnored(follower, IgnoreCause.EarlierRound);
        learner.Receive(S2, new TimeoutNow(T(3), R(9))).IsIgnored(learner, IgnoreCause.EarlierRound);
        withoutLeader.Receive(S2, new TimeoutNow(T(3), R(9))).IsIgnored(withoutLeader, IgnoreCause.EarlierRound);
        follower.Receive(S2, new TimeoutNow(T(2), R(9))).IsIgnored(follower, IgnoreCause.EarlierTerm);
    }

    [Fact]
    public void Transfer_to_a_non_voter_is_rejected_and_to_the_leader_itself_is_done()
    {
        var leader = ClientScenario.CreateLeader(cluster: WithLearners(3, S4));

        Assert.Contains("S4 is not a voter", leader.TransferLeadership(S4).Answer<RequestOutcome.Rejected>().Reason);
        Assert.Contains("S9 is not a voter", leader.TransferLeadership(S9).Answer<RequestOutcome.Rejected>().Reason);
        Assert.IsType<RequestOutcome.Done>(leader.TransferLeadership(S1).Answer<RequestOutcome.Done>());

        var second = leader.TransferLeadership(S2).State.TransferLeadership(S3, request: 81);
        Assert.Contains("transfer to S2 is already in progress", second.Answer<RequestOutcome.Rejected>().Reason);
    }

    [Fact]
    public void Outcome_is_unknown_when_another_node_becomes_leader()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        Assert.IsType<RequestOutcome.Unknown>(leader.Receive(S3, Messages.Heartbeat(5)).Answer<RequestOutcome.Unknown>());
    }

    [Fact]
    public void Transfer_is_done_when_the_target_leads_not_when_it_has_the_leaders_vote()
    {
        var leader = ClientScenario.CreateLeader(cluster: ClusterOf(5)).TransferLeadership(S2);
        var transferRound = leader.MessageTo<TimeoutNow>(S2).Round;

        var voted = leader.State.Receive(S2, Messages.RequestVote(5, At(9, 9)) with { TransferRound = transferRound });
        var followed = voted.State.Receive(S2, Messages.Heartbeat(5));

        Assert.True(voted.Reply<RequestVoteReply>().VoteGranted);
        Assert.Empty(voted.Answers());
        Assert.Equal((Samples.Request(80), new RequestOutcome.Done()), Assert.Single(followed.Answers()));
        Assert.Empty(followed.State.Receive(S2, Messages.Heartbeat(5, round: 2)).Answers());
    }

    [Fact]
    public void Outcome_is_unknown_when_the_target_has_the_vote_but_sends_no_heartbeat()
    {
        var leader = ClientScenario.CreateLeader(cluster: ClusterOf(5)).TransferLeadership(S2);
        var transferRound = leader.MessageTo<TimeoutNow>(S2).Round;
        var voted = leader.State.Receive(S2, Messages.RequestVote(5, At(9, 9)) with { TransferRound = transferRound }).State;

        var timedOut = voted.TickAtDeadline();
        var otherLeader = voted.Receive(S3, Messages.Heartbeat(6));

        Assert.Equal((Samples.Request(80), new RequestOutcome.Unknown()), Assert.Single(timedOut.Answers()));
        Assert.Empty(timedOut.State.TickAtDeadline().Answers());
        Assert.Equal((Samples.Request(80), new RequestOutcome.Unknown()), Assert.Single(otherLeader.Answers()));
    }

    [Fact]
    public void Outcome_is_unknown_when_the_leader_steps_down_after_notifying_the_target()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        leader.TickAt(leader.GetStepDownTime()).Answer<RequestOutcome.Unknown>();
    }

    [Fact]
    public void Transfer_is_done_although_another_voter_brings_the_new_term_before_the_target_does()
    {
        var leader = ClientScenario.CreateLeader().TransferLeadership(S2);
        var request = Messages.RequestVote(5, At(9, 9)) with { TransferRound = leader.MessageTo<TimeoutNow>(S2).Round };

        var steppedDown = leader.State.Receive(S3, Messages.VoteRejected(5));
        var voted = steppedDown.State.Receive(S2, request);
        var followed = voted.State.Receive(S2, Messages.Heartbeat(5));

        Assert.Empty(steppedDown.Answers());
        Assert.Empty(voted.Answers());
        Assert.Equal((Samples.Request(80), new RequestOutcome.Done()), Assert.Single(followed.Answers()));
    }

    [Fact]
    public void Outcome_is_unknown_when_a_new_term_finds_no_leader()
    {
        var steppedDown = ClientScenario.CreateLeader().TransferLeadership(S2).State.Receive(S3, Messages.VoteRejected(5)).State;

        steppedDown.TickAtDeadline().Answer<RequestOutcome.Unknown>();
    }

    /// <summary>Another leader, of a term in between, has notified it.</summary>
    [Fact]
    public void Outcome_is_unknown_when_the_target_campaigns_without_being_notified()
    {
        var leader = ClientScenario.CreateLeader().Propose(Samples.Proposal(1)).State.TransferLeadership(S2).State;

        var voted = leader.Receive(S2, Messages.RequestVote(6, At(9, 9)) with { TransferRound = R(7) });

        Assert.True(voted.Reply<RequestVoteReply>().VoteGranted);
        Assert.Contains((Samples.Request(80), new RequestOutcome.Unknown()), voted.Answers());
    }

    [Fact]
    public void Cluster_transfers_leadership_in_one_round_trip_and_one_term()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        var leader = cluster.ElectLeader();
        var (target, term) = (leader == S1 ? S2 : S1, cluster[leader].CurrentTerm);
        cluster.ProposeCommands(3);

        cluster.Process(leader, new Input.TransferLeadership(Samples.Request(80), target));

        Assert.Equal((target, term.Next), (cluster.Leader, cluster[target].CurrentTerm));
        Assert.Equal((leader, Samples.Request(80), new RequestOutcome.Done()), Assert.Single(cluster.Answers));
        Assert.Equal(At(term.Next.Value, 5), cluster[target].LastLog);
    }

    [Fact]
    public void Node_that_shuts_down_does_not_accept_leadership()
    {
        var step = BeginShutdown(Given.FollowerOf(S2)).Receive(S2, new TimeoutNow(T(3), R(2)));

        Assert.Empty(step.Sends());
        Assert.Equal(IgnoreCause.ShuttingDown, step.GetReason<Reason.MessageIgnored>().Cause);
    }

    [Fact]
    public void Node_that_shuts_down_votes_but_does_not_campaign()
    {
        var step = BeginShutdown(Given.FollowerOf(S2)).TickAtDeadline();

        Assert.Empty(step.Sends());
        Assert.True(step.State.Receive(S3, Messages.RequestVote(4, At(3, 9))).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Candidate_that_shuts_down_gives_up_its_election()
    {
        var node = BeginShutdown(Given.Candidate());
        var vote = new RequestVoteReply(node.CurrentTerm, VoteGranted: true);

        Assert.IsType<Role.Follower>(node.Receive(S2, vote).State.Receive(S3, vote).State.Role);
    }

    [Fact]
    public void Only_voter_campaigns_although_it_shuts_down() =>
        Assert.IsType<Role.Candidate>(BeginShutdown(Given.Started(cluster: ClusterConfiguration.Of(1))).TickAtDeadline().State.Role);

    private static NodeState BeginShutdown(NodeState node) =>
        Raft.Step(node, new Input.BeginShutdown(Samples.Request(1)) { At = node.Now }).State;
}
