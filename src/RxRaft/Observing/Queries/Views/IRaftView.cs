using System.Collections.Immutable;

namespace RxRaft;

/// <summary>Queries with their arguments, which are read or observed as one: all results come from the same state. Immutable.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="T">What the caller gets.</typeparam>
/// <remarks>
/// Create one with <c>query.For(argument)</c>, <c>query.ForEach(arguments)</c> or <c>RaftView.Combine</c>. A query without an argument
/// already is one. The nodes need to know only its queries. Only RxRaft implements this interface.
/// </remarks>
public interface IRaftView<TState, T>
{
    internal ImmutableArray<ViewItem> Items { get; }

    /// <summary>Runs the queries on a state, on this thread and without a cluster, as in a test. It throws what they throw.</summary>
    T Evaluate(TState state);

    /// <summary>Creates the value from one result for each of the <see cref="Items"/>.</summary>
    internal T Build(ReadOnlySpan<object?> results);
}

/// <summary>One query of a view, with its argument.</summary>
internal abstract class ViewItem
{
    /// <exception cref="ArgumentException">The argument or the result cannot be serialized.</exception>
    public abstract QueryCall Serialize(QuerySerializers serializers);

    public abstract object? ReadResult(ReadOnlyMemory<byte> bytes, QuerySerializers serializers);

    /// <summary>The type of the result if it is a table, which an observer gets without serializing it.</summary>
    public virtual Type? TableType => null;
}

/// <summary>The view of one query.</summary>
internal sealed class QueryView<TState, TArgument, T>(RaftQuery<TState, TArgument, T> query, TArgument argument)
    : ViewItem, IRaftView<TState, T>
{
    public ImmutableArray<ViewItem> Items => [this];

    public override Type? TableType => TableTypes.IsTable(typeof(T)) ? typeof(T) : null;

    public T Evaluate(TState state) => query.Evaluate(state, argument);

    public T Build(ReadOnlySpan<object?> results) => (T)results[0]!;

    public override QueryCall Serialize(QuerySerializers serializers)
    {
        query.RequireSerializable(serializers);
        return QueryCall.Create(query, argument, serializers.ForArgument(query));
    }

    public override object? ReadResult(ReadOnlyMemory<byte> bytes, QuerySerializers serializers)
    {
        using var culture = InvariantScope.Enter();     // the node has written it so
        return serializers.ForResult(query).ReadAnswer(bytes);
    }
}
