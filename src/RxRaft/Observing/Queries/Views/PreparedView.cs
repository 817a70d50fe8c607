using System.Collections.Immutable;
using System.Linq;

namespace RxRaft;

/// <summary>A view whose arguments are serialized. Two are equal if they ask for the same results.</summary>
internal sealed class PreparedView<TState, T>
{
    private readonly IRaftView<TState, T> view;
    private readonly ImmutableArray<ViewItem> items;
    private readonly QuerySerializers serializers;

    /// <exception cref="ArgumentException">The view is null, or an argument or a result cannot be serialized.</exception>
    public PreparedView(IRaftView<TState, T> view, QuerySerializers serializers)
    {
        ArgumentNullException.ThrowIfNull(view);
        (this.view, items, this.serializers) = (view, view.Items, serializers);
        Calls = new QueryCall[items.Length];
        for (var position = 0; position < items.Length; position++) Calls[position] = items[position].Serialize(serializers);
    }

    /// <summary>The <i>position</i> of a result is that of its call here.</summary>
    public QueryCall[] Calls { get; }

    public object? ReadResult(int position, ReadOnlyMemory<byte> bytes) => items[position].ReadResult(bytes, serializers);

    /// <inheritdoc cref="ViewItem.TableType"/>
    public Type? GetTableType(int position) => items[position].TableType;

    /// <summary>Returns the table with the rows that a node has sent, or throws if one of them cannot be read.</summary>
    /// <param name="checkedRows">These need no check. They are replaced by the new rows.</param>
    public ITable CreateTable(int position, PageTree rows, ref PageTree checkedRows)
    {
        var table = TableTypes.CreateEmpty(GetTableType(position)!).WithRows(rows, serializers.StateOptions);
        table.RequireReadable(checkedRows);
        checkedRows = rows;
        return table;
    }

    /// <summary>Creates the value from the results, in the order of their positions.</summary>
    public T Build(ReadOnlySpan<object?> results) => view.Build(results);

    public override bool Equals(object? obj) => obj is PreparedView<TState, T> other && Enumerable.SequenceEqual(Calls, other.Calls);

    public override int GetHashCode() => Calls.Aggregate(0, HashCode.Combine);
}
