using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Single steps of S1, from a blank disk. The tests in Simulation/Deployments show the same rules in whole clusters.</summary>
public class IdentityTests
{
    private const int Next = ClusterMetadata.MaxLibraryLevel + 1;

    private static readonly Timeouts Long = new(Ms(1_000), Ms(2_000), Ms(100), 0.05);

    [Fact]
    public void Start_is_durable_before_the_node_announces_it()
    {
        var restart = Boot(S1, Given.StorageOf(Member()), startId: 7);

        Assert.Equal(2UL, Assert.IsType<Effect.Persist>(restart.Effects[0]).Metadata!.Info.StartCount);
        Assert.Equal([S2, S3], restart.ReceiversOf<Discover>());
    }

    [Fact]
    public void Storage_counts_as_an_old_copy_from_the_proof_until_it_is_trusted()
    {
        var member = Member();
        var proof  = new SenderRejected(T(0), SenderRejectionCause.EarlierStart, member.Identity.Info with { StartCount = 9 });

        var restarted = Boot(S1, Given.StorageOf(member.Receive(S2, proof).State), startId: 7).State;
        var trusted   = restarted.Process(new Input.TrustStorage(Samples.Request(1))).State;

        Assert.False(RestoredStorage.IsOldCopy(Given.StorageOf(member), S1));
        Assert.True(RestoredStorage.IsOldCopy(Given.StorageOf(restarted), S1));
        Assert.False(RestoredStorage.IsOldCopy(Given.StorageOf(trusted), S1));
    }

    [Fact]
    public void Foreign_peer_raises_an_alarm_that_lasts_five_seconds()
    {
        var alarmed = Member().Process(new Input.ForeignPeerFound(S2)).State;

        Assert.Equal(AlarmKind.IdentityRejected, Assert.Single(alarmed.TickAfter(4_999).State.Alarms).Kind);
        Assert.Empty(alarmed.TickAfter(5_000).State.Alarms);
    }

    [Fact]
    public void Blank_node_bootstraps_only_when_all_listed_members_have_answered()
    {
        var waiting = Boot(S1).State.Receive(S2, BlankReplyOf(S2)).State;

        Assert.True(waiting.IsBlank);
        Assert.Equal(ClusterOf(3), waiting.Receive(S3, BlankReplyOf(S3)).State.Configuration);
    }

    [Fact]
    public void Blank_node_does_not_bootstrap_if_a_listed_member_has_data() => Assert.True(
        Boot(S1).State.Receive(S2, BlankReplyOf(S2)).State.Receive(S3, BlankReplyOf(S3) with { IsBlank = false }).State.IsBlank);

    [Fact]
    public void Reply_to_an_earlier_start_does_not_count_for_a_bootstrap() => Assert.True(
        Boot(S1).State.Receive(S2, BlankReplyOf(S2)).State.Receive(S3, BlankReplyOf(S3) with { StartId = 9 }).State.IsBlank);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Blank_node_takes_no_first_configuration_from_a_disk_that_it_saw_replaced(bool isFounderWiped)
    {
        var answered = Boot(S2).State.Receive(S1, Boot(S1).SentTo<Discover>(S2)).State;
        if (isFounderWiped) answered = answered.Receive(S1, Boot(S1, startId: 99).SentTo<Discover>(S2)).State;

        var reply = Member().Receive(S2, Boot(S2).SentTo<Discover>(S1)).SentTo<DiscoverReply>(S2);

        Assert.Equal(isFounderWiped, answered.Receive(S1, reply).State.HasNeverJoined);
    }

    [Fact]
    public void Blank_node_takes_the_first_configuration_from_another_member_after_the_founder_lost_its_disk()
    {
        var doubting = SawFounderReplaced();
        var member = Boot(S3).State.Receive(S1, Member().Receive(S3, Boot(S3).SentTo<Discover>(S1)).SentTo<DiscoverReply>(S3)).State;

        var reply = member.Receive(S2, Boot(S2).SentTo<Discover>(S3)).SentTo<DiscoverReply>(S2);

        Assert.True(doubting.Receive(S3, reply).State.IsVoter);
    }

    [Fact]
    public void Blank_node_names_the_remedy_if_only_a_replaced_disk_has_the_first_configuration()
    {
        var reply = Member().Receive(S2, Boot(S2).SentTo<Discover>(S1)).SentTo<DiscoverReply>(S2);

        var state = SawFounderReplaced().Receive(S1, reply).State;

        Assert.Contains("delete the data of S1", Bootstrap.DescribeProblem(state, state.Identity.Discovery));
    }

    [Fact]
    public void Node_below_the_library_level_of_the_cluster_is_rejected()
    {
        var upgraded = Raft.Boot(S1, ClusterConfiguration.Empty, Given.Settings, CreateStorageAtLevel(Next), 7, maxLibraryLevel: Next);

        var step = upgraded.State.Receive(S2, Messages.Heartbeat(5) with { Sender = InfoOf(S2) });

        Assert.Equal((T(0), SenderRejectionCause.OldVersion), (step.State.CurrentTerm, step.Reply<SenderRejected>().Cause));
    }

    [Theory]
    [InlineData(nameof(AppendEntries))]
    [InlineData(nameof(InstallSnapshot))]
    [InlineData(nameof(SenderRejected))]
    public void Node_that_lacks_the_library_level_of_its_cluster_stores_nothing_and_names_both_releases(string kind)
    {
        var member = Member();
        var raised = CreateStorageAtLevel(Next).Log.Configuration;
        RaftMessage message = kind switch
        {
            nameof(AppendEntries) => Messages.Heartbeat(5) with { Entries = Seq1(new LogEntry(At(5, 1), new Payload.Configure(raised))) },
            nameof(InstallSnapshot) => new InstallSnapshot(T(5), new(1), new(At(5, 1), raised, 0), Offset: 0, Data: default),
            _ => new SenderRejected(T(5), SenderRejectionCause.OldVersion, member.Identity.Info),
        };

        var step = member.Receive(S2, message with { Sender = InfoOf(S2) with { LibraryLevel = Next, NewerRelease = "9.1.0" } });

        Assert.Empty(step.Effects);
        Assert.Equal(
            "S1 is too old for the cluster of S2: S2 has library level 3 (RxRaft 9.1.0), but S1 has library level 2 (RxRaft 0.2.0). "
            + "Upgrade RxRaft at S1, and keep its data directory",
            Assert.Single(step.State.Alarms).Message);
    }

    [Theory]
    [InlineData(false, ClusterMetadata.MaxLibraryLevel)]
    [InlineData(true, 1)]
    public void New_cluster_begins_at_the_highest_library_level_unless_a_node_holds_upgrades(bool isHeld, int expected)
    {
        var nodes = NodeMap.Of((S1, InfoOf(S1)), (S2, InfoOf(S2) with { HoldUpgrades = isHeld }));

        var first = Bootstrap.CreateFirstConfiguration(ClusterConfiguration.Of(1, 2), nodes, random: 1);

        Assert.Equal(expected, first.Metadata.LibraryLevel);
    }

    [Fact]
    public void Node_does_not_start_with_a_log_of_a_higher_library_level() => Assert.EndsWith(
        "needs a newer version of RxRaft",
        Assert.Throws<InvariantViolationException>(() => Boot(S1, CreateStorageAtLevel(ClusterMetadata.MaxLibraryLevel + 1))).Rule,
        StringComparison.Ordinal);

    [Fact]
    public void Message_without_a_sender_is_reported_and_not_handled()
    {
        var step = Member().Process(new Input.Receive(S2, Messages.Heartbeat(5)));

        Assert.Equal((T(0), SenderRejectionCause.Anonymous), (step.State.CurrentTerm, step.GetReason<Reason.NodeRejected>().Cause));
        Assert.Empty(step.Effects);
    }

    [Theory]
    [InlineData(Next - 1, Next - 1)]
    [InlineData(Next, Next)]
    [InlineData(Next + 1, Next)]
    public void Leader_raises_the_library_level_to_the_lowest_of_all_members(int levelOfS3, int expected)
    {
        var leader = Leader();
        leader = leader.WithInfo(leader.Identity.Info with { LibraryLevel = Next }).Applied().State;

        leader = AnswerHeartbeats(leader, InfoOf(S2) with { LibraryLevel = Next + 1 }, InfoOf(S3) with { LibraryLevel = levelOfS3 });

        Assert.Equal(expected, leader.Configuration.Metadata.LibraryLevel);
    }

    [Fact]
    public void Follower_counts_time_from_the_arrival_of_its_last_command()
    {
        var entry = new LogEntry(At(1, 1), TextStateMachine.CreateCommand(SessionId.None, 1, "a"));

        var follower = Member().Receive(S2, Messages.Heartbeat(1) with { Entries = Seq1(entry), Sender = InfoOf(S2) }, 50).State;

        Assert.Equal(follower.Now, follower.LastCommandTime);
    }

    [Fact]
    public void Follower_counts_time_from_the_arrival_of_a_snapshot()
    {
        var snapshot = new InstallSnapshot(T(1), R(1), new(At(1, 7), Member().Configuration, Size: 1), 0, new byte[1]);

        var follower = Member().Receive(S2, snapshot with { Sender = InfoOf(S2) }, 50).State;

        Assert.Equal(follower.Now, follower.LastCommandTime);
    }

    [Fact]
    public void Follower_that_shuts_down_tells_the_leader_not_to_choose_it()
    {
        var step = (Member() with { IsShuttingDown = true }).Receive(S2, Messages.Heartbeat(1) with { Sender = InfoOf(S2) });

        Assert.Equal(StateMachineLoad.Blocked, step.Reply<AppendEntriesReply>().Applied.Load);
    }

    [Fact]
    public void Leader_adds_the_time_since_its_previous_command()
    {
        var first = Leader().Propose(1).State;

        var later = (first with { Now = first.Now + Ms(7) }).Propose(2).State;

        Assert.Equal(later.Now - first.Now, ((Payload.Command)later.Log[first.Log.LastIndex.Next].Payload).TimeSincePrevious);
    }

    [Fact]
    public void Leader_of_another_cluster_does_not_change_the_term()
    {
        var step = Member().Receive(S2, Messages.Heartbeat(5) with { Sender = InfoOf(S2) with { Cluster = new(99) } });

        Assert.Equal((T(0), SenderRejectionCause.OtherCluster), (step.State.CurrentTerm, step.Reply<SenderRejected>().Cause));
    }

    [Fact]
    public void Second_node_with_the_id_of_a_voter_does_not_count_but_the_first_still_does()
    {
        var leader = Leader().Propose(1).State.Persisted().State;
        var reply = Messages.AppendSucceeded(leader);

        var afterSecond = leader.Receive(S2, reply with { Sender = InfoOf(S2) with { Disk = new(99) } }).State;
        var afterFirst = afterSecond.Receive(S2, reply with { Sender = InfoOf(S2) }).State;

        Assert.Equal((Index(1), Index(2)), (afterSecond.CommitIndex, afterFirst.CommitIndex));
    }

    [Fact]
    public void Node_with_the_id_of_a_voter_but_another_disk_is_no_voter()
    {
        var first = new InstallSnapshot(T(1), R(1), new(At(1, 7), Member().Configuration, Size: 1), 0, new byte[1]);

        var wiped = Boot(S1, startId: 99).State.Receive(S2, first with { Sender = InfoOf(S2) }).State;

        Assert.Equal((true, false), (wiped.Configuration.IsVoter(S1), wiped.IsVoter));
    }

    [Fact]
    public void Disk_with_fewer_starts_than_it_has_had_is_rejected()
    {
        var member = Member().Receive(S2, Messages.PreVote(0) with { Sender = InfoOf(S2) with { StartCount = 3 } }).State;

        var step = member.Receive(S2, Messages.PreVote(0) with { Sender = InfoOf(S2) with { StartCount = 2 } });

        Assert.Equal(SenderRejectionCause.EarlierStart, step.Reply<SenderRejected>().Cause);
    }

    [Fact]
    public void Copy_of_a_disk_with_the_same_start_count_is_rejected() => Assert.Equal(
        SenderRejectionCause.EarlierStart,
        Member().Receive(S2, Messages.PreVote(0) with { Sender = InfoOf(S2) with { StartId = 99 } }).Reply<SenderRejected>().Cause);

    [Fact]
    public void Rejection_of_a_delayed_message_from_before_a_restart_changes_nothing()
    {
        var restarted = Boot(S1, Given.StorageOf(Member()), startId: 7).State;

        restarted.Receive(S2, new SenderRejected(T(0), SenderRejectionCause.EarlierStart, restarted.Identity.Info))
            .ChangesNothing(restarted);
    }

    [Fact]
    public void Leader_adds_a_blank_node_that_asks_as_a_learner() =>
        Assert.Equal(new ClusterConfiguration.Simple(NodeSet.Of(S1, S2, S3), NodeSet.Of(S4)), AskToJoin(Leader()).State.Configuration);

    [Fact]
    public void Leader_remembers_a_removed_node_and_does_not_add_it()
    {
        var withLearner = Commit(AskToJoin(Leader()).State);
        var leader = Commit(withLearner.ChangeMembership(new MembershipChange.Remove(S4)).State);

        Assert.Equal(SenderRejectionCause.Removed, AskToJoin(leader).MessageTo<SenderRejected>(S4).Cause);
    }

    [Fact]
    public void Follower_stores_the_timeout_of_its_leader_before_it_answers() =>
        Assert.Equal(Ms(1_000), Assert.IsType<Effect.Persist>(FollowSlowLeader().Effects[0]).Metadata!.PromisedTimeout);

    [Fact]
    public void Restarted_node_neither_votes_nor_campaigns_before_its_promise_ends()
    {
        var restarted = Boot(S1, Given.StorageOf(FollowSlowLeader().State), startId: 7).State;
        var request = Messages.PreVote(1) with { Sender = InfoOf(S3) };

        Assert.False(restarted.Receive(S3, request, afterMs: 999).Reply<PreVoteReply>().VoteGranted);
        Assert.True(restarted.Receive(S3, request, afterMs: 1_000).Reply<PreVoteReply>().VoteGranted);
        Assert.True(restarted.ElectionDeadline.SinceStart >= Ms(1_000));
    }

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(1, 0, false)]
    [InlineData(0, 1, false)]
    public void Lost_entries_cost_the_vote_only_if_this_start_of_this_disk_lost_them(ulong diskOffset, ulong startsAgo, bool isProof)
    {
        var member = Boot(S1, Given.StorageOf(Member()), startId: 7).State;
        var own = member.Identity.Info;
        var subject = own with { Disk = new(own.Disk.Value + diskOffset), StartCount = own.StartCount - startsAgo };

        var after = member.Receive(S2, new SenderRejected(T(0), SenderRejectionCause.LostEntries, subject)).State;

        Assert.Equal(!isProof, after.IsVoter);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_that_follows_a_leader_takes_only_the_first_configuration_of_that_cluster(bool isSameCluster)
    {
        var leader = isSameCluster ? InfoOf(S3) : InfoOf(S3) with { Cluster = new(99) };
        var follower = Boot(S2).State.Receive(S3, Messages.Heartbeat(1) with { Sender = leader }).State;

        var after = Bootstrap.OnNodeDiscovered(follower, InfoOf(S1), Member().Configuration).State;

        Assert.Equal(isSameCluster, after.IsVoter);
    }

    private static NodeState SawFounderReplaced() => Boot(S2).State
        .Receive(S1, Boot(S1).SentTo<Discover>(S2)).State
        .Receive(S1, Boot(S1, startId: 99).SentTo<Discover>(S2)).State;

    private static Transition Boot(NodeId node, PersistentState? storage = null, ulong? startId = null) =>
        Raft.Boot(node, ClusterConfiguration.Of(1, 2, 3), Given.Settings, storage ?? PersistentState.Empty, startId ?? node.Value);

    private static DiscoverReply BlankReplyOf(NodeId node) =>
        Boot(node).State.Receive(S1, Boot(S1).SentTo<Discover>(node)).SentTo<DiscoverReply>(S1);

    private static NodeState Member() => Boot(S1).State.Receive(S2, BlankReplyOf(S2)).State.Receive(S3, BlankReplyOf(S3)).State;

    private static NodeInfo InfoOf(NodeId node) => Boot(node).State.Identity.Info with { Cluster = Member().Identity.Info.Cluster };

    private static PersistentState CreateStorageAtLevel(int level)
    {
        var first = Member().Configuration;
        var raised = Snapshot.CreateInitial(first with { Metadata = first.Metadata with { LibraryLevel = level } });
        return Given.StorageOf(Member()) with { Log = RaftLog.FromSnapshot(raised) };
    }

    private static Transition FollowSlowLeader() =>
        Member().Receive(S2, Messages.Heartbeat(1) with { Sender = InfoOf(S2) with { Timeouts = Long } });

    private static NodeState Leader()
    {
        var preCandidate = Member().TickAt(Member().ElectionDeadline).State;
        var candidate = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate) with { Sender = InfoOf(S2) }).State;
        return Commit(candidate.Persisted().State.Receive(S2, Messages.VoteGranted(1) with { Sender = InfoOf(S2) }).State);
    }

    /// <summary>Both followers answer two heartbeats, and have applied the whole log.</summary>
    private static NodeState AnswerHeartbeats(NodeState leader, NodeInfo s2, NodeInfo s3) =>
        leader.WithMember(S2, _ => s2).WithMember(S3, _ => s3).RunHeartbeats(2);

    private static NodeState Commit(NodeState leader) =>
        leader.Persisted().State.Receive(S2, Messages.AppendSucceeded(leader) with { Sender = InfoOf(S2) }).State;

    private static Transition AskToJoin(NodeState leader) => leader.Receive(
        S4, Raft.Boot(S4, ClusterConfiguration.Of(1, 2, 3, 4), Given.Settings, PersistentState.Empty, startId: 4).SentTo<Discover>(S1));
}
