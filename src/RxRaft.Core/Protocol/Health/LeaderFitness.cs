using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>What keeps a node from serving as the leader, although it sends heartbeats. After None, the worst comes first.</summary>
internal enum Impairment
{
    None, ApplyStopped, FullLog, LowDiskSpace, StalledStateMachine, StalledDisk, FailingWork, SaturatedStateMachine,
}

/// <summary>Moves the leadership from a node that cannot serve to a voter that can.</summary>
/// <remarks>
/// Such a leader still sends heartbeats, so no election would replace it. The decision is made when a follower replies, so the target is
/// known to run, and not to have the leader's impairment. A problem that all nodes share therefore causes no transfer. The exception is
/// leader work, which runs at no follower: it is tried once at each voter. Safety depends on none of this: it only starts an ordinary
/// transfer (§3.10), or delays a campaign.
/// </remarks>
internal static class LeaderFitness
{
    /// <summary>How long a node whose work has failed is not chosen again. Otherwise a shared fault would keep moving the leader.</summary>
    private static readonly TimeSpan FailedWorkMemory = TimeSpan.FromMinutes(10);

    /// <summary>Work that fails at each start has its alarm much earlier than this after an election.</summary>
    private static readonly TimeSpan MinHealthyLeadership = TimeSpan.FromMinutes(1);

    /// <summary>Failing work needs this long for its alarm anyway, so a voter that keeps running gets the work no later.</summary>
    private static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(10);

    /// <summary>Raises or ends an alarm of the runtime, and records when that for leader work begins.</summary>
    public static Transition OnAlarmChanged(NodeState state, AlarmKind kind, Option<string> message)
    {
        var begins = kind == AlarmKind.LeaderWorkStuck && !state.HasAlarm(kind);
        var recorded = begins ? state with { Preference = state.Preference with { WorkAlarmSince = state.Now } } : state;
        return recorded.SetAlarm(kind, message);
    }

    /// <summary>Returns the worst impairment of the node itself.</summary>
    public static Impairment GetImpairment(NodeState state) =>
        state.HasAlarm(AlarmKind.ApplyStopped) ? Impairment.ApplyStopped
        : SpaceShortage.IsLogFull(state) ? Impairment.FullLog
        : state.Space.IsShort ? Impairment.LowDiskSpace
        : state.StateMachine.Stall.IsSome ? Impairment.StalledStateMachine
        : SlowStorage.IsStalled(state) ? Impairment.StalledDisk
        : state.HasAlarm(AlarmKind.LeaderWorkStuck) ? Impairment.FailingWork
        : state.StateMachine.IsSaturated ? Impairment.SaturatedStateMachine
        : Impairment.None;

    /// <summary>Whether the node could complete no command as the leader, or may stop doing so at any moment.</summary>
    public static bool BlocksCommands(NodeState state) =>
        GetImpairment(state) is not (Impairment.None or Impairment.FailingWork or Impairment.SaturatedStateMachine);

    /// <summary>See <see cref="ApplyProgress.HasFailedWork"/>.</summary>
    public static bool HasFailedWork(NodeState state) =>
        state.Now < state.Preference.FailedWorkUntil || state.HasAlarm(AlarmKind.LeaderWorkStuck);

    /// <summary>Starts a transfer to the sender of a reply, if that voter would serve better.</summary>
    public static Transition TransferIfFitter(NodeState state, NodeId follower, AppendEntriesReply reply)
    {
        if (state.Role is not Leader { Requests.Transfer.IsNone: true } leader) return state.ToTransition();
        if (reply.Result is not AppendResult.Success || !MayTakeOver(state, leader, follower)) return state.ToTransition();

        var impairment = GetImpairment(state);
        if (!IsFitter(state, leader, impairment, follower, reply.Applied)) return state.ToTransition();

        var remembering = impairment == Impairment.FailingWork
            ? state with { Preference = state.Preference with { FailedWorkUntil = state.Now + FailedWorkMemory } }
            : state;
        return remembering
            .WithReason(new Reason.LeaderImpaired(state.Self, follower, Describe(state, impairment)))
            .Then(LeadershipTransfer.StartAutomaticTransfer, follower);
    }

    /// <summary>Whether a leader is about to be replaced, as far as the last replies show.</summary>
    public static bool ExpectsSuccessor(NodeState state, Leader leader) =>
        leader.Requests.Transfer.IsSome
        || leader.Followers.Keys.Exists(follower => MayTakeOver(state, leader, follower) && Availability.IsAvailable(state, follower));

    /// <summary>Whether a transfer to this voter would be undone, because it would hand over to this leader.</summary>
    public static bool WouldHandBack(NodeState state, Leader leader, NodeId follower) =>
        (leader.Followers[follower].Applied.Load == StateMachineLoad.Saturated && state.StateMachine.Load != StateMachineLoad.Saturated)
        || leader.Followers[follower].Applied.HasFailedWork || SlowStorage.IsFarSlower(state, leader, follower);

    /// <summary>Whether a follower that loses its leader lets the others campaign first.</summary>
    /// <remarks>It must still campaign after them, because it may have the longest log. If it wins, it hands over.</remarks>
    public static bool YieldsInElections(NodeState state) =>
        BlocksCommands(state) && !Availability.IsAvailable(state, state.Self)
        && state.GetOtherVoters().Exists(voter => !state.Preference.LastLeader.Is(voter) && Availability.IsAvailable(state, voter));

    /// <summary>Whether the work has run here after it had failed at the others. Their failures then belong to an earlier outage.</summary>
    /// <remarks>A node that has recently handed over does not ask that, or slow failures would move the leadership for ever.</remarks>
    private static bool HasNewFailure(NodeState state) => state.Now >= state.Preference.FailedWorkUntil
        && state.Preference.WorkAlarmSince - state.Preference.LeaderSince >= MinHealthyLeadership;

    /// <summary>Such a voter forgets its failures at each start. It would get the work again and again, and no alarm would last.</summary>
    private static bool MayBeInCrashLoop(NodeState state, Leader leader, NodeId voter) =>
        state.Now < state.Preference.FailedWorkUntil && leader.Health.Find(voter).ForAll(one => state.Now - one.HealthySince < MinUptime);

    private static bool MayTakeOver(NodeState state, Leader leader, NodeId follower) =>
        state.Configuration.IsVoter(follower) && !LeadershipTransfer.HasTriedRecently(state, leader, follower)
        && !leader.FollowersShortOfSpace.ContainsKey(follower) && leader.Followers[follower].Applied.Load != StateMachineLoad.Blocked;

    private static bool IsFitter(NodeState state, Leader leader, Impairment impairment, NodeId node, ApplyProgress follower)
    {
        var isAhead = follower.LastApplied > state.LastApplied;

        // A leader that still completes commands does not hand over to a voter that would soon hand back.
        var wouldWork = !follower.HasFailedWork || (impairment == Impairment.FailingWork && HasNewFailure(state));
        var wouldStay = wouldWork && LeaderPreference.GetPriority(state, node) > 0 && !SlowStorage.IsFarSlower(state, leader, node);
        return impairment switch
        {
            Impairment.None => false,
            Impairment.ApplyStopped => isAhead,
            Impairment.FullLog or Impairment.LowDiskSpace => true,

            // Nodes apply different batches, so their applied indexes differ even if the same command hangs on all of them.
            Impairment.StalledStateMachine =>
                follower.LastApplied >= LogIndex.Max(((StalledWork)state.StateMachine.Stall).Index, state.LastApplied),

            // If the quorum needs this disk, another leader would wait for it, too.
            Impairment.StalledDisk => wouldStay && state.CommitIndex > state.DurableIndex && SlowStorage.IsFast(state, leader, node),

            Impairment.FailingWork => wouldStay && Availability.IsAvailable(state, node) && !MayBeInCrashLoop(state, leader, node),

            // Indexes cannot show this: under full load, a follower that is only a little faster gets just as far ahead.
            Impairment.SaturatedStateMachine => wouldStay && isAhead && follower.Load == StateMachineLoad.Low,
            _ => throw Unreachable.Case(impairment),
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
        Impairment.FailingWork => "its leader work fails or hangs",
        Impairment.SaturatedStateMachine => "its state machine is far slower",
        Impairment.None => throw Unreachable.Case(impairment),
        _ => throw Unreachable.Case(impairment),
    };
}
