namespace RxRaft.Protocol;

/// <summary>Consecutive entries of a log. The last entry of a full chunk has an index divisible by <see cref="Capacity"/>.</summary>
/// <param name="PreviousIndex">Exclusive: the index before the first entry.</param>
/// <param name="SizeBefore">The size of the log before the first entry, in bytes.</param>
/// <param name="Entries">
/// The entries. A full chunk has <see cref="Capacity"/> of them; only the first chunk of a compacted log has fewer.
/// </param>
internal readonly record struct LogChunk(LogIndex PreviousIndex, long SizeBefore, LogEntries Entries)
{
    /// <summary>The number of entries in a full chunk.</summary>
    /// <remarks>
    /// Several times the number of entries that 1,024 clients propose at once, because <see cref="RaftLog.EntriesBetween"/>
    /// copies entries that are not all in the last chunk. Not larger, because truncating a log copies up to a whole chunk.
    /// </remarks>
    public const int Capacity = 4096;

    public static LogChunk CreateEmpty(LogIndex previousIndex, long sizeBefore) => new(previousIndex, sizeBefore, []);

    /// <summary>Returns the number of the chunk that an index belongs to. Index 1 belongs to chunk 0 in every log.</summary>
    public static ulong GetNumber(LogIndex index) => (index.Value - 1) / Capacity;

    /// <summary>The number of entries that would make the chunk full.</summary>
    public int FreeCount => Capacity - (int)(PreviousIndex.Value % Capacity) - Entries.Count;

    public EntryRun FindRun(LogIndex index) => Entries.FindRun(CountUpTo(index) - 1);

    /// <summary>Returns a view, not a copy. The entries are only sent, written or applied, so the view is soon released.</summary>
    /// <param name="after">Exclusive.</param>
    /// <param name="last">Inclusive; may be after the chunk.</param>
    public LogEntries EntriesBetween(LogIndex after, LogIndex last) => Entries.Slice(CountUpTo(after), CountUpTo(last) - CountUpTo(after));

    public LogChunk Append(LogEntries added) => this with { Entries = Entries.Concat(added) };

    /// <param name="last">Inclusive.</param>
    public LogChunk TruncateAfter(LogIndex last) => this with { Entries = EntriesBetween(PreviousIndex, last).Detach() };

    /// <param name="index">Inclusive.</param>
    public LogChunk RemoveUpTo(LogIndex index) =>
        new(index, GetSizeUpTo(index), EntriesBetween(index, PreviousIndex + Entries.Count).Detach());

    /// <summary>Returns the size of the whole log up to an index, in bytes.</summary>
    /// <param name="index">Inclusive.</param>
    public long GetSizeUpTo(LogIndex index) => SizeBefore + EntriesBetween(PreviousIndex, index).Size;

    private int CountUpTo(LogIndex index) => (int)Math.Clamp((long)(index.Value - PreviousIndex.Value), 0, Entries.Count);
}
