using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;

namespace RxRaft;

/// <summary>Some rows of a table, in the order of their keys or of an index. It reads only the rows that you take. Immutable.</summary>
/// <typeparam name="TOrder">The type of the keys, or of the values of the index.</typeparam>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <remarks>Its bounds mean the same after <see cref="Reverse"/>: <c>From</c> is always the lower one.</remarks>
[SuppressMessage("Naming", "CA1710", Justification = "A range is the usual name")]
public sealed class RowRange<TOrder, TKey, TRow> : IReadOnlyCollection<TRow>, IRowRange where TKey : notnull
{
    private const int CheckBytes = sizeof(uint);

    private readonly Table<TKey, TRow> table;
    private readonly int index;
    private readonly RowBounds bounds;

    internal RowRange(Table<TKey, TRow> table, int index) : this(table, index, new(Start: [], End: null)) { }

    private RowRange(Table<TKey, TRow> table, int index, RowBounds bounds) =>
        (this.table, this.index, this.bounds) = (table, index, bounds);

    /// <summary>The number of rows. It reads none of them.</summary>
    public int Count
    {
        get
        {
            NoteRead();
            var (start, end) = FindPositions();
            return Math.Max(0, end - start);
        }
    }

    /// <summary>The keys of the rows, in the same order.</summary>
    public IEnumerable<TKey> Keys => GetEntries().Select(entry => table.Format.ReadKey(entry.Value.Span));

    private bool IsOfIndex => index != TableReads.NoIndex;

    private PageTree Tree => IsOfIndex && table.Rows.Count > 0 ? table.Content.Indexes[index] : table.Rows;

    /// <summary>Tells the cursors of this order from other texts.</summary>
    private uint CursorTag => (uint)StableHash.Compute(IsOfIndex ? TableFormat<TKey, TRow>.Indexes[index].StoredName : "");

    /// <summary>Leaves out the rows below a value.</summary>
    public RowRange<TOrder, TKey, TRow> From(TOrder value) => StartAt(Encode(value));

    /// <summary>Leaves out the rows with a value, and those below it.</summary>
    public RowRange<TOrder, TKey, TRow> After(TOrder value) => StartAt(DeclaredIndex.GetUpperBound(Encode(value)));

    /// <summary>Leaves out the rows above a value.</summary>
    public RowRange<TOrder, TKey, TRow> To(TOrder value) => EndAt(DeclaredIndex.GetUpperBound(Encode(value)));

    /// <summary>Leaves out the rows with a value, and those above it.</summary>
    public RowRange<TOrder, TKey, TRow> Before(TOrder value) => EndAt(Encode(value));

    /// <summary>Returns the same rows in the opposite order.</summary>
    public RowRange<TOrder, TKey, TRow> Reverse() => new(table, index, bounds with { IsReversed = !bounds.IsReversed });

    /// <summary>Returns the first rows, or those that follow an earlier page.</summary>
    /// <param name="take">The greatest number of rows, at least 1.</param>
    /// <param name="after">The <see cref="RowPage{TRow}.Next"/> of the earlier page; null or empty for the first page.</param>
    /// <exception cref="ArgumentException">The number is below 1, or the text is no cursor of this order.</exception>
    /// <remarks>
    /// A cursor names the last row of its page, so other changes of the table neither repeat nor skip a row. It is valid at each node,
    /// and reaches no row outside this range. It contains the key of that row and its value in the index, without encryption.
    /// </remarks>
    public RowPage<TRow> GetPage(int take, string? after = null)
    {
        if (take < 1) throw LoggableMessages.Mark(new InvalidPageException("A page must have at least 1 row", nameof(take)));

        var rest = string.IsNullOrEmpty(after) ? this : Skip(ReadCursor(after));
        var entries = rest.GetOwnEntries().Take(take == int.MaxValue ? take : take + 1).ToList();
        var next = entries.Count > take ? WriteCursor(entries[take - 1].Key.Span) : null;
        return new() { Rows = [.. entries.Take(take).Select(entry => table.Format.ReadRow(FindRow(entry).Value.Span))], Next = next };
    }

    /// <summary>Returns a table with these rows, in the order of their keys. Let a query return it to observe their changes.</summary>
    /// <remarks>A range of keys shares the pages of its table. The rows of an index are copied, but not read.</remarks>
    public Table<TKey, TRow> ToTable()
    {
        NoteRead();
        var (start, end) = FindPositions();
        var copy = new Table<TKey, TRow>(table.Format, IsOfIndex ? CopyRows(start, end) : table.Rows.Slice(start, end));
        TableReads.Current?.AddCopy(copy);
        return copy;
    }

    /// <inheritdoc/>
    public IEnumerator<TRow> GetEnumerator() => GetEntries().Select(entry => table.Format.ReadRow(entry.Value.Span)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal RowRange<TOrder, TKey, TRow> At(TOrder value)
    {
        var encoded = Encode(value);
        return new(table, index, new(encoded, DeclaredIndex.GetUpperBound(encoded)) { Value = encoded });
    }

    /// <summary>Returns the rows whose value is a pair with one first item, as a range of the second item.</summary>
    internal RowRange<TSecond, TKey, TRow> WithFirstItem<TFirst, TSecond>(TFirst first)
    {
        byte[] prefix = [.. bounds.Prefix, .. KeyEncoding.For(typeof(TFirst)).Encode(first)];
        var rows = new RowRange<TSecond, TKey, TRow>(table, index, bounds with { Prefix = prefix }).StartAt(prefix);
        return RowBounds.FindEndOfPrefix(prefix) is { } end ? rows.EndAt(end) : rows;
    }

    /// <summary>Returns the entries of the rows.</summary>
    internal IEnumerable<PageEntry> GetEntries() => GetOwnEntries().Select(FindRow);

    /// <summary>Returns the entries of the table or of the index. A reader that stops early depends only on those that it got.</summary>
    private IEnumerable<PageEntry> GetOwnEntries()
    {
        var (read, last) = (NoteRead(), default(PageEntry?));
        var (start, end) = FindPositions();
        try
        {
            foreach (var entry in Tree.GetEntries(start, end, bounds.IsReversed))
            {
                last = entry;
                yield return entry;
            }

            last = null;
        }
        finally
        {
            if (read is not null && last is { Key: var key })
                (read.Start, read.End) = bounds.IsReversed ? (key.ToArray(), read.End) : (read.Start, GetSuccessor(key.Span));
        }
    }

    private static byte[] GetSuccessor(ReadOnlySpan<byte> key) => [.. key, 0];

    private byte[] Encode(TOrder value) => [.. bounds.Prefix, .. KeyEncoding.For(typeof(TOrder)).Encode(value)];

    private PageEntry FindRow(PageEntry entry) => IsOfIndex ? table.Rows.Find(DeclaredIndex.GetRowKey(entry.Key.Span))!.Value : entry;

    private (int Start, int End) FindPositions() =>
        (Tree.CountBefore(bounds.Start), bounds.End is null ? Tree.Count : Tree.CountBefore(bounds.End));

    private KeyInterval? NoteRead()
    {
        if (bounds.Value is null) return TableReads.Current?.AddInterval(table, index, bounds.Start, bounds.End);

        TableReads.Current?.AddPoint(table, index, bounds.Value);
        return null;
    }

    private RowRange<TOrder, TKey, TRow> StartAt(byte[] start) =>
        ByteOrder.Instance.Compare(start, bounds.Start) > 0 ? new(table, index, bounds with { Start = start }) : this;

    private RowRange<TOrder, TKey, TRow> EndAt(byte[] end) =>
        bounds.End is null || ByteOrder.Instance.Compare(end, bounds.End) < 0 ? new(table, index, bounds with { End = end }) : this;

    private RowRange<TOrder, TKey, TRow> Skip(byte[] lastKey) => bounds.IsReversed ? EndAt(lastKey) : StartAt(GetSuccessor(lastKey));

    private PageTree CopyRows(int start, int end)
    {
        var rows = new SortedDictionary<byte[], byte[]>(ByteOrder.Instance);        // an index may have a row several times
        foreach (var row in Tree.GetEntries(start, end).Select(FindRow)) rows[row.Key.ToArray()] = row.Value.ToArray();
        return default(PageTree).Apply([.. rows.Select(row => new PageChange(row.Key, row.Value))]);
    }

    private string WriteCursor(ReadOnlySpan<byte> key)
    {
        byte[] cursor = [0, 0, 0, 0, .. key];
        BinaryPrimitives.WriteUInt32LittleEndian(cursor, ComputeCheck(key));
        return Base64Url.EncodeToString(cursor);
    }

    private byte[] ReadCursor(string after)
    {
        var cursor = Base64Url.IsValid(after) ? Base64Url.DecodeFromChars(after) : [];
        var key = cursor.Length > CheckBytes ? cursor[CheckBytes..] : [];
        return key is not [] && BinaryPrimitives.ReadUInt32LittleEndian(cursor) == ComputeCheck(key)
            ? key
            : throw LoggableMessages.Mark(new InvalidPageException(
                "The text is no cursor of these rows: pass the Next of an earlier page, or null for the first page", nameof(after)));
    }

    private uint ComputeCheck(ReadOnlySpan<byte> key) => CursorTag ^ (uint)StableHash.Compute(key);
}

/// <summary>A mistake of the caller of a query, and not of the query.</summary>
internal sealed class InvalidPageException(string message, string parameter) : ArgumentException(message, parameter);

/// <summary>A <see cref="RowRange{TOrder, TKey, TRow}"/> of any types.</summary>
internal interface IRowRange;
