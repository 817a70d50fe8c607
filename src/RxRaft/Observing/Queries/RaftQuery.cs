using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;

namespace RxRaft;

/// <summary>A query or a filter: a function with a name, by which remote clients can call it.</summary>
/// <remarks>
/// Create a <see cref="RaftQuery{TState, TResult}"/>, a <see cref="RaftQuery{TState, TArgument, TResult}"/>, or a
/// <see cref="FeedFilter{TState, TArgument}"/>. Remote clients can use the ones listed in <see cref="RaftStateMachine.Queries"/>.
/// </remarks>
public abstract class RaftQuery
{
    private protected RaftQuery(string name) => Name = name;

    /// <summary>The name that clients send.</summary>
    public string Name { get; }

    internal abstract Type StateType { get; }

    /// <summary>Null for a filter.</summary>
    internal virtual Type? ResultType => null;

    /// <summary>The function of the application, whose first parameter is the state; null if the query reads the whole state.</summary>
    internal Delegate? Function { get; private protected init; }

    /// <summary>What <c>ChangedBy</c> has declared. Without a rule, every new state may change every result, except in tables.</summary>
    internal ImmutableArray<ChangeRule> Rules { get; private protected set; } = [];

    /// <summary>Returns the query without a name, which reads the whole state.</summary>
    internal static RaftQuery<TState, TState> ForWholeState<TState>(ISerializer<TState> serializer) =>
        new(state => state) { ResultSerializer = serializer };

    /// <exception cref="ArgumentException">JSON would lose a part of the argument or of the result.</exception>
    internal abstract void RequireSerializable(QuerySerializers serializers);

    /// <summary>Reads an argument, for an observer.</summary>
    internal abstract LiveResult BindResult(Fingerprint argument, QuerySerializers serializers);

    /// <summary>Reads an argument, and returns a function that writes the result for a state.</summary>
    internal abstract Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument, QuerySerializers serializers);

    /// <summary>Converts a serialized result for a reader that knows only <see cref="JsonForm.Plain"/>.</summary>
    internal virtual ReadOnlyMemory<byte> ToPlainResult(ReadOnlyMemory<byte> result, QuerySerializers serializers) => result;

    /// <summary>Whether the argument is a number or another struct in a format that could take a typed text for its bytes.</summary>
    internal virtual bool HasBinaryArgument(QuerySerializers serializers) => false;
}

/// <summary>A named function of the state. Nodes and clients share its definition; only the argument and the result are sent.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <typeparam name="TResult">What the client gets.</typeparam>
public class RaftQuery<TState, TArgument, TResult> : RaftQuery
{
    /// <summary>Defines a query.</summary>
    /// <param name="name">Not empty, and unique among the queries of a node.</param>
    /// <param name="read">
    /// Computes the result from its two arguments alone. If it throws, the request is rejected. Runs at a node, on a thread of RxRaft,
    /// under the invariant culture. In a read, it delays the other reads of the same client. For an observer, it delays the other
    /// observers of this query.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    [SuppressMessage("ApiDesign", "RS0022", Justification = "The base class has no protected members")]
    public RaftQuery(string name, Func<TState, TArgument, TResult> read) : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(read);
        Function = Read = read;
    }

    /// <summary>Defines the query without a name, which reads the whole state.</summary>
    internal RaftQuery(Func<TState, TArgument, TResult> read) : base("") => Read = read;

    /// <summary>Converts the argument. By default null: the state machine chooses, as for its own values.</summary>
    public ISerializer<TArgument>? ArgumentSerializer { get; init => field = value?.ForMessages(); }

    /// <summary>Converts the result. By default null: the state machine chooses, as for its own values.</summary>
    public ISerializer<TResult>? ResultSerializer { get; init => field = value?.ForMessages(); }

    internal override Type StateType => typeof(TState);

    internal override Type ResultType => typeof(TResult);

    internal Func<TState, TArgument, TResult> Read { get; }

    /// <summary>Returns the view of this query for one argument, to read or observe it, alone or together with others.</summary>
    public IRaftView<TState, TResult> For(TArgument argument) => new QueryView<TState, TArgument, TResult>(this, argument);

    /// <summary>Returns the view of this query for several arguments. Its value has one result for each, in their order.</summary>
    /// <param name="arguments">Any number, also none or equal ones. They are enumerated once, now.</param>
    /// <exception cref="ArgumentNullException">The sequence is null.</exception>
    public IRaftView<TState, IReadOnlyList<TResult>> ForEach(params IEnumerable<TArgument> arguments)
    {
        ArgumentNullException.ThrowIfNull(arguments);
        return RaftView.Combine(arguments.Select(For));
    }

    /// <summary>Declares for which arguments a type of command may change the result. The query then runs only for those.</summary>
    /// <typeparam name="TCommand">A type of command, or a base type of several.</typeparam>
    /// <param name="keys">Returns those arguments, as in <c>(Deposit deposit) => [deposit.Account]</c>. Too many do no harm.</param>
    /// <returns>A copy of this query with one more declaration. Use that copy in its place.</returns>
    /// <remarks>
    /// <para>
    /// Declarations add up. <b>After the first one, a command that none of them names counts as changing nothing.</b> A missed change
    /// fails a simulation. A real node logs it and corrects the observers: at once with <see cref="CommonNodeOptions.CheckDeterminism"/>,
    /// as in Development, and otherwise in a slow background check of all results. Snapshots, migrations and restores need no declaration.
    /// </para>
    /// <para>
    /// Keys are compared with <c>Equals</c>, so an observer whose key is an array or a list is rejected. The function
    /// <paramref name="keys"/> runs at a node, outside the state machine, and only while the query is observed there.
    /// If it throws, that is reported, and the query runs for all observers.
    /// </para>
    /// </remarks>
    public RaftQuery<TState, TArgument, TResult> ChangedBy<TCommand>(Func<TCommand, IEnumerable<TArgument>> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return Add(ChangeRule.ForCommands((TCommand command, object? _) => keys(command)));
    }

    /// <summary>Declares that a type of command may change the result for every argument.</summary>
    /// <inheritdoc cref="ChangedBy{TCommand}(Func{TCommand, IEnumerable{TArgument}})" path="/*[self::typeparam or self::returns]"/>
    public RaftQuery<TState, TArgument, TResult> ChangedBy<TCommand>() => Add(ChangeRule.ForAllArguments<TCommand>());

    /// <summary>Declares keys that only the result of a command shows, such as a new id.</summary>
    /// <typeparam name="TCommand">A type of command, or a base type of several.</typeparam>
    /// <typeparam name="TCommandResult">Its type of result, or a type that is derived from it.</typeparam>
    /// <param name="keys">Gets a command and its result, and returns the arguments whose results may have changed.</param>
    /// <inheritdoc cref="ChangedBy{TCommand}(Func{TCommand, IEnumerable{TArgument}})" path="/*[self::returns or self::remarks]"/>
    public RaftQuery<TState, TArgument, TResult> ChangedBy<TCommand, TCommandResult>(
        Func<TCommand, TCommandResult, IEnumerable<TArgument>> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return Add(ChangeRule.ForCommands(keys));
    }

    /// <summary>Declares keys for a query whose argument has more than the key, such as an account and a page number.</summary>
    /// <typeparam name="TCommand">A type of command, or a base type of several.</typeparam>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <param name="keys">Returns the keys that a command may change.</param>
    /// <param name="keyOf">Returns the key of an argument. If it throws, the observers of that argument are rejected.</param>
    /// <inheritdoc cref="ChangedBy{TCommand}(Func{TCommand, IEnumerable{TArgument}})" path="/*[self::returns or self::remarks]"/>
    public RaftQuery<TState, TArgument, TResult> ChangedBy<TCommand, TKey>(
        Func<TCommand, IEnumerable<TKey>> keys, Func<TArgument, TKey> keyOf)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(keyOf);
        var rule = ChangeRule.ForCommands((TCommand command, object? _) => keys(command));
        return Add(rule with { GetKey = argument => keyOf((TArgument)argument!) });
    }

    /// <summary>Declares keys that only the states show, as when a release gives a lock to the next waiter.</summary>
    /// <param name="keys">
    /// Gets an earlier and a later state, and returns the arguments whose results may differ. Any number of commands may lie between them.
    /// </param>
    /// <inheritdoc cref="ChangedBy{TCommand}(Func{TCommand, IEnumerable{TArgument}})" path="/*[self::returns or self::remarks]"/>
    public RaftQuery<TState, TArgument, TResult> ChangedBy(Func<TState, TState, IEnumerable<TArgument>> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return Add(ChangeRule.ForStates(keys));
    }

    internal override void RequireSerializable(QuerySerializers serializers)
    {
        _ = serializers.ForArgument(this);
        _ = serializers.ForResult(this);
    }

    internal override LiveResult BindResult(Fingerprint argument, QuerySerializers serializers)
    {
        var value = serializers.ForArgument(this).ReadRequest(argument.Bytes);
        var copy = Rules is [] ? value : serializers.ForArgument(this).Deserialize(argument.Bytes);
        var keys = new List<ChangeKey>(Rules.Length);
        using var culture = InvariantScope.Enter();
        foreach (var rule in Rules)
        {
            var key = ChangeKey.CreateChecked(rule.GetKey(value), rule.GetKey(copy));
            if (!keys.Contains(key)) keys.Add(key);
        }

        var serializer = serializers.ForResult(this);
        var read = BindRead(serializers);
        LiveResult result = TableTypes.IsTable(typeof(TResult))
            ? new LiveRows<TState, TArgument, TResult>(read, value, serializer, serializers.StateOptions) { Argument = argument }
            : new LiveResult<TState, TArgument, TResult>(read, value, serializer) { Argument = argument };
        result.Keys = [.. keys];
        return result;
    }

    internal override Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument, QuerySerializers serializers)
    {
        var value = serializers.ForArgument(this).ReadRequest(argument);
        return (state, writer) =>
        {
            using var culture = InvariantScope.Enter();     // a lazy sequence runs while it is written
            using var tables = new TableScope(serializers.StateOptions, TableScope.LevelOfQueries);
            serializers.ForResult(this).Serialize(Read((TState)state!, value), writer);
        };
    }

    internal override ReadOnlyMemory<byte> ToPlainResult(ReadOnlyMemory<byte> result, QuerySerializers serializers)
    {
        using var culture = InvariantScope.Enter();
        return serializers.ForResult(this).ToPlain(result);
    }

    /// <summary>Runs the query as a node does.</summary>
    internal TResult Evaluate(TState state, TArgument argument)
    {
        using var culture = InvariantScope.Enter();
        using var tables = new TableScope(TableScope.Options, TableScope.LevelOfQueries);
        return Read(state, argument);
    }

    internal override bool HasBinaryArgument(QuerySerializers serializers) => typeof(TArgument).IsValueType
        && typeof(TArgument) != typeof(Unit) && serializers.ForArgument(this) is not SystemTextJsonSerializer<TArgument>;

    /// <summary>Returns <see cref="Read"/> in a form that may create tables.</summary>
    private Func<TState, TArgument, TResult> BindRead(QuerySerializers serializers) =>
        !TableTypes.MayContainTable(typeof(TState)) ? Read : (state, argument) =>
        {
            using var tables = new TableScope(serializers.StateOptions, TableScope.LevelOfQueries);
            return Read(state, argument);
        };

    private RaftQuery<TState, TArgument, TResult> Add(ChangeRule rule)
    {
        var copy = (RaftQuery<TState, TArgument, TResult>)MemberwiseClone();
        copy.Rules = Rules.Add(rule);
        return copy;
    }
}

/// <summary>A named function of the state that has no argument.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TResult">What the client gets.</typeparam>
public sealed class RaftQuery<TState, TResult> : RaftQuery<TState, Unit, TResult>, IRaftView<TState, TResult>
{
    /// <inheritdoc cref="RaftQuery{TState, TArgument, TResult}(string, Func{TState, TArgument, TResult})"/>
    public RaftQuery(string name, Func<TState, TResult> read) : base(name, (state, _) => read(state))
    {
        ArgumentNullException.ThrowIfNull(read);
        Function = read;
        ArgumentSerializer = new NoArgument();
    }

    /// <summary>Defines the query without a name, which reads the whole state.</summary>
    internal RaftQuery(Func<TState, TResult> read) : base((state, _) => read(state)) => ArgumentSerializer = new NoArgument();

    ImmutableArray<ViewItem> IRaftView<TState, TResult>.Items => For(Unit.Default).Items;

    /// <inheritdoc/>
    public TResult Evaluate(TState state) => Evaluate(state, Unit.Default);

    TResult IRaftView<TState, TResult>.Build(ReadOnlySpan<object?> results) => (TResult)results[0]!;

    /// <summary>Declares that a type of command may change the result. Commands that are not declared then do not run the query.</summary>
    /// <typeparam name="TCommand">A type of commands. Derived types count too.</typeparam>
    /// <returns>A copy of this query with one more declaration. Use that copy in its place.</returns>
    public new RaftQuery<TState, TResult> ChangedBy<TCommand>() => (RaftQuery<TState, TResult>)base.ChangedBy<TCommand>();

    private sealed class NoArgument : ISerializer<Unit>
    {
        public void Serialize(Unit value, IBufferWriter<byte> writer) { }

        public Unit Deserialize(ReadOnlyMemory<byte> bytes) =>
            bytes.IsEmpty ? Unit.Default : throw new FormatException("The query has no argument");
    }
}
