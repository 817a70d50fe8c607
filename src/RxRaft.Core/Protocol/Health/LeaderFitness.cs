using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>What keeps a node from serving as the leader, although it sends heartbeats. After None, the worst comes first.</summary>
internal enum Impairment
{
    None, ApplyStopped, FullLog, LowDiskSpace, StalledStateMachine, StalledDisk, StuckWork, SaturatedStateMachine,
}

/// <summary>Moves the leadership from a node that cannot serve to a voter that can.</summary>
/// <remarks>
/// Such a leader still sends heartbeats, so no election would replace it. The decision is made when a follower replies, so the target is
/// known to run, and not to have the leader's impairment. A problem that all nodes share therefore causes no transfer. No follower can
/// show that for code that only the leader runs, so each node hands over once for that. Safety depends on none of this: it only starts an
/// ordinary transfer (§3.10), or delays a campaign.
/// </remarks>
internal static class LeaderFitness
{
    /// <summary>A stall within this time after the last one counts as its repetition, which would follow the leadership.</summary>
    private static readonly TimeSpan StallMemory = TimeSpan.FromMinutes(10);

    /// <summary>Applies an input that may begin a stall. A node that has handed over keeps the lead while such stalls recur.</summary>
    public static Transition NoteStall(NodeState before, Transition step)
    {
        if (!HasLeaderOnlyStall(step.State) || HasLeaderOnlyStall(before)) return step;

        var isRepeated = before.Now < before.Preference.ToleratesStallsUntil;
        var noted = step.State with { Preference = step.State.Preference with { IsStallRepeated = isRepeated } };
        return step.Then(_ => (isRepeated ? TolerateStalls(noted) : noted).ToTransition());
    }

    /// <summary>Forgets a handover for saturation at a node that gets saturated as a follower. So its load is its own.</summary>
    public static NodeState NoteLoad(NodeState state, ApplyStatus status) =>
        status.IsSaturated && state is { Role: not Leader, StateMachine.Load: not StateMachineLoad.Saturated }
            ? state with { Preference = state.Preference with { ToleratesLoadUntil = MonotonicTime.Zero } }
            : state;

    /// <summary>Returns the worst impairment of the node itself.</summary>
    public static Impairment GetImpairment(NodeState state) =>
        state.HasAlarm(AlarmKind.ApplyStopped) ? Impairment.ApplyStopped
        : SpaceShortage.IsLogFull(state) ? Impairment.FullLog
        : state.Space.IsShort ? Impairment.LowDiskSpace
        : state.StateMachine.Stall.IsSome ? Impairment.StalledStateMachine
        : SlowStorage.IsStalled(state) ? Impairment.StalledDisk
        : HasStuckWork(state) ? Impairment.StuckWork
        : state.StateMachine.IsSaturated ? Impairment.SaturatedStateMachine
        : Impairment.None;

    public static bool HasStuckWork(NodeState state) => state.HasAlarm(AlarmKind.LeaderWorkStuck) || state.HasAlarm(AlarmKind.TimerHangs);

    /// <summary>Whether the node could complete no command as the leader, or may stop doing so at any moment.</summary>
    public static bool BlocksCommands(NodeState state) =>
        GetImpairment(state) is not (Impairment.None or Impairment.StuckWork or Impairment.SaturatedStateMachine);

    /// <summary>Starts a transfer to the sender of a reply, if that voter would serve better.</summary>
    public static Transition TransferIfFitter(NodeState state, NodeId follower, AppendEntriesReply reply)
    {
        if (state.Role is not Leader { Requests.Transfer.IsNone: true } leader) return state.ToTransition();
        if (reply.Result is not AppendResult.Success || !MayTakeOver(state, leader, follower)) return state.ToTransition();

        var impairment = GetImpairment(state);
        if (!IsFitter(state, leader, impairment, follower, reply.Applied)) return state.ToTransition();

        if (impairment == Impairment.SaturatedStateMachine) return TransferUnlessLoadHasReturned(state, follower);

        var isLeaderOnly = IsLeaderOnlyStall(state, impairment);
        var isTolerated = state.Preference.IsStallRepeated && state.Now < state.Preference.ToleratesStallsUntil;
        if (isLeaderOnly && isTolerated) return state.ToTransition();

        return Transfer(isLeaderOnly ? TolerateStalls(state) : state, follower);
    }

    /// <summary>Whether a leader is about to be replaced, as far as the last replies show.</summary>
    public static bool ExpectsSuccessor(NodeState state, Leader leader) =>
        leader.Requests.Transfer.IsSome
        || leader.Followers.Keys.Exists(follower => MayTakeOver(state, leader, follower) && Availability.IsAvailable(state, follower));

    /// <summary>Whether a transfer to this voter would be undone, because it would hand over to this leader.</summary>
    public static bool WouldHandBack(NodeState state, Leader leader, NodeId follower) =>
        (leader.Followers[follower].Applied.Load == StateMachineLoad.Saturated && state.StateMachine.Load != StateMachineLoad.Saturated)
        || leader.Followers[follower].Applied.HasStuckWork || SlowStorage.IsFarSlower(state, leader, follower);

    /// <summary>Whether a follower that loses its leader lets the others campaign first.</summary>
    /// <remarks>It must still campaign after them, because it may have the longest log. If it wins, it hands over.</remarks>
    public static bool YieldsInElections(NodeState state) =>
        BlocksCommands(state) && !Availability.IsAvailable(state, state.Self)
        && state.GetOtherVoters().Exists(voter => !state.Preference.LastLeader.Is(voter) && Availability.IsAvailable(state, voter));

    /// <summary>Any leader may have this load, such as the reads of its clients. So a node hands over once while it recurs.</summary>
    private static Transition TransferUnlessLoadHasReturned(NodeState state, NodeId follower)
    {
        var hasReturned = state.Now < state.Preference.ToleratesLoadUntil && state.Preference.SaturatedTerm < state.CurrentTerm;
        var noted = state.Preference with { ToleratesLoadUntil = state.Now + StallMemory };
        return hasReturned
            ? (state with { Preference = noted }).ToTransition()
            : Transfer(state with { Preference = noted with { SaturatedTerm = state.CurrentTerm } }, follower);
    }

    private static Transition Transfer(NodeState state, NodeId follower) => state
        .WithReason(new Reason.LeaderImpaired(state.Self, follower, Describe(state, GetImpairment(state))))
        .Then(LeadershipTransfer.StartAutomaticTransfer, follower);

    /// <summary>Whether the cause is code that no follower has run: leader work, a read or a timer.</summary>
    private static bool IsLeaderOnlyStall(NodeState state, Impairment impairment) => impairment == Impairment.StuckWork
        || (impairment == Impairment.StalledStateMachine && ((StalledWork)state.StateMachine.Stall).Index == LogIndex.Zero);

    private static bool HasLeaderOnlyStall(NodeState state) => IsLeaderOnlyStall(state, GetImpairment(state));

    private static NodeState TolerateStalls(NodeState state) =>
        state with { Preference = state.Preference with { ToleratesStallsUntil = state.Now + StallMemory } };

    private static bool MayTakeOver(NodeState state, Leader leader, NodeId follower) =>
        state.Configuration.IsVoter(follower) && !LeadershipTransfer.HasTriedRecently(state, leader, follower)
        && SpaceShortage.HasRoomToLead(state, leader, follower) && leader.Followers[follower].Applied.Load != StateMachineLoad.Blocked
        && !StaysToKeepLeases(state, leader);

    /// <summary>A leader that can append nothing still renews leases in its memory. Its successor would need the log for that.</summary>
    private static bool StaysToKeepLeases(NodeState state, Leader leader) =>
        GetImpairment(state) is Impairment.FullLog or Impairment.LowDiskSpace && state.StateMachine.Stall.IsNone
        && !SpaceShortage.HasQuorumWithReserve(state, leader);

    private static bool IsFitter(NodeState state, Leader leader, Impairment impairment, NodeId node, ApplyProgress follower)
    {
        var isAhead = follower.LastApplied > state.LastApplied;

        // A leader that still completes commands does not hand over to a voter that would soon hand back.
        var wouldStay =
            !follower.HasStuckWork && LeaderPreference.GetRank(state, leader, node) > 0 && !SlowStorage.IsFarSlower(state, leader, node);
        return impairment switch
        {
            Impairment.None => false,
            Impairment.ApplyStopped => isAhead || state.StateCheck.IsOutvoted,

            // Such a leader can still complete a change of the members, whose outcome a transfer would leave unknown.
            Impairment.FullLog or Impairment.LowDiskSpace =>
                state.Configuration is not ClusterConfiguration.Joint && state.Log.ConfigurationIndex <= state.CommitIndex,

            Impairment.StalledStateMachine when state.StateMachine.Stall.Case is StalledWork { IsReplayCheck: true, IsExpected: true } =>
                false,

            // Nodes apply different batches, so their applied indexes differ even if the same command hangs on all of them.
            Impairment.StalledStateMachine =>
                follower.LastApplied >= LogIndex.Max(((StalledWork)state.StateMachine.Stall).Index, state.LastApplied),

            // If the quorum needs this disk, another leader would wait for it, too.
            Impairment.StalledDisk => wouldStay && state.CommitIndex > state.DurableIndex && SlowStorage.IsFast(state, leader, node),

            Impairment.StuckWork => wouldStay && Availability.IsAvailable(state, node),

            // Indexes cannot show this: under full load, a follower that is only a little faster gets just as far ahead.
            Impairment.SaturatedStateMachine => wouldStay && isAhead && follower.Load == StateMachineLoad.Low,
        };
    }

    private static string Describe(NodeState state, Impairment impairment) => impairment switch
    {
        Impairment.ApplyStopped => "its state machine has stopped applying",
        Impairment.FullLog => "its log is full: its snapshots fail or take too long",
        Impairment.LowDiskSpace => "it is short of disk space",
        Impairment.StalledStateMachine => $"its state machine is stalled by {((StalledWork)state.StateMachine.Stall).Description}",
        Impairment.StalledDisk =>
            $"a write to its disk has not ended for {TextFormat.Milliseconds(state.Now - state.Storage.SlowWriteStart)}",
        Impairment.StuckWork when state.HasAlarm(AlarmKind.TimerHangs) => "the command of a timer does not return",
        Impairment.StuckWork => "its leader work ignores its cancellation",
        Impairment.SaturatedStateMachine => "its state machine is far slower",
        Impairment.None => throw Unreachable.Case(impairment),
    };
}
