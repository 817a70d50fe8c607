using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§4.2: new members, members that have lost their storage, and removed members.</summary>
public class NewMemberTests
{
    private static readonly ProtocolOptions SmallLag = Given.Settings with { Limits = new() { MaxPromotionLag = 2 } };

    [Fact]
    public void Learner_becomes_voter_only_when_it_has_nearly_caught_up()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1, 1, 1, 1, 1), settings: SmallLag)
            .ChangeMembership(new MembershipChange.Add(S4)).State;
        leader = leader.Persisted().State.AcknowledgedBy(S2);
        leader = leader.Receive(S4, new AppendEntriesReply(T(4), leader.Round, new AppendResult.NeverJoined())).State;
        leader = leader.Propose(1, 1, 1).State.Persisted().State.AcknowledgedBy(S2);

        var tooFarBehind = leader.Receive(S4, Messages.AppendSucceeded(leader, through: 8)).State;
        var nearlyCaughtUp = leader.Receive(S4, Messages.AppendSucceeded(leader, through: 9)).State;

        Assert.Equal((Index(8), Index(11)), (leader.Log.ConfigurationIndex, leader.CommitIndex));
        Assert.Equal((WithLearners(3, S4), false), (tooFarBehind.Configuration, ChecksReachability(tooFarBehind)));
        Assert.True(ChecksReachability(nearlyCaughtUp));
        Assert.IsType<ClusterConfiguration.Joint>(nearlyCaughtUp.PassReachabilityCheck().Configuration);

        // The last step before the joint configuration.
        static bool ChecksReachability(NodeState node) =>
            node.GetLeaderRole().Requests.Change.Exists(change => change.CheckRound != Round.Zero);
    }

    [Fact]
    public void Change_fails_when_the_new_member_does_not_catch_up_in_time()
    {
        var leader = ClientScenario.CreateLeader()
            .ChangeMembership(new MembershipChange.Add(S4)).State.Persisted().State.AcknowledgedBy(S2);
        var answers = Seq<(RequestId, RequestOutcome Outcome)>();
        var since = leader.Now;

        while (answers.IsEmpty && leader.Now - since < Ms(10_000))
        {
            var heartbeat = leader.TickAtDeadline();
            (leader, answers) = (heartbeat.State.AcknowledgedBy(S2), toSeq(heartbeat.Answers()));
        }

        Assert.Contains("S4 did not catch up in time", Assert.IsType<RequestOutcome.Rejected>(answers[0].Outcome).Reason);
        Assert.InRange(leader.Now - since, Ms(2_990), Ms(3_100));                   // ten election timeouts
        Assert.Equal(WithLearners(3, S4), leader.Configuration);
        Assert.Empty(leader.ChangeMembership(new MembershipChange.Remove(S4)).Answers());
    }

    [Fact]
    public void New_learner_receives_the_log_from_its_beginning()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1, 1)).ChangeMembership(new MembershipChange.AddLearner(S4));

        var after = leader.State.Receive(S4, new AppendEntriesReply(T(4), leader.State.Round, new AppendResult.NeverJoined()));

        Assert.Equal(LogPosition.Zero, after.MessageTo<AppendEntries>(S4).PrevLog);
        Assert.Equal(5, after.MessageTo<AppendEntries>(S4).Entries.Count);
    }

    [Fact]
    public void Node_that_never_joined_a_cluster_reports_it_and_neither_votes_nor_campaigns()
    {
        var node = Given.Started(cluster: ClusterConfiguration.Empty).TickAt(Time(150)).State;

        Assert.All([At(1, 4), LogPosition.Zero], prevLog => Assert.IsType<AppendResult.NeverJoined>(
            node.Receive(S2, Messages.Heartbeat(3, prevLog)).Reply<AppendEntriesReply>().Result));
        Assert.IsType<VoteRejectionCause.NeverJoined>(
            node.Receive(S2, Messages.RequestVote(4, At(3, 9))).GetReason<Reason.VoteRejected>().Cause);
        Assert.IsType<VoteRejectionCause.NeverJoined>(
            node.Receive(S2, Messages.PreVote(4, At(3, 9))).GetReason<Reason.PreVoteRejected>().Cause);
        Assert.Empty(node.TickAtDeadline().Effects);
    }

    [Fact]
    public void Node_has_left_when_its_removal_is_committed_and_it_has_no_leader()
    {
        var beforeJoin = ClusterConfiguration.Of(2, 3);
        var others = beforeJoin with { Metadata = ClusterOf(3).Metadata with { Removed = NodeSet.Of(S1) } };
        var member = Given.Follower();
        var leaving = member with { Log = member.Log.Append(Seq1(new LogEntry(At(1, 1), new Payload.Configure(others)))) };
        var removed = leaving with { CommitIndex = Index(1) };

        Assert.True(removed.HasLeft);
        Assert.False(leaving.HasLeft);
        Assert.All(
            [Given.Follower(), Given.Follower(cluster: S1AsLearner), Given.Follower(cluster: ClusterConfiguration.Empty),
                removed with { Role = new Role.Follower(S2) }, Given.Follower(cluster: beforeJoin)],
            state => Assert.False(state.HasLeft));
    }

    [Fact]
    public void Voter_with_empty_storage_does_not_count_for_the_quorum()
    {
        var leader = Given.Leader(term: 4).Persisted().State;

        var after = leader.Receive(S2, new AppendEntriesReply(T(4), leader.Round, new AppendResult.NeverJoined()));

        Assert.True(after.State.LeaseEnd.IsNone);
        Assert.Equal(leader.GetStepDownTime(), after.State.GetStepDownTime());
        Assert.Empty(after.Effects);
    }

    [Fact]
    public void Voter_that_lost_acknowledged_entries_is_excluded_permanently()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1, 1));
        var waiting = leader.TickAtDeadline().State;

        // The first conflict is not enough: it may come from a lost append.
        var probed = waiting.Receive(S2, Messages.AppendConflicted(waiting, LogPosition.Zero)).State.TickAfter(50).State;
        var excluded = probed.Receive(S2, Messages.AppendConflicted(probed, LogPosition.Zero));

        Assert.Equal(new(S2, Index(4)), excluded.GetReason<Reason.FollowerExcluded>());
        var heartbeat = excluded.State.TickAfter(50);
        Assert.Equal([S3], heartbeat.ReceiversOf<AppendEntries>());
        heartbeat.State.Receive(S2, Messages.AppendSucceeded(heartbeat.State)).IsIgnored(heartbeat.State, IgnoreCause.SenderExcluded);
    }

    [Fact]
    public void Wiped_node_receives_nothing_until_it_is_removed_and_added_again()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        var leader = cluster.ElectLeader();
        var wiped = leader == S3 ? S2 : S3;
        cluster.ProposeCommands(3);

        cluster.Stop(wiped);
        cluster.StartBlank(wiped);
        cluster.ProposeCommands(3);
        cluster.Run(500);
        Assert.Equal(LogPosition.Zero, cluster[wiped].LastLog);

        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(wiped)));
        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(91), new MembershipChange.Add(wiped)));
        cluster.Run(500);
        Assert.Equal([new RequestOutcome.Done(), new RequestOutcome.Done()], cluster.Answers.Select(answer => answer.Outcome));
        Assert.Equal(cluster.GetReplicatedState(leader), cluster.GetReplicatedState(wiped));
        Assert.True(cluster[wiped].IsVoter);
    }

    /// <summary>It is never notified of its removal, so it campaigns again and again.</summary>
    [Fact]
    public void Removed_node_cannot_disrupt_the_cluster()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3, S4);
        var leader = cluster.ElectLeader();
        var removed = leader == S4 ? S3 : S4;
        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(removed)));
        var term = cluster[leader].CurrentTerm;

        cluster.Run(5_000);
        cluster.ProposeCommands(1);

        Assert.True(cluster.SentMessages.Count(sent => sent.From == removed && sent.Message is PreVote) > 10);
        Assert.Equal((leader, term), (cluster.Leader, cluster[leader].CurrentTerm));
    }

    [Fact]
    public void Follower_with_a_live_leader_ignores_a_removed_candidate_of_a_newer_term()
    {
        var follower = Given.FollowerOf(S3, cluster: ClusterOf(3));

        var after = follower.Receive(S9, Messages.RequestVote(9, At(3, 9)));

        after.ChangesNothing(follower);
        Assert.IsType<VoteRejectionCause.LeaderAlive>(after.GetReason<Reason.VoteRejected>().Cause);

        var preVote = follower.Receive(S9, Messages.PreVote(3, At(3, 9)));
        Assert.IsType<VoteRejectionCause.LeaderAlive>(preVote.GetReason<Reason.PreVoteRejected>().Cause);
    }

    /// <summary>Its vote would be needed, but a node without configuration does not vote.</summary>
    [Fact]
    public void Learner_becomes_voter_only_when_it_has_received_a_configuration()
    {
        // Only at the first library level can a log begin without a configuration.
        var founded = FoundedCluster.AddMetadata(ClusterConfiguration.Of(1), Given.Settings);
        var first = founded with { Metadata = founded.Metadata with { LibraryLevel = LibraryLevels.First } };
        var content = PersistentState.Empty with { Log = RaftLog.FromSnapshot(Snapshot.CreateInitial(first)) };
        var cluster = new TestCluster(Given.SettingsWith(new() { MaxAppendBytes = 1 }) with { HoldUpgrades = true }, content);
        cluster.ElectLeader();
        cluster.ProposeCommands(5);
        cluster.StartBlank(S2);
        cluster.IsLost = (_, to, message) =>
            to == S2 && message is AppendEntries { PrevLog.Index.Value: > 1, Entries.IsEmpty: false };

        cluster.Process(S1, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Add(S2)));
        cluster.Run(200);
        Assert.Equal((Index(2), true), (cluster[S2].LastLog.Index, cluster[S2].HasNeverJoined));
        cluster.Restart(S1);
        cluster.IsLost = (_, _, _) => false;

        Assert.Equal(S1, cluster.ElectLeader());
    }

    /// <summary>Entries that the voters have not acknowledged either do not count as lag.</summary>
    [Fact]
    public void Learner_that_keeps_up_with_the_voters_becomes_voter_under_load()
    {
        var leader = ClientScenario.CreateLeader(settings: SmallLag)
            .ChangeMembership(new MembershipChange.Add(S4)).State.Persisted().State.AcknowledgedBy(S2);
        leader = leader.Receive(S4, new AppendEntriesReply(T(4), leader.Round, new AppendResult.NeverJoined())).State;
        var matchIndex = leader.LastLog.Index.Value;
        leader = leader.Propose(1, 1, 1, 1, 1).State;

        var after = leader.Receive(S4, Messages.AppendSucceeded(leader, through: matchIndex)).State;

        Assert.Equal((Index(matchIndex), Index(matchIndex + 5)), (leader.CommitIndex, leader.LastLog.Index));
        Assert.IsType<ClusterConfiguration.Joint>(after.PassReachabilityCheck().Configuration);
    }

    /// <summary>On a slow connection, many heartbeats arrive before the entry with the configuration.</summary>
    [Fact]
    public void Learner_that_is_catching_up_does_not_start_again_with_each_heartbeat()
    {
        var learner = Given.Started(cluster: ClusterConfiguration.Empty).Receive(S2, Messages.Append(3, LogPosition.Zero, [1, 1, 1])).State;

        var after = learner.Receive(S2, Messages.Heartbeat(3, At(1, 3)));

        Assert.Equal(new AppendResult.Success(Index(3)), after.Reply<AppendEntriesReply>().Result);
    }

    [Fact]
    public void Blank_learner_that_refuses_entries_gets_no_more_before_the_next_heartbeat()
    {
        var settings = Given.SettingsWith(new() { MaxAppendBytes = 1 });
        var leader = Given.Leader(cluster: WithLearners(3, S4), settings: settings).Propose(10, 10).State;
        var window = Reply(leader.Round, new AppendResult.NeverJoined()).AppendsTo(S4);
        Reply(window[0].Round, new AppendResult.Overloaded(Index(0)));

        Assert.Empty(Reply(window[1].Round, new AppendResult.NeverJoined()).AppendsTo(S4));

        Transition Reply(Round round, AppendResult result) =>
            leader.Receive(S4, new RaftMessage.AppendEntriesReply(T(4), round, result)).Into(out leader);
    }

    [Fact]
    public void Blank_learner_that_answers_the_probe_itself_gets_the_log_at_once()
    {
        var leader = Given.Leader(cluster: WithLearners(3, S4));
        var refusal = new AppendEntriesReply(T(4), leader.Round, new AppendResult.Overloaded(Index(0)));
        leader = leader.Receive(S4, refusal).State.TickAtDeadline().State;
        var probe = Assert.IsType<FollowerProgress.Probe>(leader.GetProgress(S4));

        var step = leader.Receive(S4, new AppendEntriesReply(T(4), probe.ProbeRound, new AppendResult.NeverJoined()));

        Assert.NotEmpty(step.MessageTo<AppendEntries>(S4).Entries);
    }
}
