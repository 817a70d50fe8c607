namespace RxRaft.Protocol;

/// <summary>Takes snapshots at the request of an operator.</summary>
/// <remarks>§5.1. The answer follows the write that names the snapshot, so the snapshot is durable by then.</remarks>
internal static class SnapshotRequests
{
    /// <summary>Records a request with the commit index: the state machine may have applied more than it has reported.</summary>
    public static Transition OnTakeSnapshot(NodeState state, RequestId request) =>
        state.CommitIndex == LogIndex.Zero || state.Log.ConfigurationAt(state.CommitIndex).IsEmpty
            ? state.Reject(request, RejectionCause.NoState, $"{state.Self} has no state to save yet: wait until it has caught up")
            : WithRequests(state, state.Compaction.Requests.Add((request, state.CommitIndex))).ToTransition();

    /// <summary>Answers the requests that a step has decided, and starts a snapshot for the others.</summary>
    public static Transition AfterStep(NodeState state, Input input)
    {
        if (state.Compaction.Requests.IsEmpty) return state.ToTransition();

        var (requests, included) = (state.Compaction.Requests, state.Snapshot.LastIncluded.Index);
        var done = requests.Filter(pending => pending.Index <= included).Map(pending => pending.Request).Strict();
        return WithRequests(state, requests.Filter(pending => pending.Index > included).Strict())
            .Answer(done, new RequestOutcome.Done())
            .Then(StartOrReject, input);
    }

    private static Transition StartOrReject(NodeState state, Input input)
    {
        var requests = state.Compaction.Requests.Map(pending => pending.Request).Strict();
        if (requests.IsEmpty) return state.ToTransition();
        if (FindObstacle(state, input) is { } rejection) return WithRequests(state, []).Answer(requests, rejection);

        return state.Compaction.SnapshotInProgress.IsSome ? state.ToTransition() : Compaction.StartSnapshot(state);
    }

    private static RequestOutcome.Rejected? FindObstacle(NodeState state, Input input)
    {
        if (input is Input.SnapshotFailed(var problem))
            return new(RejectionCause.SnapshotFailed, $"the snapshot of {state.Self} has failed: {problem}");
        if (state.HasAlarm(AlarmKind.ApplyStopped) || state.HasAlarm(AlarmKind.StateMachineStalled))
            return new(RejectionCause.ApplyStopped,
                $"the state machine of {state.Self} has stopped or is stalled, and the node's log says why");
        if (state.Compaction.SnapshotInProgress.IsNone && CatchUp.KeepsSnapshot(state))
            return new(RejectionCause.SnapshotInUse,
                $"{state.Self} is sending its snapshot to a follower, and a new one would restart the transfer: try again later");

        return null;
    }

    private static NodeState WithRequests(NodeState state, Seq<(RequestId Request, LogIndex Index)> requests) =>
        state with { Compaction = state.Compaction with { Requests = requests } };
}
