using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>A named part of the feed, which a node selects before it sends anything. Nodes and clients share its definition.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <remarks>
/// Pass it to <c>ServeClients</c>, like a query. Its functions run at a node, on a thread of RxRaft, and must not change their arguments.
/// They delay the other subscriptions of the same client. If one throws, the subscription fails. The function <c>keys</c> runs for all
/// subscribers of its filter together, so it delays or fails them all.
/// </remarks>
public sealed class FeedFilter<TState, TCommand, TResult, TArgument> : RaftQuery, IFeedFilter<TState, TCommand, TResult>
{
    private readonly Func<TState, TArgument, TState> selectState;
    private readonly Func<TCommand, TResult, TArgument, bool> includes;
    private readonly CommandKeys<TCommand, TResult>? getKeys;

    /// <summary>Defines a filter whose predicate runs for each command and each subscriber.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="selectState">Returns the part of the state that a reset contains.</param>
    /// <param name="includes">Whether the subscriber gets a command. It should be true for all that change its part of the state.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public FeedFilter(string name, Func<TState, TArgument, TState> selectState, Func<TCommand, TResult, TArgument, bool> includes)
        : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(selectState);
        ArgumentNullException.ThrowIfNull(includes);
        this.selectState = selectState;
        this.includes = includes;
    }

    /// <summary>Defines a filter with keys. A command then wakes only the subscribers that get it, however many others there are.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="selectState">Returns the part of the state that a reset contains.</param>
    /// <param name="keys">Returns the arguments whose subscribers get a command. They are compared with <c>Equals</c>.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public FeedFilter(string name, Func<TState, TArgument, TState> selectState, Func<TCommand, TResult, IEnumerable<TArgument>> keys)
        : this(name, selectState, (command, result, argument) => ChangeKey.From(keys(command, result)).Contains(new(argument)))
    {
        ArgumentNullException.ThrowIfNull(keys);
        getKeys = (command, result) => ChangeKey.From(keys(command, result));
    }

    /// <summary>Converts the argument. By default null: it is JSON with the options of the state machine.</summary>
    public ISerializer<TArgument>? ArgumentSerializer { get; init; }

    internal override Type StateType => typeof(TState);

    internal override void RequireSerializable(QuerySerializers serializers) => _ = serializers.ForArgument(this);

    BoundFilter<TState, TCommand, TResult> IFeedFilter<TState, TCommand, TResult>.Bind(
        ReadOnlyMemory<byte> argument, QuerySerializers serializers)
    {
        var serializer = serializers.ForArgument(this);
        var value = serializer.Deserialize(argument);
        return new(state => selectState(state, value), (command, result) => includes(command, result, value))
        {
            Keyed = getKeys is null ? null : (ChangeKey.CreateChecked(value, serializer.Deserialize(argument)), getKeys),
        };
    }

    internal override Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument, QuerySerializers serializers) =>
        throw RefuseAsQuery();

    internal override LiveResult BindResult(Fingerprint argument, QuerySerializers serializers) => throw RefuseAsQuery();

    private static InvalidOperationException RefuseAsQuery() => new("This is the name of a filter, which only a feed can use");
}

/// <summary>A <see cref="FeedFilter{TState, TCommand, TResult, TArgument}"/> of any types.</summary>
internal interface IFeedFilter;

/// <summary>A <see cref="FeedFilter{TState, TCommand, TResult, TArgument}"/> with any type of argument.</summary>
internal interface IFeedFilter<TState, TCommand, TResult> : IFeedFilter
{
    /// <summary>Reads an argument.</summary>
    BoundFilter<TState, TCommand, TResult> Bind(ReadOnlyMemory<byte> argument, QuerySerializers serializers);
}
