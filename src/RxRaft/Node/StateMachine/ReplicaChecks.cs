namespace RxRaft;

/// <summary>What the state machines of a node share to keep a release from contradicting an earlier answer.</summary>
internal sealed class ReplicaChecks
{
    /// <param name="getState">Returns the state of the node. The first call is before its first step.</param>
    /// <param name="report">Passes an input to the node.</param>
    public ReplicaChecks(
        Func<NodeState> getState, IStorage storage, PendingRequests requests, StateMachineProgress progress, TimeEnvironment time,
        Action<Input> report)
    {
        var start = getState();
        (Build, ChecksReplay) = (start.Identity.Info.Build, start.Options.CheckReplay);

        var results = new StoredResults(storage, () => getState().Configuration.Metadata.Identity);
        if (!ChecksReplay) results.Clear();
        var usedResults = ChecksReplay ? results : null;
        Answers = new(requests, usedResults, getState, time, report);
        Replay = new(start.Identity.Stored.ReplayDigest, usedResults, getState, progress, report);
    }

    /// <inheritdoc cref="NodeInfo.Build"/>
    public uint Build { get; }

    /// <inheritdoc cref="ProtocolOptions.CheckReplay"/>
    public bool ChecksReplay { get; }

    public AnswerGate Answers { get; }

    public ReplayCheck Replay { get; }
}
