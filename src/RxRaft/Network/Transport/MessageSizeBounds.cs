namespace RxRaft.Transport;

/// <summary>Upper bounds for the size of the messages that a node's <see cref="Limits"/> allow, in the format of raft.proto.</summary>
/// <remarks>Real messages are much smaller, because most numbers are small, or follow from the entry before.</remarks>
internal static class MessageSizeBounds
{
    /// <summary>
    /// Maximum size of a frame in bytes, without its entries and without the bytes of a command or snapshot chunk. The frame
    /// header and all fields take less than 200 bytes, one entry without its command less than
    /// 110, the sender less than 120, and the configuration of a snapshot at most 60, plus 42 per member and 10 per removed node.
    /// That is enough for 20 members and 70 removed nodes with the largest ids, and for many more with small ones.
    /// Addresses add their length: with 60 characters each, it is enough for 13 members, or 6 that have all moved.
    /// Each state machine adds twice the length of its name, and 12.
    /// </summary>
    public const int FixedOverhead = 2 << 10;

    /// <summary>Maximum size of an AppendEntries message for entries with this total <see cref="LogEntry.Size"/>.</summary>
    /// <remarks>
    /// <see cref="LogEntry.Size"/> counts 32 bytes per entry, plus its payload. A command of less than 128 bytes is encoded with at most 42
    /// more: 1 each for its kind and its length, and 10 each for the term, the session, the sequence and the first unanswered request.
    /// A configuration takes at most 30 bytes plus 20 per member, which may be in two sets, and counts as 32 plus 16 per member. The two
    /// clocks of a command take at most 16 bytes and count as 10; together with a key, at most 61, and count as 48.
    /// </remarks>
    public static long ForAppend(long bytes) => FixedOverhead + bytes + bytes / 2;

    /// <summary>
    /// Maximum size of a message with a single payload of this size: a command, forwarded or alone in an AppendEntries, or a
    /// snapshot chunk.
    /// </summary>
    public static long ForSinglePayload(long bytes) => FixedOverhead + bytes;

    /// <summary>Returns an error message for each limit that allows larger messages than the transport can send.</summary>
    /// <param name="maxMessageBytes">The transport's <see cref="ITransport.MaxMessageBytes"/>.</param>
    public static Seq<string> FindProblems(Limits limits, long maxMessageBytes)
    {
        return ProblemList.Of(
            Check(nameof(Limits.MaxAppendBytes), limits.MaxAppendBytes, ForAppend(limits.MaxAppendBytes)),
            Check(nameof(Limits.MaxCommandBytes), limits.MaxCommandBytes, ForSinglePayload(limits.MaxCommandBytes)),
            Check(nameof(Limits.SnapshotChunkBytes), limits.SnapshotChunkBytes, ForSinglePayload(limits.SnapshotChunkBytes)));

        (bool, string) Check(string name, int value, long bytes) => (bytes > maxMessageBytes,
            TextFormat.Invariant($"{name} is {value}: its messages may have {bytes} bytes, but ")
            + TextFormat.Invariant($"the transport's {nameof(ITransport.MaxMessageBytes)} is {maxMessageBytes}"));
    }
}
