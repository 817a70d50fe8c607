namespace RxRaft.Protocol;

/// <summary>Keeps a node in the cluster when its state machine cannot continue.</summary>
/// <remarks>
/// §2.1: consensus does not depend on the state machine. A node that is too old for an entry must not skip it. Nor may it halt, because
/// during an upgrade most nodes are old, and the quorum would be gone.
/// </remarks>
internal static class ApplyFailures
{
    /// <summary>Raises the alarm, which lasts until the state machine reports progress.</summary>
    public static Transition OnApplyStopped(NodeState state, Input.ApplyStopped stopped)
    {
        // The state machine drops the work after the entry, so a snapshot at a later index would never complete.
        var snapshot = state.Compaction.SnapshotInProgress.Filter(position => position.Index <= stopped.LastApplied);
        var applied = Compaction.RecordApplied(state, stopped.LastApplied);
        return (applied with { Compaction = state.Compaction with { SnapshotInProgress = snapshot } })
            .RaiseAlarm(AlarmKind.ApplyStopped, $"{state.Self} has stopped applying, but still votes and replicates: {stopped.Problem}")
            .Then(ResultChecks.OnApplyStopped, stopped);
    }

    /// <summary>Whether the state machine has stopped, or its state may be wrong.</summary>
    public static bool GivesNoAnswers(NodeState state) => state.HasAlarm(AlarmKind.ApplyStopped) || state.StateCheck.WithholdsAnswers;

    /// <summary>Rejects local requests, because only the state machine could complete them.</summary>
    /// <remarks>The reason is not the alarm's message, which quotes the command of another client.</remarks>
    public static Transition Reject(NodeState state, Seq<RequestId> requests)
    {
        var reason = state.HasAlarm(AlarmKind.ApplyStopped) ? $"{state.Self} has stopped applying, and its log says why; use another node"
            : state.StateCheck.HasNoMajority ? $"no majority of the voters has the same state, and the log of {state.Self} says what to do"
            : $"too many voters with the build of {state.Self} have stopped applying, and their logs say why";
        return state.Answer(requests, new RequestOutcome.Rejected(RejectionCause.ApplyStopped, reason));
    }
}
