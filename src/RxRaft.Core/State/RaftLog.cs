namespace RxRaft.Protocol;

/// <summary>
/// The log of a node: a snapshot, and the entries after <see cref="Base"/>. It is immutable; every change returns a new log.
/// </summary>
/// <remarks>
/// §3.5, §5.1. Terms never decrease. Appending takes amortised O(1), access by index O(1). Removing entries at either end
/// copies one chunk of entries and the list of chunks, and does not keep the removed entries alive. Equality compares the base
/// and the entries.
/// </remarks>
[Experimental("RXRAFT001")]
public sealed class RaftLog : IEquatable<RaftLog>
{
    private readonly Seq<LogChunk> chunks;      // full and consecutive; the tail follows them
    private readonly LogChunk tail;             // not full yet
    private readonly Seq<ConfigurationEntry> configurations;      // the snapshot's, then later ones

    private RaftLog(
        Snapshot snapshot, LogPosition basePosition, Seq<LogChunk> chunks, LogChunk tail, LogPosition last, long size,
        Seq<ConfigurationEntry> configurations)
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
        Seq1(new ConfigurationEntry(snapshot.LastIncluded.Index, snapshot.Configuration)));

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
            var run = FindChunk(index).FindRun(index);
            return run[(int)(index.Value - run.First.Index.Value)];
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

    /// <summary>Returns the index of the entry that activates a feature level.</summary>
    /// <param name="upgradeCount">That of a configuration in the log, and above that of the snapshot.</param>
    internal LogIndex FindFirstIndexAt(int upgradeCount) =>
        configurations.Filter(configured => configured.Configuration.Metadata.UpgradeCount >= upgradeCount).Head.Index;

    /// <summary>Returns a log with these entries after the last one.</summary>
    /// <exception cref="InvariantViolationException">The indexes are not consecutive, or a term decreases.</exception>
    public RaftLog Append(LogEntries entries)
    {
        if (entries.IsEmpty) return this;

        var (last, size, newConfigurations) = (Last, Size, configurations);
        for (var i = 0; i < entries.RunCount; i++)
        {
            var run = entries.GetRun(i);
            Require(run.First.Index == last.Index.Next && run.First.Term >= last.Term);
            (last, size) = (run.Last, size + run.Size);
            if (run.First.Payload is Payload.Configure(var configuration))
                newConfigurations = newConfigurations.Add(new(run.First.Index, configuration));
        }

        var (newChunks, newTail, copied, copiedSize) = (chunks, tail, 0, 0L);
        while (entries.Count - copied >= newTail.FreeCount)
        {
            var part = entries.Slice(copied, newTail.FreeCount);
            (newChunks, copied, copiedSize) = (newChunks.Add(newTail.Append(part)), copied + part.Count, copiedSize + part.Size);
            newTail = LogChunk.CreateEmpty(LastIndex + copied, Size + copiedSize);
        }

        newTail = newTail.Append(entries.Slice(copied, entries.Count - copied));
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
        var newConfigurations = configurations.Fold(
            Seq1(new ConfigurationEntry(snapshot.LastIncluded.Index, snapshot.Configuration)),
            (all, configured) => configured.Index > snapshot.LastIncluded.Index ? all.Add(configured) : all);
        return new(
            snapshot, basePosition, kept, isInTail ? tail.RemoveUpTo(basePosition.Index) : tail, Last, Size, newConfigurations);
    }

    /// <summary>Returns all entries after an index.</summary>
    /// <param name="index">Exclusive; not before <see cref="Base"/>.</param>
    public LogEntries EntriesAfter(LogIndex index) => EntriesBetween(index, LastIndex);

    /// <summary>Returns the entries between two indexes.</summary>
    /// <param name="after">Exclusive; not before <see cref="Base"/>.</param>
    /// <param name="last">Inclusive; at most <see cref="LastIndex"/>.</param>
    public LogEntries EntriesBetween(LogIndex after, LogIndex last)
    {
        if (after >= last) return [];

        var entries = FindChunk(after.Next).EntriesBetween(after, last);
        for (var end = after + entries.Count; end < last; end = after + entries.Count)
            entries = entries.Concat(FindChunk(end.Next).EntriesBetween(end, last));
        return entries;
    }

    /// <summary>Finds the last entry that fits into a batch of limited size. The batch has at least one entry.</summary>
    /// <param name="after">Exclusive; not before <see cref="Base"/>, and before <see cref="LastIndex"/>.</param>
    /// <param name="maxBytes">
    /// The maximum size in bytes, as counted by <see cref="LogEntry.Size"/>. Only a single entry may be larger.
    /// </param>
    /// <returns>The index of the last entry in the batch, and the size of the batch in bytes.</returns>
    public (LogIndex Last, long Size) FindBatchEnd(LogIndex after, long maxBytes)
    {
        var (last, size) = (after, 0L);
        do
        {
            // A whole run at once if it fits, otherwise entry by entry.
            var run = FindChunk(last.Next).FindRun(last.Next);
            var offset = (int)(last.Next.Value - run.First.Index.Value);
            var (count, added) = offset > 0 ? (1, run.Packed!.Overhead + run.Packed[offset - 1].Length)
                : size + run.Size <= maxBytes ? (run.Count, run.Size)
                : (1, run.First.Size);
            if (size + added > maxBytes && last > after) break;
            (last, size) = (last + count, size + added);
        }
        while (last < LastIndex);
        return (last, size);
    }

    /// <summary>Returns the size of the log up to an index, in bytes; see <see cref="Size"/>.</summary>
    /// <param name="index">From <see cref="Base"/> to <see cref="LastIndex"/>, inclusive.</param>
    /// <remarks>It may add up thousands of entries, which is too slow for every step.</remarks>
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
    public LogIndex FindLastCommonIndex(RaftLog earlier) =>
        Contains(earlier.Last) ? earlier.LastIndex : SearchLastCommonIndex(earlier);        // usually, entries were only appended

    private LogIndex SearchLastCommonIndex(RaftLog earlier)
    {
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

    private Term GetTerm(LogIndex index) =>
        index == Base.Index ? Base.Term : index == LastIndex ? Last.Term : FindChunk(index).FindRun(index).First.Term;

    private LogChunk FindChunk(LogIndex index)
    {
        Require(index > Base.Index && index <= LastIndex);
        return index > tail.PreviousIndex ? tail : chunks[GetChunkNumber(index)];
    }

    private int GetChunkNumber(LogIndex index) => (int)(LogChunk.GetNumber(index) - LogChunk.GetNumber(chunks[0].PreviousIndex.Next));

    private int FindConfiguration(LogIndex index)
    {
        var found = configurations.Count - 1;
        while (found > 0 && configurations[found].Index > index) found--;
        return found;
    }

    /// <summary>A class, because a <c>Seq</c> of a struct would need extra JIT compilation at the start.</summary>
    private sealed record ConfigurationEntry(LogIndex Index, ClusterConfiguration Configuration);
}
