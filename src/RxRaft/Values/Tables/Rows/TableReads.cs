using System.Collections.Generic;

namespace RxRaft;

/// <summary>Notes which keys of which tables this thread reads, so that a live query needs to run only when one of them changes.</summary>
/// <remarks>
/// Convex finds the dependencies of its queries in this way. A table is known only by its type, and a key only by its hash: if two are
/// confused, a query runs once more. Not thread-safe.
/// </remarks>
internal sealed class TableReads
{
    /// <summary>The number that stands for the keys of a table, beside those of its indexes.</summary>
    public const int NoIndex = -1;

    /// <summary>Each further read counts as one of its whole table.</summary>
    private const int MaxReads = 256;

    [ThreadStatic]
    private static TableReads? current;

    /// <summary>Tables that the query has made from a range. That range is noted, and they depend on nothing else.</summary>
    private readonly List<ITable> copies = [];

    /// <summary>Null unless this thread runs a live query.</summary>
    public static TableReads? Current { get => current; set => current = value; }

    /// <summary>The hashes of the keys, of the values of indexes, and of the whole tables that were read.</summary>
    public System.Collections.Generic.HashSet<ulong> Points { get; } = [];

    public List<KeyInterval> Intervals { get; } = [];

    /// <summary>The indexes that were read.</summary>
    public System.Collections.Generic.HashSet<ulong> Spaces { get; } = [];

    /// <summary>Returns the hash of the keys of a table, or of one of its indexes. As a point, the former means the whole table.</summary>
    public static ulong GetSpace(ITable table, int index) => StableHash.Add((ulong)table.GetType().GetHashCode(), (ulong)index);

    public static ulong GetPoint(ulong space, ReadOnlySpan<byte> key) => StableHash.Add(space, StableHash.Compute(key));

    public void Clear()
    {
        Points.Clear();
        Intervals.Clear();
        Spaces.Clear();
        copies.Clear();
    }

    public void AddCopy(ITable table)
    {
        if (copies.Count < MaxReads) copies.Add(table);
    }

    public void AddTable(ITable table)
    {
        if (!IsCopy(table)) Points.Add(GetSpace(table, NoIndex));
    }

    public void AddPoint(ITable table, int index, ReadOnlySpan<byte> key)
    {
        if (TryAddSpace(table, index) is { } space) Points.Add(GetPoint(space, key));
    }

    /// <returns>The interval, which a reader that stops early may shorten; null if it is not kept.</returns>
    public KeyInterval? AddInterval(ITable table, int index, byte[] start, byte[]? end)
    {
        if (TryAddSpace(table, index) is not { } space) return null;

        Intervals.Add(new(space) { Start = start, End = end });
        return Intervals[^1];
    }

    private bool IsCopy(ITable table) => copies.Count > 0 && copies.Exists(copy => ReferenceEquals(copy, table));

    private ulong? TryAddSpace(ITable table, int index)
    {
        if (IsCopy(table) || Points.Count + Intervals.Count >= MaxReads)
        {
            AddTable(table);
            return null;
        }

        var space = GetSpace(table, index);
        if (index != NoIndex) Spaces.Add(space);
        return space;
    }
}
