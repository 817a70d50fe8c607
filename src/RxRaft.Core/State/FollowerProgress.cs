using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>What a leader has recorded about the log of one follower.</summary>
/// <remarks>Figure 3.1's nextIndex and matchIndex, and the state of the replication to this follower.</remarks>
[Experimental("RXRAFT001")]
public closed record FollowerProgress
{
    private FollowerProgress(Round lastAnsweredRound, LogIndex matchIndex) =>
        (LastAnsweredRound, MatchIndex) = (lastAnsweredRound, matchIndex);

    /// <summary>The latest round that the follower has answered in this term. Replies to earlier rounds are ignored.</summary>
    public Round LastAnsweredRound { get; init; }

    /// <summary>
    /// Inclusive: the follower has stored the leader's entries up to this index durably. It decreases only if the follower has
    /// lost its storage.
    /// </summary>
    public LogIndex MatchIndex { get; init; }

    /// <summary>The progress of the follower's state machine, from its last reply. Unknown again when a snapshot begins or ends.</summary>
    public ApplyProgress Applied { get; init; }

    /// <summary>
    /// The leader searches for the last entry that both logs have. Until it is found, appends carry no entries. The only
    /// exception is the first entry of the leader's term, because most followers can append it at once.
    /// </summary>
    /// <param name="LastAnsweredRound">See <see cref="FollowerProgress.LastAnsweredRound"/>.</param>
    /// <param name="MatchIndex">See <see cref="FollowerProgress.MatchIndex"/>.</param>
    /// <param name="NextIndex">
    /// The first index at which the logs may differ. It only decreases, and always stays above the match index.
    /// </param>
    /// <param name="ProbeRound">The round that checks this index. Replies to earlier rounds do not apply to it.</param>
    public sealed record Probe(Round LastAnsweredRound, LogIndex MatchIndex, LogIndex NextIndex, Round ProbeRound)
        : FollowerProgress(LastAnsweredRound, MatchIndex)
    {
        /// <summary>Becomes <see cref="Replicate.AwaitedCommitIndex"/>. After a failover, requests arrive before the logs match.</summary>
        public LogIndex AwaitedCommitIndex { get; init; }
    }

    /// <summary>The logs match, and the leader sends new entries.</summary>
    /// <param name="LastAnsweredRound">See <see cref="FollowerProgress.LastAnsweredRound"/>.</param>
    /// <param name="MatchIndex">See <see cref="FollowerProgress.MatchIndex"/>.</param>
    /// <param name="NextIndex">
    /// The next entry to send; all entries before it have been sent. If one of those messages is lost, the follower
    /// rejects the next append, and the leader returns to <see cref="Probe"/>.
    /// </param>
    /// <param name="InflightAppends">Appends with entries that are not acknowledged yet, oldest first.</param>
    /// <param name="SentCommitIndex">The commit index that was last sent to the follower.</param>
    [method: JsonConstructor]
    public sealed record Replicate(
        Round LastAnsweredRound, LogIndex MatchIndex, LogIndex NextIndex, Seq<InflightAppend> InflightAppends, LogIndex SentCommitIndex)
        : FollowerProgress(LastAnsweredRound, MatchIndex)
    {
        /// <summary>
        /// Inclusive: clients of the follower wait, or have waited, until the entries up to this index are committed. The
        /// leader sends such a commit index at once; any other waits for the next append or heartbeat. The value is lost
        /// when the leader returns to <see cref="Probe"/>.
        /// </summary>
        public LogIndex AwaitedCommitIndex { get; init; }

        /// <summary>Creates the progress of a follower to which nothing is in flight yet.</summary>
        public Replicate(Round lastAnsweredRound, LogIndex matchIndex, LogIndex nextIndex)
            : this(lastAnsweredRound, matchIndex, nextIndex, [], LogIndex.Zero) { }
    }

    /// <summary>
    /// The follower needs entries that are no longer in the leader's log. The leader sends its snapshot in chunks.
    /// </summary>
    /// <param name="LastAnsweredRound">See <see cref="FollowerProgress.LastAnsweredRound"/>.</param>
    /// <param name="MatchIndex">See <see cref="FollowerProgress.MatchIndex"/>.</param>
    /// <param name="Snapshot">The snapshot being sent.</param>
    /// <param name="ReceivedBytes">The number of bytes that the follower has acknowledged.</param>
    /// <param name="SentBytes">The number of bytes sent. Those above <paramref name="ReceivedBytes"/> are in flight.</param>
    /// <param name="HasProgressed">
    /// Whether the follower has acknowledged more since the last heartbeat. If not, and it has answered a later message, the
    /// bytes in flight count as lost, and a single chunk is sent again.
    /// </param>
    /// <remarks>§5.1.</remarks>
    public sealed record Install(
        Round LastAnsweredRound, LogIndex MatchIndex, Snapshot Snapshot, long ReceivedBytes, long SentBytes, bool HasProgressed)
        : FollowerProgress(LastAnsweredRound, MatchIndex)
    {
        /// <summary>How many chunks may be in flight.</summary>
        public ChunkWindow Window { get; init; } = ChunkWindow.Initial;
    }

    /// <summary>
    /// The follower has lost entries that it had acknowledged, for example because its disk was replaced. The leader sends it
    /// nothing and does not count it in any quorum.
    /// </summary>
    /// <param name="LastAnsweredRound">The last round that the follower answered before it was excluded.</param>
    public sealed record Excluded(Round LastAnsweredRound) : FollowerProgress(LastAnsweredRound, LogIndex.Zero);
}

/// <summary>An append that was sent to a follower and is not acknowledged yet.</summary>
/// <param name="LastIndex">The index of its last entry.</param>
/// <param name="Size">The size of its entries in bytes, as counted by <see cref="LogEntry.Size"/>.</param>
[Experimental("RXRAFT001")]
public readonly record struct InflightAppend(LogIndex LastIndex, long Size);
