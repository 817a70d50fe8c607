using System.Buffers;

namespace RxRaft;

/// <summary>A named part of the feed, which a node selects before it sends anything. Nodes and clients share its definition.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <remarks>
/// Pass it to <c>ServeClients</c>, like a query. Its functions run at a node, on a thread of RxRaft, and must not change their arguments.
/// They delay the other subscriptions of the same client. If one throws, the subscription fails.
/// </remarks>
public sealed class FeedFilter<TState, TCommand, TResult, TArgument> : RaftQuery, IFeedFilter<TState, TCommand, TResult>
{
    private readonly Func<TState, TArgument, TState> selectState;
    private readonly Func<TCommand, TResult, TArgument, bool> includes;

    /// <summary>Defines a filter.</summary>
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

    /// <summary>Converts the argument. By default JSON.</summary>
    public ISerializer<TArgument> ArgumentSerializer { get; init; } =
        new SystemTextJsonSerializer<TArgument>(FallbackContracts.QueryOptions);

    internal override Type StateType => typeof(TState);

    internal override void RequireContracts() => RequireContract(ArgumentSerializer);

    BoundFilter<TState, TCommand, TResult> IFeedFilter<TState, TCommand, TResult>.Bind(ReadOnlyMemory<byte> argument)
    {
        var value = ArgumentSerializer.Deserialize(argument);
        return new(state => selectState(state, value), (command, result) => includes(command, result, value));
    }

    internal override Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument) =>
        throw new InvalidOperationException("This is the name of a filter, which only a feed can use");
}

/// <summary>A <see cref="FeedFilter{TState, TCommand, TResult, TArgument}"/> of any types.</summary>
internal interface IFeedFilter;

/// <summary>A <see cref="FeedFilter{TState, TCommand, TResult, TArgument}"/> with any type of argument.</summary>
internal interface IFeedFilter<TState, TCommand, TResult> : IFeedFilter
{
    /// <summary>Reads an argument.</summary>
    BoundFilter<TState, TCommand, TResult> Bind(ReadOnlyMemory<byte> argument);
}
