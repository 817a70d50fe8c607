using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Transfers leadership away from a state machine that hangs, has stopped, or is far slower than that of another voter.</summary>
/// <remarks>
/// Such a leader still sends heartbeats, so no election would replace it, but its limits soon reject all commands. It decides when a
/// follower replies, so the target is known to run. Safety depends on none of this: it only starts an ordinary transfer (§3.10).
/// </remarks>
internal static class StateMachineStalls
{
    /// <summary>Records a measurement of the runtime, and raises or ends the alarm.</summary>
    public static Transition OnMeasured(NodeState state, StateMachineStatus status)
    {
        var updated = state with { StateMachine = status };
        return status.Stall.Case is StalledWork { IsExpected: false } stall && !HasStopped(state)
            ? updated.RaiseAlarm(
                AlarmKind.StateMachineStalled,
                $"The state machine is stalled by {stall.Description}. If that does not end, take a stack dump and restart the node")
            : updated.ClearAlarm(AlarmKind.StateMachineStalled);
    }

    /// <summary>Creates the report for a reply to the leader.</summary>
    public static ApplyProgress CreateReport(NodeState state) =>
        new(state.LastApplied, HasStopped(state) || state.IsShuttingDown ? StateMachineLoad.Blocked : state.StateMachine.Load);

    /// <summary>Whether the node's own state machine may be a cause for a transfer.</summary>
    public static bool HasProblem(NodeState state) => state.StateMachine.IsSaturated || IsBlocked(state);

    /// <summary>Whether the node applies no new commands at the moment.</summary>
    public static bool IsBlocked(NodeState state) => state.StateMachine.Stall.IsSome || HasStopped(state) || SpaceShortage.IsLogFull(state);

    /// <summary>Starts a transfer to the sender of a reply, if its state machine does not have the leader's problem.</summary>
    public static Transition TransferIfAhead(NodeState state, NodeId follower, AppendEntriesReply reply)
    {
        if (state.Role is not Leader { Requests.Transfer.IsNone: true } leader) return state.ToTransition();

        var canLead = state.Configuration.IsVoter(follower) && reply is { Result: AppendResult.Success, Shortage: Shortage.None };
        var isBetter = reply.Applied.Load != StateMachineLoad.Blocked
            && (reply.Applied.LastApplied > state.LastApplied || SpaceShortage.IsLogFull(state));
        if (!canLead || !isBetter || LeadershipTransfer.HasTriedRecently(state, leader, follower)) return state.ToTransition();
        if (FindProblem(state, follower, reply.Applied) is not { } problem) return state.ToTransition();

        return state
            .WithReason(new Reason.StateMachineBehind(state.Self, state.LastApplied, follower, reply.Applied.LastApplied, problem))
            .Then(LeadershipTransfer.StartAutomaticTransfer, follower);
    }

    private static string? FindProblem(NodeState state, NodeId node, ApplyProgress follower)
    {
        if (HasStopped(state)) return "has stopped applying";
        if (SpaceShortage.IsLogFull(state)) return "has a full log, because its snapshots fail or take too long";

        // Nodes apply different batches, so their applied indexes differ even if the same command hangs on all of them.
        if (state.StateMachine.Stall.Case is StalledWork stall)
            return follower.LastApplied >= stall.Index ? $"is stalled by {stall.Description}" : null;

        // It would hand the leadership back at once.
        if (LeaderPreference.GetPriority(state, node) == 0) return null;

        // Indexes cannot show this: under full load, a follower that is only a little faster gets just as far ahead.
        return state.StateMachine.IsSaturated && follower.Load == StateMachineLoad.Low ? "is far slower" : null;
    }

    private static bool HasStopped(NodeState state) => state.HasAlarm(AlarmKind.ApplyStopped);
}
