namespace RxRaft.Protocol;

/// <summary>Keeps the digest with which a node checks the replay of its log after a restart.</summary>
/// <remarks>
/// §2.1. <see cref="StateChecks"/> cannot find a changed rule once all members run it. The digest is not in the log: storing it needs no
/// leader, so it works while the last node stops, and a wrong digest cannot stop any other node.
/// </remarks>
internal static class ReplayDigests
{
    /// <summary>Stores a digest, unless a snapshot has ended the need to replay its entry, or the state is known to be wrong.</summary>
    public static Transition OnComputed(NodeState state, StateDigest digest) =>
        digest.LastApplied.Index > state.Snapshot.LastIncluded.Index && !state.StateCheck.IsOutvoted
            ? state.WithStored(state.Identity.Stored with { ReplayDigest = digest }).ToTransition()
            : state.ToTransition();

    /// <summary>Whether the state machine has not got the entry of the digest yet. A snapshot could keep a wrong state for ever.</summary>
    public static bool IsCheckPending(NodeState state) =>
        state.Identity.Stored.ReplayDigest is { LastApplied: var last } && state.CommitIndex < last.Index && state.Log.Contains(last);
}
