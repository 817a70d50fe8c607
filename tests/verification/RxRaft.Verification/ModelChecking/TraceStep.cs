namespace RxRaft.Verification.ModelChecking;

/// <summary>One step of a <see cref="Trace"/>: what happens at one node.</summary>
/// <param name="Node">The node at which it happens.</param>
internal closed record TraceStep(NodeId Node)
{
    /// <summary>
    /// Number of the write, from 0, before which the node crashes; none if it does not crash. This write and all later effects of
    /// the step are lost. The node restarts with the state that it has persisted before.
    /// </summary>
    public Option<int> CrashBeforeWrite { get; init; }

    /// <summary>Messages that are lost after the step, because more than <see cref="Bounds.InFlight"/> were in flight.</summary>
    public Seq<InflightMessage> LostMessages { get; init; } = [];

    /// <summary>The node receives a message.</summary>
    /// <param name="Node">The receiver.</param>
    /// <param name="Message">The message.</param>
    /// <param name="Delay">Which timeouts of the receiver have expired before.</param>
    /// <param name="IsDuplicated">Whether another copy of the message stays in flight.</param>
    public sealed record MessageDelivery(NodeId Node, InflightMessage Message, MessageDelay Delay, bool IsDuplicated) : TraceStep(Node);

    /// <summary>A deadline of the node expires.</summary>
    public sealed record DeadlineExpiry(NodeId Node, DeadlineKind Deadline) : TraceStep(Node);

    /// <summary>The node receives a request of a client.</summary>
    /// <param name="Node">The node that receives the request.</param>
    /// <param name="Input">A proposal, a read, a membership change or a leadership transfer.</param>
    public sealed record ClientRequest(NodeId Node, Input Input) : TraceStep(Node);

    /// <summary>The node's leader refuses a connection.</summary>
    public sealed record ConnectionRefusal(NodeId Node, NodeId Leader) : TraceStep(Node);

    /// <summary>The node crashes between two steps, and restarts with its persistent state.</summary>
    /// <remarks>The duration of the outage does not matter: a node that is down equals a node that takes no steps.</remarks>
    public sealed record Crash(NodeId Node) : TraceStep(Node);

    /// <summary>The node's disk is removed between two steps, and the node restarts with a blank one.</summary>
    public sealed record Wipe(NodeId Node) : TraceStep(Node);

    /// <summary>The node restarts with a disk that it had before.</summary>
    /// <param name="Node">The node.</param>
    /// <param name="Disk">An index of <see cref="NodeDisks.Removed"/>.</param>
    public sealed record DiskReturn(NodeId Node, int Disk) : TraceStep(Node);
}
