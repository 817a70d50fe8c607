using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>Collects changes of rows, and applies them to the rows, the indexes and the digests of a table. Not thread-safe.</summary>
/// <remarks>It creates new pages only, so an exception changes nothing.</remarks>
internal sealed class TableEdit<TKey, TRow>(TableFormat<TKey, TRow> format, TableContent content, EditKind kind) where TKey : notnull
{
    /// <summary>A batch has so many rows, or a quarter of the table. That limits the memory, and the copies of each page.</summary>
    private const int MinBatchLength = 4_096;

    private readonly List<RowChange> batch = [];
    private readonly List<(int Index, byte[] Value)> uniqueValues = [];
    private TableContent current = content;

    private static DeclaredIndex[] Indexes => TableFormat<TKey, TRow>.Indexes;

    public void Set(TKey key, TRow row)
    {
        var encodedKey = TableFormat<TKey, TRow>.EncodeKey(key);
        row = ReorderedRows.Restore(row);
        var entry = format.Write(key, row);
        if (kind != EditKind.Load) format.RequireStorable(key, row, entry);
        Add(new(new(encodedKey, entry), GetValues(row)));
    }

    /// <summary>Adds an entry that this format has written.</summary>
    public void Set(PageEntry entry) =>
        Add(new(new(entry.Key.ToArray(), entry.Value.ToArray()), Indexes is [] ? [] : GetValues(format.ReadRow(entry.Value.Span))));

    public void Remove(TKey key) => Add(new(new(TableFormat<TKey, TRow>.EncodeKey(key), Value: null), Values: []));

    /// <returns>The same content if nothing has changed.</returns>
    /// <exception cref="ArgumentException">A unique index would have a value twice.</exception>
    public TableContent Complete()
    {
        ApplyBatch();
        foreach (var (index, value) in uniqueValues)
        {
            var entries = current.Indexes[index];
            if (entries.CountBefore(DeclaredIndex.GetUpperBound(value)) - entries.CountBefore(value) > 1)
                throw LoggableMessages.Mark(new ArgumentException($"Two rows would have the same value in the unique index "
                    + $"{Indexes[index].Source}: look the value up with By, and return a refusal"));
        }

        return current;
    }

    /// <remarks>It runs when the row is written, because the source of the rows may change that object afterwards.</remarks>
    private List<byte[]>[] GetValues(TRow row)
    {
        var values = Indexes is [] ? [] : new List<byte[]>[Indexes.Length];
        for (var index = 0; index < values.Length; index++)
            values[index] = IsRule(Indexes[index]) ? Indexes[index].GetValues(row) : Indexes[index].GetValuesIfAny(row);
        return values;
    }

    private void Add(RowChange change)
    {
        batch.Add(change with { Position = batch.Count });
        if (batch.Count >= Math.Max(MinBatchLength, current.Rows.Count / 4)) ApplyBatch();
    }

    private void ApplyBatch()
    {
        batch.Sort();
        var rows = new List<PageChange>(batch.Count);
        var indexes = System.Array.ConvertAll(Indexes, _ => new List<PageChange>());
        ulong[] sums = [.. current.Sums];
        for (var i = 0; i < batch.Count; i++)
        {
            var (change, values) = batch[i];
            if (i + 1 < batch.Count && change.CompareTo(batch[i + 1].Change) == 0)
            {
                RequireNoConflict(change.Value, batch[i + 1].Change.Value);
                continue;       // the last change of a key counts
            }

            var old = current.Rows.Find(change.Key).GetValueOrDefault().Value.Span;
            if (old.SequenceEqual(change.Value)) continue;

            RequireNoConflict(old, change.Value);
            rows.Add(change);
            if (!old.IsEmpty) format.Digests.Add(sums, old, factor: -1);
            if (change.Value is not null) format.Digests.Add(sums, change.Value, factor: 1);
            if (indexes is not []) AddIndexChanges(indexes, change, old, values);
        }

        batch.Clear();
        if (rows is not []) current = new(current.Rows.Apply(CollectionsMarshal.AsSpan(rows)), [.. indexes.Select(ApplyToIndex)], sums);
    }

    private void RequireNoConflict(ReadOnlySpan<byte> existing, ReadOnlySpan<byte> added)
    {
        if (kind == EditKind.Add && !existing.IsEmpty && !format.Digests.HaveEqualContent(existing, added))
            throw LoggableMessages.Mark(new ArgumentException("The table has another row with the same key: to replace it, use SetItem"));
    }

    private void AddIndexChanges(List<PageChange>[] indexes, PageChange change, ReadOnlySpan<byte> oldEntry, List<byte[]>[] values)
    {
        var oldRow = oldEntry.IsEmpty ? default : format.ReadRow(oldEntry);
        for (var index = 0; index < Indexes.Length; index++)
        {
            var declared = Indexes[index];
            var before = oldEntry.IsEmpty ? [] : declared.GetValuesIfAny(oldRow);
            var after = change.Value is null ? [] : values[index];
            foreach (var value in before)
            {
                if (after.BinarySearch(value, ByteOrder.Instance) < 0) indexes[index].Add(CreateRemoval(index, value, change.Key));
            }

            foreach (var value in after)
            {
                if (before.BinarySearch(value, ByteOrder.Instance) >= 0) continue;

                indexes[index].Add(new(DeclaredIndex.CreateEntry(value, change.Key), Value: []));
                if (declared.Definition.IsUnique && IsRule(declared)) uniqueValues.Add((index, value));
            }
        }
    }

    private PageChange CreateRemoval(int index, byte[] value, byte[] rowKey)
    {
        var entry = DeclaredIndex.CreateEntry(value, rowKey);
        return current.Indexes[index].Find(entry) is not null ? new(entry, Value: null) : throw LoggableMessages.Mark(
            new InvalidOperationException($"{Indexes[index].Source} has another value for a row than when the row was added: "
                + "let it depend only on the stored members of the row"));
    }

    /// <summary>Whether an index may refuse a row: as a duplicate, or because its function throws.</summary>
    private bool IsRule(DeclaredIndex index) =>
        kind != EditKind.Load && index.Levels.Added <= TableScope.FeatureLevel && TableScope.FeatureLevel < index.Levels.Removed;

    private PageTree ApplyToIndex(List<PageChange> changes, int index)
    {
        changes.Sort();
        return current.Indexes[index].Apply(CollectionsMarshal.AsSpan(changes));
    }

    /// <param name="Values">Those of the row in each index; empty if the row is removed.</param>
    private readonly record struct RowChange(PageChange Change, List<byte[]>[] Values) : IComparable<RowChange>
    {
        /// <summary>Keeps the changes of one key in their order.</summary>
        public int Position { get; init; }

        public int CompareTo(RowChange other) => Change.CompareTo(other.Change) is not 0 and var order ? order : Position - other.Position;
    }
}

/// <summary>What a <see cref="TableEdit{TKey, TRow}"/> refuses.</summary>
internal enum EditKind
{
    /// <summary>A row that cannot be stored, and a duplicate in a unique index.</summary>
    Set,

    /// <summary>The same, and a key that has another row.</summary>
    Add,

    /// <summary>Nothing, because the rows are stored already. They may be from a dictionary, or older than a unique index.</summary>
    Load,
}
