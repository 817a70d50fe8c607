using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Creates filters of the change feed that get their keys from a table, so that no command can be missed.</summary>
/// <remarks>
/// Such a filter must be in <see cref="RaftStateMachine.Queries"/>, as a static field of the state machine is. Every node compares the
/// table before and after each command, which costs what the command has changed. If a command changes more than 10,000 rows, the
/// subscribers of the filter get a reset, which can skip other commands too.
/// </remarks>
public static class RowFilter
{
    /// <summary>The keys of more rows would delay the next command, and take the room of other commands in the window.</summary>
    private const int MaxChangedRows = 10_000;

    /// <summary>Creates a filter whose argument is a key. It includes the commands that add, change or remove its row.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="table">Returns a member of the state, as in <c>(Hall hall) => hall.Seats</c>. Null counts as an empty table.</param>
    /// <param name="createState">Gets a table with only the subscriber's rows, and returns the state that a reset contains.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static FeedFilter<TState, TKey> ByKey<TState, TKey, TRow>(
        string name, Func<TState, Table<TKey, TRow>?> table, Func<Table<TKey, TRow>, TState> createState) where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(createState);
        var getTable = WithoutNull(table);
        return new(name, SelectState, key => TableFormat<TKey, TRow>.EncodeKey(key), FindChanged);

        TState SelectState(TState state, TKey key) => createState(getTable(state).Values.From(key).To(key).ToTable());

        IEnumerable<byte[]>? FindChanged(TState before, TState after) =>
            FindFewDifferences(getTable(before), getTable(after))?.Select(difference => difference.Key.ToArray());
    }

    /// <summary>Creates a filter whose argument is a value of an index. It includes the commands that change a row with it.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="table">Returns a member of the state, as in <c>(Hall hall) => hall.Seats</c>. Null counts as an empty table.</param>
    /// <param name="index">A row counts if it has the value before or after the command.</param>
    /// <param name="createState">Gets a table with only the subscriber's rows, and returns the state that a reset contains.</param>
    /// <exception cref="ArgumentException">The name is empty, or the index is no static member of the type of the rows.</exception>
    public static FeedFilter<TState, TValue> ByIndex<TState, TKey, TRow, TValue>(
        string name, Func<TState, Table<TKey, TRow>?> table, TableIndex<TRow, TValue> index, Func<Table<TKey, TRow>, TState> createState)
        where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(createState);
        var getTable = WithoutNull(table);
        var declared = TableFormat<TKey, TRow>.Indexes[TableFormat<TKey, TRow>.FindIndex(index)];
        return new(name, SelectState, value => declared.Encoding.Encode(value), FindChanged);

        TState SelectState(TState state, TValue value) => createState(getTable(state).By(index, value).ToTable());

        IEnumerable<byte[]>? FindChanged(TState before, TState after)
        {
            var (earlier, later) = (getTable(before), getTable(after));
            var format = later.ChooseFormat(earlier);
            return FindFewDifferences(earlier, later)
                ?.SelectMany(difference => new[] { difference.Before, difference.After }.OfType<PageEntry>())
                .SelectMany(entry => declared.GetValuesIfAny(format.ReadRow(entry.Value.Span)));
        }
    }

    private static List<PageDifference>? FindFewDifferences<TKey, TRow>(Table<TKey, TRow> before, Table<TKey, TRow> after)
        where TKey : notnull
    {
        var differences = after.FindDifferences(before).Take(MaxChangedRows + 1).ToList();
        return differences.Count <= MaxChangedRows ? differences : null;
    }

    private static Func<TState, Table<TKey, TRow>> WithoutNull<TState, TKey, TRow>(Func<TState, Table<TKey, TRow>?> table)
        where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(table);
        return state => table(state) ?? [];
    }
}
