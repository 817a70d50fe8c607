namespace RxRaft.Protocol;

/// <summary>Reports a state machine that hangs or has stopped. <see cref="LeaderFitness"/> acts on that.</summary>
internal static class StateMachineStalls
{
    /// <summary>Records a measurement of the runtime, and raises or ends the alarm.</summary>
    public static Transition OnMeasured(NodeState state, ApplyStatus status)
    {
        var updated = LeaderFitness.NoteLoad(state, status) with { StateMachine = status };
        return status.Stall.Case is StalledWork { IsExpected: false } stall && !HasStopped(state)
            ? updated.RaiseAlarm(
                AlarmKind.StateMachineStalled,
                $"The state machine is stalled by {stall.Description}. If that does not end, take a stack dump and restart the node")
            : updated.ClearAlarm(AlarmKind.StateMachineStalled);
    }

    /// <summary>Creates the report for a reply to the leader.</summary>
    public static ApplyProgress CreateReport(NodeState state) =>
        new(state.LastApplied, HasStopped(state) || state.IsShuttingDown ? StateMachineLoad.Blocked : state.StateMachine.Load)
        {
            HasStuckWork = LeaderFitness.HasStuckWork(state),
        };

    private static bool HasStopped(NodeState state) => state.HasAlarm(AlarmKind.ApplyStopped);
}
