using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>A named filter for the change feed, which a node applies before it sends anything.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <remarks>
/// Nodes and clients share its definition, as with a query: see <see cref="RaftStateMachine.Queries"/>.
/// Its functions run at a node, on a thread of RxRaft, and must not change their arguments.
/// They delay the other subscriptions of the same client. If one throws, the subscription fails. The function <c>keys</c> runs for all
/// subscribers of its filter together, so it delays or fails them all. The node also calls <c>selectState</c> from time to time, to find
/// commands that the filter should have included: see <see cref="ResetCause.FilterMissed"/>. For a table, use <see cref="RowFilter"/>.
/// </remarks>
public sealed class FeedFilter<TState, TArgument> : RaftQuery, IFeedFilter<TState>
{
    private readonly Func<TState, TArgument, TState> selectState;
    private readonly Func<ICommand<TState>, AppliedCommand, TArgument, bool> includes;
    private readonly FilterKeys<TState>? getKeys;
    private readonly Func<TArgument, object?> getKey = argument => argument;
    private readonly RowKeys<TState>? rowKeys;

    /// <summary>Defines a filter whose predicate runs for each command and each subscriber.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="selectState">Returns the state that a reset contains, with only what the subscriber needs.</param>
    /// <param name="includes">
    /// Gets a command, its result and the argument, and says whether the subscriber gets that command. It should be true for all commands
    /// that change the selected state.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public FeedFilter(string name, Func<TState, TArgument, TState> selectState, Func<ICommand<TState>, object?, TArgument, bool> includes)
        : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(selectState);
        ArgumentNullException.ThrowIfNull(includes);
        this.selectState = selectState;
        this.includes = (command, applied, argument) => includes(command, applied.Result.Value, argument);
    }

    /// <summary>Defines a filter with keys. A command then wakes only the subscribers that get it, however many others there are.</summary>
    /// <param name="name">Not empty, and different from the names of all other filters and queries.</param>
    /// <param name="selectState">Returns the state that a reset contains, with only what the subscriber needs.</param>
    /// <param name="keys">Gets a command and its result, and returns the arguments whose subscribers get it. Compared with Equals.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public FeedFilter(
        string name, Func<TState, TArgument, TState> selectState, Func<ICommand<TState>, object?, IEnumerable<TArgument>> keys)
        : this(name, selectState, (command, result, argument) => ChangeKey.From(keys(command, result)).Contains(new(argument)))
    {
        ArgumentNullException.ThrowIfNull(keys);
        getKeys = (command, applied) => ChangeKey.From(keys(command, applied.Result.Value));
    }

    /// <summary>Defines a <see cref="RowFilter"/>.</summary>
    /// <inheritdoc cref="RowKeys{TState}" path="/param"/>
    internal FeedFilter(
        string name, Func<TState, TArgument, TState> selectState, Func<TArgument, byte[]> encode,
        Func<TState, TState, IEnumerable<byte[]>?> findChanged) : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        this.selectState = selectState;
        rowKeys = new(name, findChanged);
        includes = (_, applied, argument) => applied.RowKeys!.Contains(rowKeys.GetKey(encode(argument)));
        getKeys = (_, applied) => rowKeys.AreUnknown(applied) ? null : ChangeKey.From(applied.RowKeys!);
        getKey = argument => rowKeys.GetKey(encode(argument));
    }

    /// <summary>Converts the argument. By default null: the state machine chooses, as for its own values.</summary>
    public ISerializer<TArgument>? ArgumentSerializer { get; init => field = value?.ForMessages(); }

    internal override Type StateType => typeof(TState);

    RowKeys<TState>? IFeedFilter<TState>.RowKeys => rowKeys;

    /// <summary>Returns this filter with one argument, for <c>ObserveFeed</c> or <c>ReadFeedAsync</c>.</summary>
    public FeedSelection<TState> For(TArgument argument) =>
        new(serializers => QueryCall.Create(this, argument, serializers.ForArgument(this)));

    internal override void RequireSerializable(QuerySerializers serializers) => _ = serializers.ForArgument(this);

    BoundFilter<TState> IFeedFilter<TState>.Bind(
        ReadOnlyMemory<byte> argument, QuerySerializers serializers)
    {
        var serializer = serializers.ForArgument(this);
        var value = serializer.ReadRequest(argument);
        return new(state => selectState(state, value), (command, applied) => includes(command, applied, value))
        {
            Name = Name,
            RowKeys = rowKeys,
            Keyed = getKeys is null ? null : (ChangeKey.CreateChecked(getKey(value), getKey(serializer.Deserialize(argument))), getKeys),
        };
    }

    internal override Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument, QuerySerializers serializers) =>
        throw RefuseAsQuery();

    internal override LiveResult BindResult(Fingerprint argument, QuerySerializers serializers) => throw RefuseAsQuery();

    private static InvalidOperationException RefuseAsQuery() => new("This is a change feed filter, which cannot be used as a query");
}

/// <summary>A <see cref="FeedFilter{TState, TArgument}"/> with its argument, as its method <c>For</c> returns it. Immutable.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
public sealed class FeedSelection<TState>
{
    internal FeedSelection(Func<QuerySerializers, QueryCall> createCall) => CreateCall = createCall;

    /// <summary>Serializes the argument, or throws an <see cref="ArgumentException"/>.</summary>
    internal Func<QuerySerializers, QueryCall> CreateCall { get; }
}

/// <summary>A <see cref="FeedFilter{TState, TArgument}"/> of any types.</summary>
internal interface IFeedFilter;

/// <summary>A <see cref="FeedFilter{TState, TArgument}"/> with any type of argument.</summary>
internal interface IFeedFilter<TState> : IFeedFilter
{
    /// <summary>Null unless it is a <see cref="RowFilter"/>.</summary>
    RowKeys<TState>? RowKeys { get; }

    /// <summary>Reads an argument.</summary>
    BoundFilter<TState> Bind(ReadOnlyMemory<byte> argument, QuerySerializers serializers);
}
