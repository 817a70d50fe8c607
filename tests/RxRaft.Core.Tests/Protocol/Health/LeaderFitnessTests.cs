using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>A leader that cannot serve, or only slowly (§3.10). It has applied #1 and committed #6.</summary>
public sealed class LeaderFitnessTests
{
    private static readonly Input Stalled =
        new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, IsSaturated: false, new StalledWork(Index(4), "a command")));

    private static readonly Input Stuck = new Input.AlarmChanged(AlarmKind.LeaderWorkStuck, "hangs");

    private static readonly Input SlowRead =
        new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, IsSaturated: false, new StalledWork(LogIndex.Zero, "a read")));

    private static NodeState Leader => ClientScenario.CreateLeader().Propose(1, 1, 1, 1, 1).State.Persisted().State.AcknowledgedBy(S2);

    private static NodeState StoppedLeader => Leader.RaiseAlarm(AlarmKind.ApplyStopped, "stopped").State;

    private static NodeState StuckLeader => Leader.Process(Stuck).State;

    private static NodeState ShortLeader => Leader.Process(new Input.DiskSpaceChanged(DiskSpace.Low)).State;

    /// <summary>Both followers have stored #2, and the leader has not.</summary>
    private static NodeState OvertakenLeader => ClientScenario.CreateLeader().Propose(1).State.AcknowledgedBy(S2).AcknowledgedBy(S3);

    [Fact]
    public void Stalled_leader_transfers_to_a_voter_that_has_applied_the_command()
    {
        var step = Report(Leader.Process(Stalled).State, applied: 4, StateMachineLoad.Busy);

        Assert.Equal(new(S1, S2, "its state machine is stalled by a command"), step.GetReason<Reason.LeaderImpaired>());
        Assert.Equal(T(4), step.MessageTo<TimeoutNow>(S2).Term);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Leader_stays_during_the_check_of_its_replay_unless_that_hangs(bool isExpected, bool transfers)
    {
        var check = new StalledWork(Index(4), "a comparison") { IsReplayCheck = true, IsExpected = isExpected };
        var checking = Leader.Process(new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, IsSaturated: false, check))).State;

        Assert.Equal(transfers, StartsTransfer(Report(checking, applied: 6)));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Leader_whose_work_is_stuck_transfers_to_a_voter_where_it_is_not(bool isStuckThere, bool transfers)
    {
        var sent = SendHeartbeat(StuckLeader).State;
        var report = new ApplyProgress(Index(1), StateMachineLoad.Low) { HasStuckWork = isStuckThere };

        Assert.Equal(transfers, StartsTransfer(sent.Receive(S2, Messages.AppendSucceeded(sent) with { Applied = report })));
    }

    [Fact]
    public void Leader_whose_work_only_fails_stays() =>
        Assert.False(StartsTransfer(Report(Leader.RaiseAlarm(AlarmKind.LeaderWorkFailing, "fails").State, applied: 1)));

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Node_hands_over_once_for_code_that_only_a_leader_runs(bool isRead)
    {
        var first = Report(Leader.Process(isRead ? SlowRead : Stuck).State, applied: 1);
        var again = (Leader with { Preference = first.State.Preference }).Process(isRead ? SlowRead : Stuck).State;

        Assert.Equal((true, false), (StartsTransfer(first), StartsTransfer(Report(again, applied: 1))));
    }

    [Fact]
    public void Handover_for_a_stalled_command_does_not_prevent_one_for_code_that_only_a_leader_runs()
    {
        var first = Report(Leader.Process(Stalled).State, applied: 4);
        var again = (Leader with { Preference = first.State.Preference }).Process(SlowRead).State;

        Assert.Equal((true, true), (StartsTransfer(first), StartsTransfer(Report(again, applied: 1))));
    }

    [Fact]
    public void Node_that_leads_again_while_the_same_run_is_stuck_hands_over_again()
    {
        var stuck = Leader.Process(Stuck).State;
        var first = Report(stuck, applied: 1);

        Assert.True(StartsTransfer(Report(stuck with { Preference = first.State.Preference }, applied: 1)));
    }

    [Theory]
    [InlineData(1, true), InlineData(0, false)]
    public void Stall_that_recurs_within_ten_minutes_is_tolerated_for_ten_more(int secondsLeft, bool isTolerated)
    {
        var until = Leader.Now + TimeSpan.FromSeconds(secondsLeft);

        var stalled = (Leader with { Preference = Leader.Preference with { ToleratesStallsUntil = until } }).Process(SlowRead).State;

        Assert.Equal(isTolerated ? stalled.Now + TimeSpan.FromMinutes(10) : until, stalled.Preference.ToleratesStallsUntil);
    }

    [Fact]
    public void Voter_that_is_ahead_but_before_the_stalled_command_is_no_target() =>
        Assert.False(StartsTransfer(Report(Leader.Process(Stalled).State, applied: 3)));

    [Fact]
    public void Voter_that_is_blocked_itself_is_no_target() =>
        Assert.False(StartsTransfer(Report(Leader.Process(Stalled).State, applied: 5, StateMachineLoad.Blocked)));

    [Fact]
    public void Voter_that_is_short_of_space_is_no_target() =>
        Assert.False(StartsTransfer(Report(StoppedLeader, applied: 6, shortage: Shortage.Disk)));

    [Fact]
    public void Learner_is_no_target()
    {
        var leader = ClientScenario.CreateLeader(cluster: new ClusterConfiguration.Simple(NodeSet.Of(S1, S2), NodeSet.Of(S3)))
            .Propose(1, 1, 1).State.Persisted().State.AcknowledgedBy(S2).Process(Stalled).State;

        Assert.False(StartsTransfer(Report(leader, applied: 4, from: S3)));
    }

    [Fact]
    public void Healthy_leader_only_records_the_report()
    {
        var step = Report(Leader, applied: 6, from: S3);

        Assert.False(StartsTransfer(step));
        Assert.Equal(Index(6), step.State.GetLeaderRole().Followers[S3].Applied.LastApplied);
    }

    [Theory]
    [InlineData(StateMachineLoad.Low, true)]
    [InlineData(StateMachineLoad.Busy, false)]
    public void Saturated_leader_transfers_only_to_a_voter_with_low_load(StateMachineLoad load, bool transfers)
    {
        var saturated = Leader.Process(new Input.StateMachineMeasured(new(StateMachineLoad.Busy, IsSaturated: true, None))).State;

        Assert.Equal(transfers, StartsTransfer(Report(saturated, applied: 6, load)));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Stopped_leader_transfers_as_soon_as_a_voter_has_applied_more(ulong applied, bool transfers) =>
        Assert.Equal(transfers, StartsTransfer(Report(StoppedLeader, applied)));

    [Fact]
    public void Stopped_node_gets_no_alarm_for_a_stall() =>
        Assert.Equal(AlarmKind.ApplyStopped, Assert.Single(StoppedLeader.Process(Stalled).State.Alarms).Kind);

    [Fact]
    public void Stopped_node_reports_itself_as_blocked()
    {
        var node = Raft.Boot(S1, ClusterConfiguration.Of(1, 2, 3), Given.Settings, PersistentState.Empty, startId: 1).State;

        Assert.Equal(StateMachineLoad.Blocked, StateMachineStalls.CreateReport(node.RaiseAlarm(AlarmKind.ApplyStopped, "").State).Load);
    }

    [Fact]
    public void Failed_target_is_tried_again_after_three_election_timeouts()
    {
        var first = Report(StoppedLeader, applied: 6);

        var step = Report(first.State, applied: 6);
        for (var i = 0; i < 50 && !StartsTransfer(step); i++) step = Report(step.State, applied: 6);

        Assert.InRange((step.State.Now - first.State.Now) / Given.Settings.MaxElectionTimeout, 3, 3.5);
    }

    [Fact]
    public void Voter_with_priority_0_replaces_a_stalled_leader_but_not_a_saturated_one()
    {
        var saturated = new Input.StateMachineMeasured(new(StateMachineLoad.Saturated, IsSaturated: true, None));
        var stored = Leader.Identity.Stored;
        var leader = Leader.WithStored(stored with { Peers = stored.Peers.Select(peer => peer with { LeaderPriority = 0 }) });

        Assert.True(StartsTransfer(Transfer(leader.Process(Stalled).State)));
        Assert.False(StartsTransfer(Transfer(leader.Process(saturated).State)));

        static Transition Transfer(NodeState state) => LeaderFitness.TransferIfFitter(
            state, S2, new(state.CurrentTerm, state.Round, new AppendResult.Success(Index(5))) { Applied = new(Index(5), default) });
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Leader_that_is_stalled_by_a_read_transfers_without_a_new_command(ulong applied, bool transfers)
    {
        var stalled = new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, false, new StalledWork(LogIndex.Zero, "a read")));

        Assert.Equal(transfers, StartsTransfer(Report(Leader.Process(stalled).State, applied)));
    }

    [Theory]
    [InlineData(Shortage.None, true)]
    [InlineData(Shortage.Disk, false)]
    public void Leader_that_is_short_of_space_transfers_to_a_voter_with_space(Shortage shortage, bool transfers) =>
        Assert.Equal(transfers, StartsTransfer(Report(ShortLeader, applied: 1, shortage: shortage)));

    [Fact]
    public void Leader_that_is_short_of_space_does_not_wait_for_its_work()
    {
        var working = ShortLeader.Process(new Input.LeaderWorkChanged(Ms(5_000))).State;

        Assert.Equal([S2], Report(working, applied: 1).ReceiversOf<TimeoutNow>());
    }

    [Fact]
    public void Commands_are_rejected_only_when_no_voter_can_take_over()
    {
        var leader = Leader.AcknowledgedBy(S3).Process(new Input.DiskSpaceChanged(DiskSpace.Low)).State;
        var oneShort = Report(leader, applied: 1, shortage: Shortage.Disk).State;
        var allShort = Report(oneShort, applied: 1, shortage: Shortage.Disk, from: S3).State;

        Assert.Null(SpaceShortage.FindRefusal(oneShort, isEssential: false));
        Assert.NotNull(SpaceShortage.FindRefusal(allShort, isEssential: false));
        Assert.Equal(Shortage.None, SendHeartbeat(oneShort).MessageTo<AppendEntries>(S2).Shortage);
        Assert.Equal(Shortage.Disk, SendHeartbeat(allShort).MessageTo<AppendEntries>(S2).Shortage);
    }

    [Theory]
    [InlineData(Shortage.Disk, true)]
    [InlineData(Shortage.CriticalLog, false)]
    public void Leader_without_a_reserve_transfers_to_a_voter_that_still_has_one(Shortage shortage, bool transfers)
    {
        var exhausted = Leader.Process(new Input.DiskSpaceChanged(DiskSpace.Critical)).State;

        Assert.Equal(transfers, StartsTransfer(Report(exhausted, applied: 1, shortage: shortage)));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Node_hands_over_again_for_saturation_only_if_it_was_saturated_as_a_follower(bool wasSaturated)
    {
        var saturated = new Input.StateMachineMeasured(new(StateMachineLoad.Saturated, IsSaturated: true, None));
        var first = Report(Leader.Process(saturated).State, applied: 6);
        var follower = Given.FollowerOf(S2) with { Preference = first.State.Preference with { SaturatedTerm = T(2) } };
        if (wasSaturated) follower = follower.Process(saturated).State;

        var again = Report((Leader with { Preference = follower.Preference }).Process(saturated).State, applied: 6);

        Assert.Equal((true, wasSaturated), (StartsTransfer(first), StartsTransfer(again)));
    }

    [Theory]
    [InlineData(1_900, false)]
    [InlineData(2_000, true)]
    public void Leader_transfers_when_its_write_has_taken_2_s(int milliseconds, bool transfers) =>
        Assert.Equal(transfers, StartsTransfer(Report(StallDisk(OvertakenLeader, milliseconds), applied: 1)));

    [Fact]
    public void TimeoutNow_does_not_wait_for_the_stalled_write() =>
        Assert.True(new Effect.Send(S2, new TimeoutNow(T(4), R(1))).DependsOnlyOnTerm);

    [Fact]
    public void Leader_whose_disk_the_quorum_needs_stays() =>
        Assert.False(StartsTransfer(Report(StallDisk(ClientScenario.CreateLeader().Propose(1).State, 2_000), applied: 1)));

    [Theory]
    [InlineData(0, false)]          // a single write, which may have been as slow as the leader's
    [InlineData(500, true)]
    [InlineData(501, false)]
    public void Voter_with_slow_writes_is_a_target_only_if_they_are_usually_far_from_a_stall(int writeTime, bool transfers) =>
        Assert.Equal(transfers, StartsTransfer(Report(SendReceipt(StallDisk(OvertakenLeader, 2_000), writeTime), applied: 1)));

    [Theory]
    [InlineData(1_999, true)]
    [InlineData(2_000, false)]
    public void Saturated_leader_does_not_transfer_to_a_voter_whose_writes_stall(int writeTime, bool transfers)
    {
        var saturated = Leader.Process(new Input.StateMachineMeasured(new(StateMachineLoad.Busy, IsSaturated: true, None))).State;

        Assert.Equal(transfers, StartsTransfer(Report(SendReceipt(saturated, writeTime), applied: 6)));
    }

    [Fact]
    public void Impaired_follower_campaigns_only_at_its_second_timeout()
    {
        var first = CreateShortFollower(S1).TickAtDeadline().State;

        Assert.IsType<Role.Follower>(first.Role);
        Assert.IsType<Role.PreCandidate>(first.TickAtDeadline().State.Role);
    }

    [Fact]
    public void Impaired_follower_campaigns_at_once_if_the_other_one_is_no_better() =>
        Assert.IsType<Role.PreCandidate>(CreateShortFollower(S1, S2).TickAtDeadline().State.Role);

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public void Impaired_follower_begins_an_early_election_only_if_its_log_is_the_longer_one(ulong rivalIndex, bool yields)
    {
        var lost = CreateShortFollower(S1).Process(new Input.ConnectionRefused(S3)).State;
        Assert.IsType<Role.Follower>(lost.Role);

        var step = lost.Receive(S2, Messages.PreVote(3, rivalIndex == 0 ? LogPosition.Zero : At(3, rivalIndex)) with { IsEarly = true });

        Assert.Equal((yields, yields), (step.MessageTo<PreVoteReply>(S2).VoteGranted, step.State.Role is Role.Follower));
    }

    /// <summary>A follower of S3 with one entry, which is short of space.</summary>
    private static NodeState CreateShortFollower(params NodeId[] unavailable)
    {
        var append = Messages.Append(3, LogPosition.Zero, [3], round: 2) with
        {
            UnavailableVoters = toSeq(unavailable).Map(node => new UnavailableVoter(node, VoterProblem.ShortOfSpace)).Strict(),
        };
        return Given.FollowerOf(S3).Process(new Input.DiskSpaceChanged(DiskSpace.Low)).State.Receive(S3, append).State;
    }

    private static NodeState StallDisk(NodeState leader, int milliseconds) =>
        leader.Process(new Input.StorageMeasured(new(TimeSpan.Zero, leader.Now + Ms(-milliseconds)))).State;

    private static NodeState SendReceipt(NodeState leader, int writeTime)
    {
        var sent = SendHeartbeat(leader).State;
        return sent.Receive(S2, new AppendEntriesReply(sent.CurrentTerm, sent.Round, new AppendResult.Received(Ms(writeTime)))).State;
    }

    private static Transition SendHeartbeat(NodeState leader) => leader.TickAt(leader.GetLeaderRole().HeartbeatDeadline);

    private static bool StartsTransfer(Transition step) => step.Reasons.Exists(reason => reason is Reason.LeaderImpaired);

    /// <summary>A follower answers the next heartbeat.</summary>
    private static Transition Report(
        NodeState leader, ulong applied, StateMachineLoad load = StateMachineLoad.Low, Shortage shortage = default, NodeId? from = null)
    {
        var sent = SendHeartbeat(leader).State;
        return sent.Receive(
            from ?? S2, Messages.AppendSucceeded(sent) with { Applied = new(Index(applied), load), Shortage = shortage });
    }
}
