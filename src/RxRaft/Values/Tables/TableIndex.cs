using System.Collections;
using System.Collections.Generic;

namespace RxRaft;

/// <summary>An index of a <see cref="Table{TKey, TRow}"/>: a second order of its rows, which follows each change. Immutable.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <typeparam name="TValue">What the rows are ordered by: any type that can be a key of a table.</typeparam>
/// <remarks>
/// <para>
/// Declare it as a <c>static readonly</c> field of <typeparamref name="TRow"/>. Every table with such rows then has it. A row whose value
/// is null is not in the index. Rows with equal values are ordered by their keys.
/// </para>
/// <para>
/// Its function must be deterministic, and depend only on the stored members of the row. A node builds its indexes again when it starts
/// with another build. So a release may add, change or delete an index, as long as that changes the outcome of no command or timer.
/// </para>
/// </remarks>
public sealed class TableIndex<TRow, TValue> : ITableIndex
{
    private readonly Func<TRow, IEnumerable<TValue>?> getValues;

    /// <summary>Defines an index with at most one value for a row.</summary>
    /// <param name="value">Returns the value of a row, or null to leave the row out.</param>
    public TableIndex(Func<TRow, TValue?> value)
    {
        ArgumentNullException.ThrowIfNull(value);
        getValues = row => [value(row)!];
    }

    /// <summary>Defines an index with any number of values for a row, such as its tags. The row appears once for each.</summary>
    /// <param name="values">Returns the values of a row. Nulls and repetitions are left out.</param>
    public TableIndex(Func<TRow, IEnumerable<TValue>?> values)
    {
        ArgumentNullException.ThrowIfNull(values);
        getValues = values;
    }

    /// <summary>Whether a change is refused if it gives a row the value of another row. By default false.</summary>
    /// <remarks>
    /// That is a replicated rule, and a part of the contract. So a later release adds a unique index with a
    /// <see cref="FeatureLevelAttribute"/> on its field. Duplicates from before that level stay.
    /// </remarks>
    public bool IsUnique { get; init; }

    Type ITableIndex.ValueType => typeof(TValue);

    IEnumerable? ITableIndex.GetValues(object? row) => getValues((TRow)row!);
}

/// <summary>A <see cref="TableIndex{TRow, TValue}"/> of any types.</summary>
internal interface ITableIndex
{
    bool IsUnique { get; }

    Type ValueType { get; }

    IEnumerable? GetValues(object? row);
}
