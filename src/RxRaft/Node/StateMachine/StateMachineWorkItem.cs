using System.Collections.Generic;
using System.IO;

namespace RxRaft;

/// <summary>Work for a node's state machine. Work items are processed in order.</summary>
internal closed record StateMachineWorkItem
{
    /// <summary>Applies committed entries, and answers the requests among them that were made at this node.</summary>
    public sealed record Apply(LogEntries Entries, bool HoldsResults = false) : StateMachineWorkItem;

    /// <inheritdoc cref="Effect.ReadResults"/>
    public sealed record ReadResults(NodeId Peer, IReadOnlyList<ResultDigest> Results) : StateMachineWorkItem;

    /// <inheritdoc cref="Effect.ReleaseResults"/>
    public sealed record ReleaseResults(Effect.ReleaseResults Verdict) : StateMachineWorkItem;

    /// <inheritdoc cref="Effect.ExpectResults"/>
    public sealed record ExpectResults(uint Build, IReadOnlyList<ResultDigest> Results) : StateMachineWorkItem;

    /// <inheritdoc cref="Effect.DiscardResults"/>
    public sealed record DiscardResults(LogIndex LastIndex) : StateMachineWorkItem;

    /// <summary>Completes reads with the current state.</summary>
    public sealed record Read(Seq<RequestId> Requests) : StateMachineWorkItem;

    /// <summary>Asks the current state for its timers, because one may be due.</summary>
    public sealed record CheckTimers : StateMachineWorkItem;

    /// <summary>Writes the current state into a snapshot, without delaying the next work items.</summary>
    public sealed record TakeSnapshot(LogPosition Last, ClusterConfiguration Configuration) : StateMachineWorkItem;

    /// <summary>Stops applying entries, because the state is wrong.</summary>
    public sealed record Stop(string Problem) : StateMachineWorkItem;

    /// <summary>Replaces the state with that of a snapshot, and disposes of the stream with its bytes.</summary>
    public sealed record Restore(Snapshot Snapshot, Stream Bytes) : StateMachineWorkItem;
}
