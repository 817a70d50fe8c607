namespace RxRaft.Samples.Playground;

/// <summary>A cluster just after an event. All times are times of the timeline, not of a node's clock.</summary>
/// <param name="Event">The event.</param>
/// <param name="Nodes">The nodes with a known state, in the order of their ids.</param>
/// <param name="Messages">The messages in flight.</param>
/// <param name="CutLinks">The directions in which messages are lost.</param>
public sealed record Moment(
    TimelineEvent Event, IReadOnlyList<NodeMoment> Nodes, IReadOnlyList<MessageInFlight> Messages,
    IReadOnlyList<(NodeId From, NodeId To)> CutLinks);

/// <summary>A step of a node, a fault, or the result of a request.</summary>
/// <param name="Index">The index of its moment.</param>
/// <param name="At">The time of the event.</param>
/// <param name="Node">The node, or null for an event of the network.</param>
public sealed record TimelineEvent(int Index, TimeSpan At, NodeId? Node)
{
    /// <summary>The input of a step, or null for any other event.</summary>
    public Input? Input { get; init; }

    /// <summary>The reasons that a step gave. Routine steps have none.</summary>
    public LanguageExt.Seq<Reason> Reasons { get; init; }

    /// <summary>The description of an event that is not a step, such as "Crashed"; otherwise null.</summary>
    public string? Text { get; init; }
}

/// <summary>A node at one moment.</summary>
/// <param name="State">Its state, or the last one before it stopped.</param>
/// <param name="Status">Whether its process runs.</param>
/// <param name="LastStep">The event that produced <paramref name="State"/>, when the node's clock showed <c>State.Now</c>.</param>
/// <param name="StateBefore">The state before that step, or null after a start.</param>
public sealed record NodeMoment(NodeState State, ProcessStatus Status, TimelineEvent LastStep, NodeState? StateBefore);

/// <summary>A message between two nodes.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Message">The message.</param>
/// <param name="SentAt">The time at which it was sent.</param>
/// <param name="ArrivesAt">The time at which it arrives unless it is lost; an estimate in a recording.</param>
public sealed record MessageInFlight(NodeId From, NodeId To, RaftMessage Message, TimeSpan SentAt, TimeSpan ArrivesAt);

/// <summary>The status of a node's process.</summary>
public enum ProcessStatus
{
    /// <summary>It processes inputs.</summary>
    Running,

    /// <summary>It keeps its memory, but does nothing.</summary>
    Paused,

    /// <summary>It has crashed, stopped or halted.</summary>
    Down,
}
