namespace RxRaft.Components;

/// <summary>A message in flight in a <see cref="ClusterDiagram"/>.</summary>
/// <param name="Link">The sender and the receiver.</param>
/// <param name="Kind">Selects the shape and the colour.</param>
/// <param name="Progress">The time since it was sent, and its latency.</param>
[Experimental("RXRAFT003")]
public sealed record MessageView(LinkView Link, MessageKind Kind, TimeProgress Progress)
{
    /// <summary>Whether it is a reply. Replies are hollow.</summary>
    public bool IsReply { get; init; }

    /// <summary>The tooltip, or null.</summary>
    public string? Description { get; init; }
}

/// <summary>One direction between two nodes.</summary>
/// <param name="From">The <see cref="NodeView.Name"/> of the sender.</param>
/// <param name="To">The <see cref="NodeView.Name"/> of the receiver.</param>
[Experimental("RXRAFT003")]
public sealed record LinkView(string From, string To);

/// <summary>The groups of messages that look different.</summary>
[Experimental("RXRAFT003")]
public enum MessageKind
{
    /// <summary>AppendEntries without entries, and successful replies to any AppendEntries.</summary>
    Heartbeat,

    /// <summary>AppendEntries with entries.</summary>
    Entries,

    /// <summary>A request for a vote or pre-vote, or a reply that grants it.</summary>
    Vote,

    /// <summary>A chunk of a snapshot, or its reply.</summary>
    Snapshot,

    /// <summary>A reply that rejects its request.</summary>
    Rejection,

    /// <summary>Any other message, such as a forwarded command or TimeoutNow.</summary>
    Other,
}
