namespace RxRaft.Protocol;

/// <summary>The snapshots that a node is taking or receiving.</summary>
/// <param name="SnapshotInProgress">The last entry included in the snapshot that the state machine is taking.</param>
/// <param name="SizeAtSnapshot">
/// The size of the log up to the last snapshot, in bytes as counted by <see cref="RaftLog.Size"/>.
/// </param>
/// <param name="Incoming">The snapshot that the leader is sending.</param>
/// <remarks>§5.</remarks>
[Experimental("RXRAFT001")]
public sealed record CompactionState(Option<LogPosition> SnapshotInProgress, long SizeAtSnapshot, Option<IncomingSnapshot> Incoming)
{
    /// <summary>No snapshot is being taken or received.</summary>
    public static readonly CompactionState Idle = new(None, 0, None);

    /// <summary>When the node began to take or to restore its last snapshot.</summary>
    public MonotonicTime StartTime { get; init; }

    /// <summary>When the log became full during the last snapshot, so that entries had to wait; none if it did not.</summary>
    public Option<MonotonicTime> WaitStart { get; init; }

    /// <summary>Until then, only a long log starts another snapshot, because the last one took so much time.</summary>
    public MonotonicTime PauseEnd { get; init; }

    /// <summary>After a failed snapshot: the earliest time of the next one, and the delay that led to this time.</summary>
    public Option<(MonotonicTime At, TimeSpan Delay)> Retry { get; init; }

    /// <summary>The last entry of a snapshot whose file is damaged. The node may have replaced that snapshot since.</summary>
    public Option<LogPosition> Damaged { get; init; }

    /// <summary>The requests of operators that wait for a snapshot, each with the index that the snapshot must include.</summary>
    public Seq<(RequestId Request, LogIndex Index)> Requests { get; init; } = [];
}

/// <summary>A snapshot that a follower is receiving from its leader.</summary>
/// <param name="Snapshot">The snapshot.</param>
/// <param name="ReceivedBytes">
/// The number of bytes received, counted from the beginning without a gap. They are in storage or being written.
/// </param>
[Experimental("RXRAFT001")]
public sealed record IncomingSnapshot(Snapshot Snapshot, long ReceivedBytes);
