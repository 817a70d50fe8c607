using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Observes the rows of a table.</summary>
public static class RowObservations
{
    /// <summary>Observes a query that returns a table: first all its rows, and then each set of added, updated and removed rows.</summary>
    /// <param name="client">At a node, or remote.</param>
    /// <param name="rows">A query with its argument. It returns a table of the state, or <c>ToTable()</c> of a range.</param>
    /// <returns>
    /// A cold observable that ends as <see cref="IRaftClient{TState}.Observe"/> does. Only its first item is a reset, and may be empty.
    /// </returns>
    /// <remarks>
    /// Each item leads from one state to a later one, also across a failover or a restore. A slow subscriber gets the changes of several
    /// commands as one item. A remote client keeps the serialized rows in its memory, and receives only those that have changed.
    /// </remarks>
    public static IObservable<RowChanges<TKey, TRow>> ObserveChanges<TState, TKey, TRow>(
        this IRaftClient<TState> client, IRaftView<TState, Table<TKey, TRow>> rows) where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(client);
        var tables = client.Observe(rows);
        return Observable.Defer(() => tables.Select(new RowTracker<TKey, TRow>().MoveTo).Where(changes => changes is not null))!;
    }
}

/// <summary>Turns the versions of a table into their changes. Not thread-safe.</summary>
internal sealed class RowTracker<TKey, TRow> where TKey : notnull
{
    private Table<TKey, TRow>? latest;

    /// <returns>Null if a later change has undone an earlier one.</returns>
    public RowChanges<TKey, TRow>? MoveTo(Table<TKey, TRow> table)
    {
        var changes = latest is null ? new() { Added = table, IsReset = true } : table.GetChangesSince(latest);
        latest = table;
        return changes is { IsReset: false, Added.IsEmpty: true, Updated.IsEmpty: true, Removed.IsEmpty: true } ? null : changes;
    }
}
