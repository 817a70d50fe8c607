using System.Collections;
using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>An immutable, sorted dictionary for a large state, with indexes. It keeps its rows serialized. Thread-safe.</summary>
/// <typeparam name="TKey">
/// A string, a number, an enum, a <see cref="Guid"/>, a time, or a record or tuple of these. Strings are ordered as by
/// <see cref="StringComparer.Ordinal"/>, and records by their members, in the order of the declaration. <c>Equals</c> is not used.
/// </typeparam>
/// <typeparam name="TRow">An immutable type of at most 1 MiB as JSON. It declares each <see cref="TableIndex{TRow, TValue}"/>.</typeparam>
/// <remarks>
/// <para>
/// Each read creates a new object for its row, and each change serializes the row, with the JSON options of the state machine. In return,
/// snapshots, restarts and garbage collections touch no row, and a live query runs only when a row changes that it has read.
/// </para>
/// <para>
/// It is stored like an <c>ImmutableDictionary</c>, so a release can replace one by the other. Two tables are equal if they have equal
/// keys, and their rows have equal stored members.
/// </para>
/// </remarks>
[CollectionBuilder(typeof(Tables), nameof(Tables.Create))]
[DebuggerDisplay("Count = {Count}")]
[SuppressMessage("Naming", "CA1710", Justification = "It has the name of its counterpart in a database")]
[SuppressMessage("Design", "CA1000", Justification = "The immutable collections of .NET have the same member Empty")]
public sealed class Table<TKey, TRow> : IReadOnlyDictionary<TKey, TRow>, IEquatable<Table<TKey, TRow>>, ITable where TKey : notnull
{
    // All fields are at their defaults in an empty table: see TableTypes.CreateEmpty.
    private readonly TableFormat<TKey, TRow>? format;
    private readonly PageTree rows;
    private TableContent? content;

    internal Table(TableFormat<TKey, TRow>? format, PageTree rows) => (this.format, this.rows) = (format, rows);

    internal Table(TableFormat<TKey, TRow> format, TableContent content) : this(format, content.Rows) => this.content = content;

    /// <summary>The table without rows. <c>[]</c> means the same.</summary>
    public static Table<TKey, TRow> Empty { get; } = new(format: null, default(PageTree));

    /// <summary>The number of rows. It takes no time.</summary>
    public int Count => ReadAll().Count;

    /// <summary>Whether it has no rows.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>The keys, in their order.</summary>
    public IEnumerable<TKey> Keys => Values.Keys;

    /// <summary>The rows, in the order of their keys. Narrow that range with <c>From</c> and <c>To</c>, or take a page of it.</summary>
    public RowRange<TKey, TKey, TRow> Values => new(this, TableReads.NoIndex);

    IEnumerable<TRow> IReadOnlyDictionary<TKey, TRow>.Values => Values;

    PageTree ITable.Rows => rows;

    TableContent ITable.Content => Content;

    long ITable.Bytes => content?.Bytes ?? rows.Bytes;

    bool ITable.MayHaveHashOrder => rows.Count > 0 && Format.HasSetsOrMaps;

    RowDigests ITable.Digests => Format.Digests;

    DeclaredIndex[] ITable.Indexes => TableFormat<TKey, TRow>.Indexes;

    internal TableFormat<TKey, TRow> Format => format ?? TableFormat<TKey, TRow>.Default;

    internal PageTree Rows => rows;

    internal TableContent Content => content ??= BuildContent();

    /// <summary>Returns the row of a key.</summary>
    /// <exception cref="KeyNotFoundException">The table lacks the key.</exception>
    public TRow this[TKey key] =>
        TryGetValue(key, out var row) ? row : throw new KeyNotFoundException($"The table has no row with the key '{key}'");

    /// <summary>Returns whether two tables are equal.</summary>
    public static bool operator ==(Table<TKey, TRow>? left, Table<TKey, TRow>? right) => Equals(left, right);

    /// <summary>Returns whether two tables differ.</summary>
    public static bool operator !=(Table<TKey, TRow>? left, Table<TKey, TRow>? right) => !Equals(left, right);

    /// <summary>Returns whether the table has a key, without reading its row.</summary>
    public bool ContainsKey(TKey key) => Find(key) is not null;

    /// <summary>Finds the row of a key.</summary>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TRow value)
    {
        var entry = Find(key);
        value = entry is { Value: var bytes } ? Format.ReadRow(bytes.Span) : default;
        return entry is not null;
    }

    /// <summary>Returns the rows that are in an index, in its order.</summary>
    /// <exception cref="ArgumentException">The index is no static member of <typeparamref name="TRow"/>.</exception>
    public RowRange<TValue, TKey, TRow> By<TValue>(TableIndex<TRow, TValue> index) => new(this, TableFormat<TKey, TRow>.FindIndex(index));

    /// <summary>Returns the rows that have one value in an index, in the order of their keys.</summary>
    /// <inheritdoc cref="By{TValue}(TableIndex{TRow, TValue})" path="/exception"/>
    public RowRange<TValue, TKey, TRow> By<TValue>(TableIndex<TRow, TValue> index, TValue value) => By(index).At(value);

    /// <summary>Returns a table in which a key has a row, whether or not it had one before.</summary>
    /// <returns>This table if it has that row already.</returns>
    /// <exception cref="ArgumentException">
    /// The row is too large or too deep, would be read back as another one, or has the value of another row in a unique index.
    /// </exception>
    public Table<TKey, TRow> SetItem(TKey key, TRow row) => SetItems([new(key, row)]);

    /// <summary>Sets several rows, which is faster than one by one. The last row of a key counts.</summary>
    /// <inheritdoc cref="SetItem" path="/exception"/>
    /// <remarks>Unique indexes are checked at the end, so rows can swap their values.</remarks>
    public Table<TKey, TRow> SetItems(IEnumerable<KeyValuePair<TKey, TRow>> items) => Edit(items, EditKind.Set, Set);

    /// <summary>Like <see cref="SetItem"/>, but refuses to replace a row by another one.</summary>
    /// <exception cref="ArgumentException">The key has another row, or <see cref="SetItem"/> would refuse the row.</exception>
    public Table<TKey, TRow> Add(TKey key, TRow row) => AddRange([new(key, row)]);

    /// <summary>Like <see cref="SetItems"/>, but refuses to replace a row by another one.</summary>
    /// <inheritdoc cref="Add" path="/exception"/>
    public Table<TKey, TRow> AddRange(IEnumerable<KeyValuePair<TKey, TRow>> items) => Edit(items, EditKind.Add, Set);

    /// <summary>Returns a table without a key; this table if it lacks the key.</summary>
    public Table<TKey, TRow> Remove(TKey key) => RemoveRange([key]);

    /// <summary>Returns a table without some keys.</summary>
    public Table<TKey, TRow> RemoveRange(IEnumerable<TKey> keys) => Edit(keys, EditKind.Set, static (edit, key) => edit.Remove(key));

    /// <summary>Returns a table without rows.</summary>
    public Table<TKey, TRow> Clear() => new(format, default(PageTree));

    /// <summary>Returns what has changed since an earlier version of this table.</summary>
    /// <remarks>The time depends on the number of changes, if one table was made from the other. Otherwise all rows are compared.</remarks>
    public RowChanges<TKey, TRow> GetChangesSince(Table<TKey, TRow> earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        List<PageChange> added = [], updated = [], removed = [];
        foreach (var difference in FindDifferences(earlier))
        {
            var changes = difference.Before is null ? added : difference.After is null ? removed : updated;
            changes.Add(new(difference.Key.ToArray(), (difference.After ?? difference.Before)!.Value.Value.ToArray()));
        }

        return new() { Added = Create(added), Updated = Create(updated), Removed = Create(removed) };

        Table<TKey, TRow> Create(List<PageChange> changes) => new(ChooseFormat(earlier), default(PageTree).Apply([.. changes]));
    }

    /// <summary>Returns the keys and rows, in the order of the keys.</summary>
    public IEnumerator<KeyValuePair<TKey, TRow>> GetEnumerator() => Values.GetEntries().Select(Format.Read).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public bool Equals([NotNullWhen(true)] Table<TKey, TRow>? other) => other is not null && Count == other.Count
        && FindDifferences(other).All(difference => difference is ({ } before, { } after)
            && Format.Digests.HaveEqualContent(before.Value.Span, after.Value.Span));

    /// <inheritdoc/>
    public override bool Equals([NotNullWhen(true)] object? obj) => Equals(obj as Table<TKey, TRow>);

    /// <inheritdoc/>
    public override int GetHashCode() => Count;

    /// <summary>Returns the number of rows, such as <c>Table of 3 Order</c>.</summary>
    public override string ToString() => TextFormat.Invariant($"Table of {Count} {typeof(TRow).GetPlainName()}");

    object? ITable.ReadRow(ReadOnlySpan<byte> entry) => Format.ReadRow(entry);

    void ITable.RequireReadable(PageTree earlier)
    {
        foreach (var difference in PageDifference.FindAll(earlier, rows))
            if (difference.After is { } entry) Format.RequireReadable(entry);
    }

    ITable ITable.InFormat(JsonSerializerOptions options) => InFormat(TableFormat<TKey, TRow>.For(options));

    ITable ITable.WithRows(PageTree rows, JsonSerializerOptions options) =>
        new Table<TKey, TRow>(TableFormat<TKey, TRow>.For(options), rows);

    JsonConverter ITable.CreateConverter(TableConverters settings) => new TableConverter<TKey, TRow>(settings);

    internal Table<TKey, TRow> InFormat(TableFormat<TKey, TRow> wanted)
    {
        if (wanted == format) return this;

        var edit = new TableEdit<TKey, TRow>(wanted, wanted.Empty, EditKind.Load);
        foreach (var entry in rows.GetEntries(0, rows.Count)) Set(edit, Format.Read(entry));
        return new(wanted, edit.Complete());
    }

    /// <summary>Returns the format for a comparison with another table. That of <c>[]</c> lacks the converters of any rows.</summary>
    internal TableFormat<TKey, TRow> ChooseFormat(Table<TKey, TRow> other) => rows.Count == 0 ? other.Format : Format;

    /// <summary>Returns the entries that differ from those of another table, in the format of <see cref="ChooseFormat"/>.</summary>
    internal IEnumerable<PageDifference> FindDifferences(Table<TKey, TRow> earlier)
    {
        earlier.ReadAll();
        return PageDifference.FindAll(earlier.InFormat(ChooseFormat(earlier)).rows, ReadAll());
    }

    private static void Set(TableEdit<TKey, TRow> edit, KeyValuePair<TKey, TRow> item) => edit.Set(item.Key, item.Value);

    private PageTree ReadAll()
    {
        TableReads.Current?.AddTable(this);
        return rows;
    }

    private PageEntry? Find(TKey key)
    {
        var encoded = TableFormat<TKey, TRow>.EncodeKey(key);
        TableReads.Current?.AddPoint(this, TableReads.NoIndex, encoded);
        return rows.Find(encoded);
    }

    private Table<TKey, TRow> Edit<T>(IEnumerable<T> items, EditKind kind, Action<TableEdit<TKey, TRow>, T> add)
    {
        ArgumentNullException.ThrowIfNull(items);
        ReadAll();
        var table = InFormat(TableScope.Options is { } options ? TableFormat<TKey, TRow>.For(options) : Format);
        var edit = new TableEdit<TKey, TRow>(table.Format, table.Content, kind);
        foreach (var item in items) add(edit, item);
        var edited = edit.Complete();
        return ReferenceEquals(edited, table.Content) ? this : new(table.Format, edited);
    }

    private TableContent BuildContent()
    {
        var edit = new TableEdit<TKey, TRow>(Format, Format.Empty, EditKind.Load);
        foreach (var entry in rows.GetEntries(0, rows.Count)) edit.Set(entry);
        return edit.Complete() with { Rows = rows };
    }
}
