using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Creates a <see cref="Table{TKey, TRow}"/>, and narrows its ranges.</summary>
public static class Tables
{
    /// <summary>Creates a table with some rows. Collection expressions call it.</summary>
    /// <inheritdoc cref="Table{TKey, TRow}.Add" path="/exception"/>
    public static Table<TKey, TRow> Create<TKey, TRow>(params ReadOnlySpan<KeyValuePair<TKey, TRow>> items) where TKey : notnull =>
        items.IsEmpty ? Table<TKey, TRow>.Empty : items.ToArray().ToTable();

    /// <summary>Creates a table with the items of a dictionary.</summary>
    /// <inheritdoc cref="Table{TKey, TRow}.Add" path="/exception"/>
    public static Table<TKey, TRow> ToTable<TKey, TRow>(this IEnumerable<KeyValuePair<TKey, TRow>> items) where TKey : notnull =>
        Table<TKey, TRow>.Empty.AddRange(items);

    /// <summary>Creates a table with some rows, and the key that a function returns for each.</summary>
    /// <inheritdoc cref="Table{TKey, TRow}.Add" path="/exception"/>
    public static Table<TKey, TRow> ToTable<TKey, TRow>(this IEnumerable<TRow> rows, Func<TRow, TKey> getKey) where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(rows);
        ArgumentNullException.ThrowIfNull(getKey);
        return rows.Select(row => KeyValuePair.Create(getKey(row), row)).ToTable();
    }

    /// <summary>Narrows a range of pairs to those with one first item, such as the orders of one customer by their time.</summary>
    /// <returns>The rows in the same order. The bounds of that range are values of the second item.</returns>
    public static RowRange<TSecond, TKey, TRow> StartingWith<TFirst, TSecond, TKey, TRow>(
        this RowRange<(TFirst, TSecond), TKey, TRow> range, TFirst first) where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(range);
        return range.WithFirstItem<TFirst, TSecond>(first);
    }
}
