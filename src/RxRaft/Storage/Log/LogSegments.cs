namespace RxRaft.Storage;

/// <summary>The segments of a log, in order, and which entries the later segments still need from the earlier ones.</summary>
/// <param name="All">
/// Each segment with an index: entries after this index are in this segment or in later ones, not in earlier ones.
/// </param>
internal sealed record LogSegments(Seq<(ulong Number, LogIndex IndexBefore)> All)
{
    /// <summary>No segments.</summary>
    public static readonly LogSegments Empty = new(Seq<(ulong Number, LogIndex IndexBefore)>());

    /// <summary>Adds a segment whose entries follow the given index.</summary>
    public LogSegments Add(ulong number, LogIndex indexBefore) => new(All.Add((number, indexBefore)));

    /// <summary>Applies the first change of the last segment. With a snapshot, it may continue far behind the earlier entries.</summary>
    public LogSegments BeginLastAfter(LogIndex lastKept) => new(All.Init.Add((All.Last.Number, lastKept)).Strict());

    /// <summary>Applies a change that removes the entries after an index. Their replacements are in the last segment.</summary>
    public LogSegments KeepThrough(LogIndex last) =>
        All.IsEmpty || All.ForAll(segment => segment.IndexBefore <= last)
            ? this
            : new(All.Map(segment => (segment.Number, LogIndex.Min(segment.IndexBefore, last))).Strict());

    /// <summary>Separates the segments that a log needs from the obsolete ones.</summary>
    /// <param name="start">The index before the first entry of the log.</param>
    public (LogSegments Needed, Seq<ulong> Obsolete) SplitAt(LogIndex start)
    {
        var count = 0;
        while (count + 1 < All.Count && All[count + 1].IndexBefore <= start) count++;
        return count == 0
            ? (this, [])
            : (new(toSeq(All.Skip(count).ToArray())), toSeq(All.Take(count).Map(segment => segment.Number).ToArray()));
    }
}
