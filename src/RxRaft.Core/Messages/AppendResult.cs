namespace RxRaft.Protocol;

/// <summary>The result of an AppendEntries request at the follower.</summary>
[Experimental("RXRAFT001")]
public closed record AppendResult
{
    /// <summary>The follower's log contained the previous entry, and now contains the new ones.</summary>
    /// <param name="MatchIndex">
    /// Inclusive: the logs agree up to this index. The follower's log may contain later entries.
    /// </param>
    public sealed record Success(LogIndex MatchIndex) : AppendResult;

    /// <summary>
    /// The follower's log contains the previous entry, but the follower accepts no more entries until its state machine
    /// has caught up, or its disk has space again.
    /// </summary>
    /// <param name="MatchIndex">As in <see cref="Success"/>.</param>
    public sealed record Overloaded(LogIndex MatchIndex) : AppendResult;

    /// <summary>The follower's log does not contain the previous entry.</summary>
    /// <param name="Hint">
    /// The follower's last entry that may agree with the leader's log. Neither its index nor its term is later than the
    /// previous entry's.
    /// </param>
    /// <remarks>§3.5: with the hint the leader skips whole terms instead of going back entry by entry.</remarks>
    public sealed record Conflict(LogPosition Hint) : AppendResult;

    /// <summary>
    /// The follower's storage contains no data of a cluster. This is normal for a new learner. Any other member has lost
    /// its storage.
    /// </summary>
    public sealed record NeverJoined : AppendResult;

    /// <summary>The request came from a leader of an earlier term. The follower did not check its log.</summary>
    public sealed record StaleTerm : AppendResult;

    /// <summary>
    /// A receipt: the follower has received the round, and its storage is slow. It says nothing about the log. The reply with the
    /// result follows when the writes before it are durable.
    /// </summary>
    /// <param name="WriteTime">The follower's <see cref="StorageStatus.WriteTime"/>.</param>
    public sealed record Received(TimeSpan WriteTime = default) : AppendResult;
}
