namespace RxRaft.Storage;

/// <summary>The durable state without the log's entries.</summary>
/// <param name="SnapshotFile">The current snapshot.</param>
/// <param name="Base">The position before the first entry.</param>
/// <param name="Last">The position of the last entry; <paramref name="Base"/> if there are no entries.</param>
internal sealed record LogSummary(
    Term CurrentTerm, Option<NodeId> VotedFor, SnapshotFile SnapshotFile, LogPosition Base, LogPosition Last, NodeMetadata? Metadata = null)
{
    /// <summary>Not stored as an option, whose equality would start LanguageExt's scan of all types.</summary>
    private readonly NodeId? votedFor = VotedFor.ToNullable();

    public Option<NodeId> VotedFor { get => votedFor.ToOption(); init => votedFor = value.ToNullable(); }

    /// <summary>The summary of new storage.</summary>
    public static readonly LogSummary Empty =
        new(Term.Zero, None, SnapshotFile.Empty, LogPosition.Zero, LogPosition.Zero);

    /// <summary>Checks whether a change can be applied to this state.</summary>
    /// <returns>A description of the error; null if the change can be applied.</returns>
    /// <remarks>Also called before writing: a change that could not be read back is not written.</remarks>
    public string? FindError(Effect.Persist change)
    {
        var start = change.Snapshot.IsSome ? change.Base : Base;
        var end   = LogIndex.Max(start.Index, Last.Index);
        var kept  = change.LastKeptIndex;
        if (change.Snapshot.Case is Snapshot snapshot && start.Index > snapshot.LastIncluded.Index)
            return $"the log begins at {start}, after its snapshot at {snapshot.LastIncluded}";
        if (kept < start.Index || kept > end) return $"entries through {kept} are kept, but the log is from {start} to {end}";

        // The term of the last kept entry is unknown here unless it is the first or last position of the log.
        var known = kept == start.Index ? start : kept == Last.Index ? Last : (LogPosition?)null;
        var last  = known ?? new LogPosition(change.Entries.IsEmpty ? change.LastLog.Term : start.Term, kept);
        for (var i = 0; i < change.Entries.RunCount; i++)
        {
            var run = change.Entries.GetRun(i);
            var position = run.First.Position;
            if (position.Index != last.Index.Next) return $"expected an entry at {last.Index.Next}, found {position}";
            if (position.Term < last.Term) return $"{position} follows {last}";
            last = run.Last;
        }

        return last == change.LastLog ? null : $"the last entry is {last}, not {change.LastLog}";
    }

    /// <summary>Returns the summary after a change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="file">The file of the snapshot that the change names, if it names one.</param>
    public LogSummary Apply(Effect.Persist change, Option<SnapshotFile> file) => new(
        change.CurrentTerm, change.VotedFor, file.IfNone(SnapshotFile), file.IsSome ? change.Base : Base, change.LastLog,
        change.Metadata ?? Metadata);
}
