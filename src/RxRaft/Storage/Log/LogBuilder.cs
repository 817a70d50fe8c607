using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>Rebuilds the log from the records of its segments, in order.</summary>
/// <remarks>
/// The first segment that is read need not be the first one ever written. Entries of earlier segments are missing here. At the
/// end the log must not need any of them.
/// </remarks>
internal sealed class LogBuilder
{
    private readonly List<LogEntry> entries = [];           // consecutive, starting after indexBeforeEntries
    private LogIndex indexBeforeEntries;
    private bool hasBegun;
    private bool isSegmentEmpty;                            // only its checkpoint has been read
    private bool isInGap;                                   // records were skipped, and none has been read since

    /// <summary>The log after the records so far, without its entries.</summary>
    public LogSummary Summary { get; private set; } = LogSummary.Empty;

    /// <summary>The segments so far.</summary>
    public LogSegments Segments { get; private set; } = LogSegments.Empty;

    /// <summary>The number of changes so far.</summary>
    public long ChangeCount { get; private set; }

    /// <summary>The number of entries in those changes.</summary>
    public long EntryCount { get; private set; }

    /// <summary>The first damage that was skipped; null if there was none.</summary>
    public StorageCorruptionException? SkippedDamage { get; private set; }

    /// <summary>The first and last missing entry after the log's base, both inclusive; none if all are in the segments.</summary>
    public Option<(LogIndex First, LogIndex Last)> MissingEntries =>
        indexBeforeEntries > Summary.Base.Index ? (Summary.Base.Index.Next, indexBeforeEntries) : None;

    /// <summary>Begins a segment with its checkpoint.</summary>
    /// <returns>A description of the error; null if the segment follows the previous ones.</returns>
    public string? BeginSegment(ulong segment, LogSummary checkpoint)
    {
        if (isInGap) (hasBegun, isInGap) = (false, false);
        else if (SkippedDamage is not null && checkpoint.Last == Summary.Last) Summary = checkpoint;     // it has what the gap had

        if (hasBegun && checkpoint != Summary)
            return $"the segment begins with {Describe(checkpoint)}, but the previous one ends with {Describe(Summary)}";

        var (start, last, snapshot) = (checkpoint.Base, checkpoint.Last, checkpoint.SnapshotFile.Snapshot.LastIncluded);
        if (start.Index > last.Index || start.Index > snapshot.Index)
            return $"a log from {start} to {last} does not fit a snapshot at {snapshot}";

        if (!hasBegun) (hasBegun, Summary, indexBeforeEntries) = (true, checkpoint, last.Index);
        Segments = Segments.Add(segment, last.Index);
        isSegmentEmpty = true;
        return null;
    }

    /// <summary>Ends a segment. Also adds a segment without any complete record, which has no checkpoint.</summary>
    public void EndSegment(ulong segment)
    {
        if (Segments.All.IsEmpty || Segments.All.Last.Number != segment)
            Segments = Segments.Add(segment, Summary.Last.Index);
    }

    /// <summary>Applies the next change.</summary>
    /// <returns>A description of the error; null if the change can be applied.</returns>
    public string? AddChange(LogRecord.Change change)
    {
        var (persist, file) = change;
        if (isInGap) ContinueAt(persist);
        if (!hasBegun) return "the log does not begin with a checkpoint";
        if (Summary.FindError(persist) is { } error) return error;
        if (HasDecreasingTerm(persist)) return $"{persist.Entries[0].Position} follows an entry of a later term";

        Summary = Summary.Apply(persist, file);
        RemoveThrough(Summary.Base.Index);
        KeepThrough(persist.LastKeptIndex);
        for (var i = 0; i < persist.Entries.Count; i++) entries.Add(persist.Entries[i]);
        if (isSegmentEmpty) Segments = Segments.BeginLastAfter(persist.LastKeptIndex);
        isSegmentEmpty = false;
        Segments = Segments.KeepThrough(persist.LastKeptIndex);
        (ChangeCount, EntryCount) = (ChangeCount + 1, EntryCount + persist.Entries.Count);
        return null;
    }

    /// <summary>Skips records that cannot be read. They may have replaced any entry, so all entries so far are forgotten.</summary>
    public void SkipDamage(StorageCorruptionException damage)
    {
        SkippedDamage ??= damage;
        (isInGap, isSegmentEmpty) = (true, false);
        entries.Clear();
    }

    /// <summary>After skipped damage, lets the log begin at its snapshot.</summary>
    /// <remarks>Every record has the term and the vote, and only the metadata may be out of date.</remarks>
    /// <exception cref="StorageCorruptionException">The damage may have cost the last record, or entries after the snapshot.</exception>
    public void CloseGaps()
    {
        if (SkippedDamage is null) return;

        var snapshot = Summary.SnapshotFile.Snapshot.LastIncluded;
        if (isInGap || indexBeforeEntries > snapshot.Index) throw SkippedDamage;

        Summary = Summary with { Base = snapshot };
        RemoveThrough(snapshot.Index);
    }

    /// <summary>Checks the complete log. No entry may be missing, see <see cref="MissingEntries"/>.</summary>
    /// <returns>A description of the error; null if the log is valid.</returns>
    public string? FindError()
    {
        var snapshot = Summary.SnapshotFile.Snapshot.LastIncluded;
        if (Summary.Last.Index < snapshot.Index) return $"the log ends at {Summary.Last}, before its snapshot at {snapshot}";

        var term = TermAt(snapshot.Index);
        return term != snapshot.Term
            ? $"the snapshot is at {snapshot}, but the log has {term} there"
            : FindEntryOrderError();
    }

    /// <summary>Returns the recovered state.</summary>
    public PersistentState BuildState()
    {
        var snapshot = Summary.SnapshotFile.Snapshot;
        var log = RaftLog.FromSnapshot(snapshot with { LastIncluded = Summary.Base }).Append(entries.ToArray().AsSeq());
        return new(Summary.CurrentTerm, Summary.VotedFor, log.WithSnapshot(snapshot, Summary.Base)) { Metadata = Summary.Metadata };
    }

    /// <summary>
    /// Checks the order of all entries. No single change can show an error where it removed entries of missing segments.
    /// </summary>
    private string? FindEntryOrderError()
    {
        var last = Summary.Base;
        foreach (var entry in entries)
        {
            if (entry.Index != last.Index.Next || entry.Term < last.Term) return $"{entry.Position} follows {last}";
            last = entry.Position;
        }

        return last == Summary.Last ? null : $"the log ends at {last}, not at {Summary.Last}";
    }

    /// <summary>Ends a gap: the log was at least as long as the next change says. The term of that entry is not needed.</summary>
    private void ContinueAt(Effect.Persist change)
    {
        var kept = change.Entries.IsEmpty ? change.LastLog : new(Summary.Base.Term, change.LastKeptIndex);
        (hasBegun, isInGap, indexBeforeEntries) = (true, false, kept.Index);
        Summary = Summary with { Last = kept };
    }

    /// <summary>Returns whether a change appends an entry after one of a later term.</summary>
    private bool HasDecreasingTerm(Effect.Persist change) =>
        !change.Entries.IsEmpty && change.LastKeptIndex > indexBeforeEntries && FindEntry(change.LastKeptIndex) is { } entry
        && change.Entries[0].Term < entry.Term && change.LastKeptIndex.Value > GetBaseIndexAfter(change).Value;

    private static string Describe(LogSummary summary) =>
        $"{summary.CurrentTerm}, vote {TextFormat.Node(summary.VotedFor)}, log {summary.Base} to {summary.Last}, "
        + $"snapshot {summary.SnapshotFile.Snapshot.LastIncluded} in file {summary.SnapshotFile.Number}";

    private LogIndex GetBaseIndexAfter(Effect.Persist change) =>
        change.Snapshot.IsSome ? change.Base.Index : Summary.Base.Index;

    private Term TermAt(LogIndex index) =>
        index == Summary.Base.Index ? Summary.Base.Term : FindEntry(index)?.Term ?? Term.Zero;

    private LogEntry? FindEntry(LogIndex index) =>
        index > indexBeforeEntries && index.Value - indexBeforeEntries.Value <= (ulong)entries.Count
            ? entries[(int)(index.Value - indexBeforeEntries.Value - 1)]
            : null;

    private void RemoveThrough(LogIndex last)
    {
        if (last <= indexBeforeEntries) return;

        entries.RemoveRange(0, (int)Math.Min((ulong)entries.Count, last.Value - indexBeforeEntries.Value));
        indexBeforeEntries = last;
    }

    private void KeepThrough(LogIndex last)
    {
        if (last >= indexBeforeEntries)
        {
            var kept = (int)Math.Min((ulong)entries.Count, last.Value - indexBeforeEntries.Value);
            entries.RemoveRange(kept, entries.Count - kept);
            return;
        }

        entries.Clear();
        indexBeforeEntries = last;
    }
}
