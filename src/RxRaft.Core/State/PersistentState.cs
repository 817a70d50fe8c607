namespace RxRaft.Protocol;

/// <summary>The state that survives a crash: the persistent state of Figure 3.1.</summary>
/// <param name="CurrentTerm">The latest term that the node has seen.</param>
/// <param name="VotedFor">The candidate that received the node's vote in that term.</param>
/// <param name="Log">The snapshot and the entries after it.</param>
[Experimental("RXRAFT001")]
public sealed record PersistentState(Term CurrentTerm, Option<NodeId> VotedFor, RaftLog Log)
{
    /// <summary>The state of unused storage: term 0, no vote, no entries, and an empty configuration.</summary>
    public static readonly PersistentState Empty = new(Term.Zero, None, RaftLog.Empty);

    /// <summary>The node's cluster, disk id and peers; null if the storage is new.</summary>
    public NodeMetadata? Metadata { get; init; }
}
