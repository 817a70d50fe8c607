namespace RxRaft.Protocol;

/// <summary>The reason why a node ignores a message.</summary>
[Experimental("RXRAFT001")]
public enum IgnoreCause
{
    /// <summary>The message belongs to an earlier term, or answers a request of one.</summary>
    EarlierTerm,

    /// <summary>The message belongs to an earlier round of this term, or to a round that is already answered.</summary>
    EarlierRound,

    /// <summary>The node has no pending request that the message could answer.</summary>
    UnexpectedReply,

    /// <summary>The sender's vote is already counted.</summary>
    AlreadyCounted,

    /// <summary>The sender is not a member of the cluster, or, if it sends a vote, not a voter.</summary>
    NotAMember,

    /// <summary>The sender has lost entries that it had acknowledged.</summary>
    SenderExcluded,

    /// <summary>The message asks the node to become the leader, but its process is about to stop.</summary>
    ShuttingDown,
}
