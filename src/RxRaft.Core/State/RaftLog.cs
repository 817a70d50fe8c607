namespace RxRaft.Protocol;

/// <summary>
/// The log of a node: a snapshot, and the entries after <see cref="Base"/>. It is immutable; every change returns a new log.
/// </summary>
/// <remarks>
/// §3.5, §5.1. Terms never decrease. Appending takes amortised O(1), access by index O(1). Removing entries at either end
/// copies one chunk of entries and the list of chunks, and does not keep the removed entries alive. Equality compares the base
/// and the entries.
/// </remarks>
public sealed class RaftLog : IEquatable<RaftLog>
{
    private readonly Seq<LogChunk> chunks;      // full and consecutive; the tail follows them
    private readonly LogChunk tail;             // not full yet
    private readonly Seq<(LogIndex Index, ClusterConfiguration Configuration)> configurations;      // the snapshot's, then later ones

    private RaftLog(
        Snapshot snapshot, LogPosition basePosition, Seq<LogChunk> chunks, LogChunk tail, LogPosition last, long size,
        Seq<(LogIndex Index, ClusterConfiguration Configuration)> configurations)
    {
        (Snapshot, Base, Last, Size) = (snapshot, basePosition, last, size);
        (this.chunks, this.tail, this.configurations) = (chunks, tail, configurations);
        (ConfigurationIndex, Configuration) = configurations[configurations.Count - 1];         // each step reads them several times
    }

    /// <summary>A log without entries and without members.</summary>
    public static readonly RaftLog Empty = FromSnapshot(Snapshot.Empty);

    /// <summary>Creates a log that has only a snapshot.</summary>
    public static RaftLog FromSnapshot(Snapshot snapshot) => FromSnapshot(snapshot, snapshot.LastIncluded);

    /// <summary>Creates a log without entries, to which entries that are also in the snapshot can be appended.</summary>
    /// <param name="snapshot">The latest snapshot.</param>
    /// <param name="basePosition">The <see cref="Base"/> of the log; not after the last entry in the snapshot.</param>
    public static RaftLog FromSnapshot(Snapshot snapshot, LogPosition basePosition) => FromSnapshot(snapshot, basePosition, size: 0);

    internal static RaftLog FromSnapshot(Snapshot snapshot, LogPosition basePosition, long size) => new(
        snapshot, basePosition, [], LogChunk.CreateEmpty(basePosition.Index, size), basePosition, size,
        Seq1((snapshot.LastIncluded.Index, snapshot.Configuration)));

    /// <summary>The snapshot that replaces the entries no longer in the log.</summary>
    public Snapshot Snapshot { get; }

    /// <summary>The position just before the first entry; not after the last entry in the snapshot.</summary>
    public LogPosition Base { get; }

    /// <summary>The position of the last entry; <see cref="Base"/> if there are no entries.</summary>
    public LogPosition Last { get; }

    /// <summary>The index of the last entry.</summary>
    public LogIndex LastIndex => Last.Index;

    /// <summary>
    /// The size in bytes, as counted by <see cref="LogEntry.Size"/>, of all entries since the log began. Entries removed by a
    /// snapshot still count; truncated ones do not.
    /// </summary>
    public long Size { get; }

    /// <summary>The latest configuration in the log, committed or not. It is the one in force.</summary>
    /// <remarks>§4.1: "each server always uses the latest configuration found in its log".</remarks>
    public ClusterConfiguration Configuration { get; }

    /// <summary>
    /// The index of the entry with <see cref="Configuration"/>. If the configuration comes from the snapshot, the index of the
    /// last entry in the snapshot.
    /// </summary>
    public LogIndex ConfigurationIndex { get; }

    /// <summary>The entry at an index.</summary>
    /// <param name="index">After <see cref="Base"/>, up to <see cref="LastIndex"/>, inclusive.</param>
    /// <exception cref="InvariantViolationException">There is no entry at the index.</exception>
    public LogEntry this[LogIndex index]
    {
        get
        {
            Require(index > Base.Index && index <= LastIndex);
            return (index > tail.PreviousIndex ? tail : chunks[GetChunkNumber(index)])[index];
        }
    }

    /// <summary>Returns the term of the entry at an index; none before <see cref="Base"/> and after the last entry.</summary>
    public Option<Term> TermAt(LogIndex index) =>
        index >= Base.Index && index <= LastIndex ? Some(GetTerm(index)) : None;

    /// <summary>Returns the position of the entry at an index.</summary>
    /// <param name="index">From <see cref="Base"/> to <see cref="LastIndex"/>, inclusive.</param>
    /// <exception cref="InvariantViolationException">There is no entry at the index.</exception>
    public LogPosition PositionAt(LogIndex index) => new(GetTerm(index), index);

    /// <summary>
    /// Whether the log contains the entry at this position. If so, it matches the log of the leader that created the entry, up
    /// to that index.
    /// </summary>
    /// <remarks>
    /// §3.5, Log Matching Property. Positions before <see cref="Base"/> count as contained: those entries were committed, so
    /// every later leader has them.
    /// </remarks>
    public bool Contains(LogPosition position) =>
        position.Index < Base.Index || (position.Index <= LastIndex && GetTerm(position.Index) == position.Term);

    /// <summary>Returns the configuration in force at an index.</summary>
    /// <param name="index">From the last entry in the snapshot to <see cref="LastIndex"/>, inclusive.</param>
    public ClusterConfiguration ConfigurationAt(LogIndex index) => configurations[FindConfiguration(index)].Configuration;

    /// <summary>Returns a log with these entries after the last one.</summary>
    /// <exception cref="InvariantViolationException">The indexes are not consecutive, or a term decreases.</exception>
    public RaftLog Append(Seq<LogEntry> entries)
    {
        if (entries.IsEmpty) return this;

        var (newChunks, newTail, last, size, newConfigurations, copied) = (chunks, tail, Last, Size, configurations, 0);
        for (var i = 0; i < entries.Count; i++)
        {
            var entry = entries[i];
            Require(entry.Index == last.Index.Next && entry.Term >= last.Term);
            (last, size) = (entry.Position, size + entry.Size);
            if (entry.Payload is Payload.Configure(var configuration))
                newConfigurations = newConfigurations.Add((entry.Index, configuration));
            if (!LogChunk.IsLastInChunk(last.Index)) continue;

            newChunks = newChunks.Add(newTail.Append(entries.CopyRange(copied, i + 1 - copied)));
            (newTail, copied) = (LogChunk.CreateEmpty(last.Index, size), i + 1);
        }

        newTail = newTail.Append(entries.CopyRange(copied, entries.Count - copied));
        return new(Snapshot, Base, newChunks, newTail, last, size, newConfigurations);
    }

    /// <summary>Returns a log without the entries after an index.</summary>
    /// <param name="last">The last index to keep, from <see cref="Base"/> to <see cref="LastIndex"/>.</param>
    public RaftLog TruncateAfter(LogIndex last)
    {
        Require(last >= Base.Index && last <= LastIndex);
        if (last == LastIndex) return this;

        var isInTail = last >= tail.PreviousIndex;
        var number = isInTail ? chunks.Count : GetChunkNumber(last.Next);
        var newTail = (isInTail ? tail : chunks[number]).TruncateAfter(last);
        return new(Snapshot, Base, chunks.CopyFirst(number), newTail, PositionAt(last), newTail.GetSizeUpTo(last),
            configurations.CopyFirst(FindConfiguration(last) + 1));
    }

    /// <summary>Returns a log with another snapshot, without the entries up to a position.</summary>
    /// <param name="snapshot">Not older than the current one.</param>
    /// <param name="basePosition">
    /// The new <see cref="Base"/>; not after the last entry in the snapshot. If the log does not contain this position, all
    /// entries are removed, and it must be the position of the last entry in the snapshot.
    /// </param>
    /// <remarks>§5.1: "If, instead, the follower receives a snapshot that describes a prefix of its log".</remarks>
    public RaftLog WithSnapshot(Snapshot snapshot, LogPosition basePosition)
    {
        Require(basePosition.Index <= snapshot.LastIncluded.Index);
        if (basePosition.Index < Base.Index || !Contains(basePosition))
        {
            Require(basePosition == snapshot.LastIncluded);
            return FromSnapshot(snapshot);
        }

        var isInTail = basePosition.Index >= tail.PreviousIndex;
        var number = isInTail ? chunks.Count : GetChunkNumber(basePosition.Index.Next);
        var kept = chunks.CopyLast(chunks.Count - number);
        if (!isInTail) kept = kept[0].RemoveUpTo(basePosition.Index).Cons(kept.CopyLast(kept.Count - 1)).Strict();
        var later = configurations.Filter(configured => configured.Index > snapshot.LastIncluded.Index);
        var newConfigurations = (snapshot.LastIncluded.Index, snapshot.Configuration).Cons(later).Strict();
        return new(
            snapshot, basePosition, kept, isInTail ? tail.RemoveUpTo(basePosition.Index) : tail, Last, Size, newConfigurations);
    }

    /// <summary>Returns all entries after an index.</summary>
    /// <param name="index">Exclusive; not before <see cref="Base"/>.</param>
    public Seq<LogEntry> EntriesAfter(LogIndex index) => EntriesBetween(index, LastIndex);

    /// <summary>Returns the entries between two indexes.</summary>
    /// <param name="after">Exclusive; not before <see cref="Base"/>.</param>
    /// <param name="last">Inclusive; at most <see cref="LastIndex"/>.</param>
    public Seq<LogEntry> EntriesBetween(LogIndex after, LogIndex last)
    {
        if (after >= last) return [];
        if (after >= tail.PreviousIndex && last <= LastIndex) return tail.EntriesBetween(after, last);
        var entries = new LogEntry[last.Value - after.Value];
        for (var i = 0; i < entries.Length; i++) entries[i] = this[after + (i + 1)];
        return entries.AsSeq();
    }

    /// <summary>Finds the last entry that fits into a batch of limited size. The batch has at least one entry.</summary>
    /// <param name="after">Exclusive; not before <see cref="Base"/>, and before <see cref="LastIndex"/>.</param>
    /// <param name="maxBytes">
    /// The maximum size in bytes, as counted by <see cref="LogEntry.Size"/>. Only a single entry may be larger.
    /// </param>
    /// <returns>The index of the last entry in the batch, and the size of the batch in bytes.</returns>
    public (LogIndex Last, long Size) FindBatchEnd(LogIndex after, long maxBytes)
    {
        var last = after.Next;
        long size = this[last].Size;
        while (last < LastIndex && size + this[last.Next].Size is var nextSize && nextSize <= maxBytes)
            (last, size) = (last.Next, nextSize);
        return (last, size);
    }

    /// <summary>Returns the size of the log up to an index, in bytes; see <see cref="Size"/>.</summary>
    /// <param name="index">From <see cref="Base"/> to <see cref="LastIndex"/>, inclusive.</param>
    public long GetSizeUpTo(LogIndex index) =>
        index == LastIndex ? Size
        : index >= tail.PreviousIndex ? tail.GetSizeUpTo(index)
        : chunks[GetChunkNumber(index.Next)].GetSizeUpTo(index);

    /// <summary>
    /// Finds the last entry that another log may also have: the last one with neither index nor term above a bound.
    /// </summary>
    /// <param name="bound">Up to this index, no entry of the other log has a later term than this.</param>
    /// <returns>The position of that entry; <see cref="LogPosition.Zero"/> if even <see cref="Base"/> is above the bound.</returns>
    /// <remarks>§3.5: the leader skips whole terms in one round trip. Terms never decrease, so a binary search finds it.</remarks>
    public LogPosition FindPossibleMatch(LogPosition bound)
    {
        if (bound.Index < Base.Index || bound.Term < Base.Term) return LogPosition.Zero;

        var end = LogIndex.Min(bound.Index, LastIndex);
        return PositionAt(BinarySearch.FindLast(Base.Index, end, index => this[index].Term <= bound.Term));
    }

    /// <summary>Finds the last index up to which this log has the same entries as an earlier version of it.</summary>
    /// <remarks>
    /// By the Log Matching Property, logs with the same term at an index are the same up to that index. So a binary search
    /// finds it.
    /// </remarks>
    public LogIndex FindLastCommonIndex(RaftLog earlier)
    {
        if (Contains(earlier.Last)) return earlier.LastIndex;                       // the usual case: entries were only appended

        var begin = LogIndex.Max(Base.Index, earlier.Base.Index);
        var end = LogIndex.Min(LastIndex, earlier.LastIndex);
        return BinarySearch.FindLast(begin, end, index => this[index].Term == earlier[index].Term);
    }

    /// <inheritdoc/>
    public bool Equals(RaftLog? other) =>
        ReferenceEquals(this, other) || (other is not null && Last == other.Last && Base == other.Base
            && EntriesAfter(Base.Index).Equals(other.EntriesAfter(Base.Index)));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as RaftLog);

    /// <inheritdoc/>
    public override int GetHashCode() => Last.GetHashCode();

    /// <summary>Returns the position of the last entry as text, like <c>T4#7</c>.</summary>
    public override string ToString() => Last.ToString();

    private Term GetTerm(LogIndex index) => index == Base.Index ? Base.Term : this[index].Term;

    private int GetChunkNumber(LogIndex index) => (int)(LogChunk.GetNumber(index) - LogChunk.GetNumber(chunks[0].PreviousIndex.Next));

    private int FindConfiguration(LogIndex index)
    {
        var found = configurations.Count - 1;
        while (found > 0 && configurations[found].Index > index) found--;
        return found;
    }
}
