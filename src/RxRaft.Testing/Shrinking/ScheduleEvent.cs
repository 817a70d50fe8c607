namespace RxRaft.Testing;

/// <summary>An event at one node in a <see cref="RecordedRun"/>. The events and the algorithm together determine the simulation.</summary>
/// <remarks>
/// An event that is missing in a schedule does not happen: a message without its delivery is lost, the node misses a deadline
/// without its tick, and a write without its completion stays pending.
/// </remarks>
internal closed record ScheduleEvent
{
    private ScheduleEvent(int number, TimeSpan at, NodeId node) => (Number, At, Node) = (number, at, node);

    /// <summary>Number that identifies the event. It stays the same when other events are removed from the schedule.</summary>
    public int Number { get; init; }

    /// <summary>Virtual time of the event, without the time that was skipped.</summary>
    public TimeSpan At { get; init; }

    /// <summary>The <see cref="Input.ClockOffset"/> of the node at that time.</summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>Whether the batch of the node's previous event is still open, so that the writes of both can be merged.</summary>
    public bool JoinsBatch { get; init; }

    /// <summary>The node at which the event happens.</summary>
    public NodeId Node { get; init; }

    /// <summary>The node starts.</summary>
    /// <param name="ListedMembers">The members with which the node is started; empty if it is to be added later.</param>
    /// <param name="Protocol">Protocol settings, including the seed of the timeouts.</param>
    /// <param name="Info">The node in the original run. Its start id and its levels are used again.</param>
    /// <param name="PreparedState">A new content of the node's storage; none to keep the existing one.</param>
    /// <param name="BackupNumber">
    /// The number of an earlier start of the node, if it gets back the storage that it had before that one.
    /// </param>
    public sealed record NodeStart(
        int Number, TimeSpan At, NodeId Node, ClusterConfiguration ListedMembers, ProtocolOptions Protocol, NodeInfo Info,
        Option<PersistentState> PreparedState, int? BackupNumber)
        : ScheduleEvent(Number, At, Node)
    {
        /// <summary>The node's <see cref="ClockState.WallClockStart"/>.</summary>
        public Option<TimeSpan> WallClockStart { get; init; }
    }

    /// <summary>The node crashes, and loses everything except its persistent state.</summary>
    /// <param name="IsWriteCompleted">Whether the pending write becomes durable before the crash.</param>
    public sealed record NodeCrash(int Number, TimeSpan At, NodeId Node, bool IsWriteCompleted)
        : ScheduleEvent(Number, At, Node);

    /// <summary>The node's timer fires. It has an effect only if a deadline has expired.</summary>
    public sealed record TimerTick(int Number, TimeSpan At, NodeId Node) : ScheduleEvent(Number, At, Node);

    /// <summary>The node receives a message.</summary>
    /// <param name="From">The sender.</param>
    /// <param name="Origin">Identifies the message.</param>
    public sealed record MessageDelivery(int Number, TimeSpan At, NodeId Node, NodeId From, MessageOrigin Origin)
        : ScheduleEvent(Number, At, Node);

    /// <summary>The pending write becomes durable.</summary>
    /// <param name="IsNodeNotified">False if the node learns that only by a <see cref="WriteNotification"/>, after other events.</param>
    public sealed record WriteCompletion(int Number, TimeSpan At, NodeId Node, bool IsNodeNotified) : ScheduleEvent(Number, At, Node);

    /// <summary>The node learns that a write has completed, and the effects that waited for it continue.</summary>
    public sealed record WriteNotification(int Number, TimeSpan At, NodeId Node) : ScheduleEvent(Number, At, Node);

    /// <summary>The storage reports its free space, or whether the snapshot of a leader fits.</summary>
    public sealed record SpaceReport(int Number, TimeSpan At, NodeId Node, Input Input) : ScheduleEvent(Number, At, Node);

    /// <summary>The state machine reports that a command has failed, or that it has stopped applying.</summary>
    public sealed record ApplyFailure(int Number, TimeSpan At, NodeId Node, Input Input) : ScheduleEvent(Number, At, Node);

    /// <summary>The runtime reports the status of the state machine, or the failure of an observer.</summary>
    public sealed record RuntimeReport(int Number, TimeSpan At, NodeId Node, Input Input) : ScheduleEvent(Number, At, Node);

    /// <summary>The state machine completes its oldest pending work: it has applied entries or restored a snapshot.</summary>
    public sealed record ApplyCompletion(int Number, TimeSpan At, NodeId Node) : ScheduleEvent(Number, At, Node);

    /// <summary>The state machine has computed a digest of its state.</summary>
    /// <param name="Digest">The recorded digest.</param>
    public sealed record DigestCompletion(int Number, TimeSpan At, NodeId Node, StateDigest Digest) : ScheduleEvent(Number, At, Node);

    /// <summary>The state machine completes the oldest snapshot that it has been requested to take.</summary>
    /// <param name="Size">Size of the snapshot in bytes.</param>
    public sealed record SnapshotCompletion(int Number, TimeSpan At, NodeId Node, long Size) : ScheduleEvent(Number, At, Node);

    /// <summary>The oldest snapshot that the state machine has been requested to take is discarded.</summary>
    /// <param name="Problem">The cause.</param>
    public sealed record SnapshotFailure(int Number, TimeSpan At, NodeId Node, string Problem) : ScheduleEvent(Number, At, Node);

    /// <summary>The node receives a client request: a command, a read, a membership change or a leadership transfer.</summary>
    public sealed record ClientRequest(int Number, TimeSpan At, NodeId Node, Input Input) : ScheduleEvent(Number, At, Node);
}
