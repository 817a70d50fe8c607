using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>A leader whose state machine hangs, has stopped or is slow (§3.10). It has applied #1 and committed #6.</summary>
public sealed class StateMachineStallsTests
{
    private static readonly Input Stalled =
        new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, IsSaturated: false, new StalledWork(Index(4), "a command")));

    private static NodeState Leader => ClientScenario.CreateLeader().Propose(1, 1, 1, 1, 1).State.Persisted().State.AcknowledgedBy(S2);

    private static NodeState StoppedLeader => Leader.RaiseAlarm(AlarmKind.ApplyStopped, "stopped").State;

    [Fact]
    public void Stalled_leader_transfers_to_a_voter_that_has_applied_the_command()
    {
        var step = Report(Leader.Process(Stalled).State, applied: 4, StateMachineLoad.Busy);

        Assert.Equal(new(S1, Index(1), S2, Index(4), "is stalled by a command"), step.GetReason<Reason.StateMachineBehind>());
        Assert.Equal(T(4), step.MessageTo<TimeoutNow>(S2).Term);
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

        static Transition Transfer(NodeState state) => StateMachineStalls.TransferIfAhead(
            state, S2, new(state.CurrentTerm, state.Round, new AppendResult.Success(Index(5))) { Applied = new(Index(5), default) });
    }

    private static bool StartsTransfer(Transition step) => step.Reasons.Exists(reason => reason is Reason.StateMachineBehind);

    /// <summary>A follower answers the next heartbeat.</summary>
    private static Transition Report(
        NodeState leader, ulong applied, StateMachineLoad load = StateMachineLoad.Low, Shortage shortage = default, NodeId? from = null)
    {
        var sent = leader.TickAt(leader.GetLeaderRole().HeartbeatDeadline).State;
        return sent.Receive(
            from ?? S2, Messages.AppendSucceeded(sent) with { Applied = new(Index(applied), load), Shortage = shortage });
    }
}
