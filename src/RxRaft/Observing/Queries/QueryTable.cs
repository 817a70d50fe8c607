using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>The queries and filters of one state machine at a node, for its local and its remote callers. Thread-safe.</summary>
/// <param name="listed">Those that the state machine lists.</param>
internal sealed class QueryTable<TState>(NodeId node, IStateMachine<TState> stateMachine, IEnumerable<RaftQuery> listed)
{
    private volatile Dictionary<string, RaftQuery>? offered;

    public NodeId Node => node;

    public QuerySerializers Serializers { get; } = QuerySerializers.Of(stateMachine);

    public RowKeys<TState>[] FindRowFilters() =>
        [.. listed.OfType<IFeedFilter<TState>>().Select(filter => filter.RowKeys).OfType<RowKeys<TState>>()];

    /// <summary>Accepts only the listed queries and filters from now on.</summary>
    /// <exception cref="ArgumentException">Two have one name, or one is for other types or cannot be serialized.</exception>
    public void OfferListed()
    {
        var byName = new Dictionary<string, RaftQuery>();
        foreach (var query in listed)
        {
            if (!query.StateType.IsAssignableFrom(typeof(TState)))
                throw new ArgumentException($"The query '{query.Name}' reads a {query.StateType}, but the state is a {typeof(TState)}");
            if (query is IFeedFilter and not IFeedFilter<TState>)
                throw new ArgumentException($"The filter '{query.Name}' is for another type of state than {typeof(TState)}");
            RequireOwnCommands(query);
            query.RequireSerializable(Serializers);
            if (!byName.TryAdd(query.Name, query)) throw new ArgumentException($"Two queries have the name '{query.Name}': rename one");
        }

        offered = byName;
    }

    /// <exception cref="ArgumentException">The query declares a type that no command or result can have.</exception>
    public void RequireOwnCommands(RaftQuery query)
    {
        foreach (var rule in query.Rules.OfType<ChangeRule.OfCommands>())
        {
            var kinds = stateMachine.Commands.Kinds.Where(kind => kind.Type.IsAssignableTo(rule.CommandType)).ToList();
            var start = $"ChangedBy of the query '{query.Name}' takes a";
            if (kinds is [] && !rule.CommandType.IsAssignableTo(typeof(ICommand<TState>)))
                throw new ArgumentException($"{start} {rule.CommandType}, but no command for {typeof(TState)} has that type");

            var results = kinds.Select(kind => kind.ResultType).Distinct().ToList();
            if (results is not [] && !results.Exists(type => MayOverlap(rule.ResultType, type)))
                throw new ArgumentException($"{start} {rule.ResultType}, but the results of commands are {string.Join(" or ", results)}");
        }

        static bool MayOverlap(Type declared, Type actual) =>
            declared.IsAssignableTo(actual) || declared.IsAssignableFrom(actual) || (declared.IsInterface && !actual.IsSealed);
    }

    public Either<Rejected, RaftQuery> Find(QueryCall call) =>
        (offered is null ? FindUnlisted(call.Definition) : offered.GetValueOrDefault(call.Name)) is { } query
            ? query
            : new Rejected(RejectionCause.InvalidRequest, $"{node} has no query '{Handshake.SanitizeForLog(call.Name)}': "
                + "make it a public static member of the state machine, or add it to its Queries, and deploy that to every node first");

    /// <summary>Finds all queries of a view, for one observer.</summary>
    public Either<Rejected, QuerySubscription[]> FindAll(QueryCall[] calls)
    {
        var subscriptions = new QuerySubscription[calls.Length];
        for (var position = 0; position < calls.Length; position++)
        {
            var found = Find(calls[position]);
            if (found.Case is not RaftQuery query) return (Rejected)found;

            subscriptions[position] = new(query, calls[position].Argument, position) { TakesRows = calls[position].TakesRows };
        }

        return subscriptions;
    }

    /// <summary>Reads an argument, for its observers.</summary>
    public Either<Rejected, LiveResult> BindResult(RaftQuery query, Fingerprint argument) =>
        Bind(query, argument, (query, argument) => query.BindResult(argument, Serializers));

    /// <summary>Reads an argument, and returns a function that writes the result for a state.</summary>
    public Either<Rejected, Action<object?, IBufferWriter<byte>>> BindQuery(QueryCall call) =>
        Bind(call, (query, argument) => query.BindWriter(argument, Serializers));

    /// <summary>Says why a query cannot be called with an argument; null if it can.</summary>
    public string? FindProblem(QueryCall call) => (BindQuery(call).Case as Rejected)?.Reason;

    /// <summary>Reads an argument. If a function of the filter fails later, it throws a <see cref="RaftRequestException"/>.</summary>
    public Either<Rejected, BoundFilter<TState>> BindFilter(QueryCall call) => Bind(call, (query, argument) =>
    {
        var filter = query as IFeedFilter<TState> ?? throw new InvalidOperationException("It is not a filter");
        var bound = filter.Bind(argument, Serializers);
        var includes = ((ICommand<TState> Command, AppliedCommand Applied) given) => bound.Includes(given.Command, given.Applied);
        return bound with
        {
            SelectState = state => RunFilter(call.Name, bound.SelectState, state),
            Includes = (command, applied) => RunFilter(call.Name, includes, (command, applied)),
        };
    });

    /// <summary>Creates the rejection for an exception of a query, a filter or their serializers.</summary>
    /// <param name="name">Empty for a read of the whole state.</param>
    public Rejected DescribeFailure(string name, Exception failure)
    {
        var subject = name.Length == 0 ? "the whole state" : $"the query '{name}'";
        var cause = failure is InvalidPageException ? RejectionCause.InvalidValue : RejectionCause.QueryFailed;
        return new(cause, $"{subject} has failed at {node}: {Handshake.SanitizeForLog(failure.Message)}");
    }

    /// <summary>A node that serves no clients runs any definition, but it finds the keys only of the row filters that are listed.</summary>
    private RaftQuery? FindUnlisted(RaftQuery? query) => query is IFeedFilter<TState> { RowKeys: not null }
        ? listed.FirstOrDefault(other => other.Name == query.Name)
        : query;

    private TOut RunFilter<TIn, TOut>(string name, Func<TIn, TOut> function, TIn input)
    {
        using var culture = InvariantScope.Enter();
        try
        {
            return function(input);
        }
        catch (Exception failure)
        {
            throw new RaftRequestException(DescribeFailure(name, failure));
        }
    }

    private Either<Rejected, T> Bind<T>(QueryCall call, Func<RaftQuery, ReadOnlyMemory<byte>, T> bind) =>
        Find(call).Bind(query => Bind(query, call.Argument, bind));

    private Either<Rejected, T> Bind<TArgument, T>(RaftQuery query, TArgument argument, Func<RaftQuery, TArgument, T> bind)
    {
        try
        {
            return bind(query, argument);
        }
        catch (Exception failure)
        {
            return new Rejected(RejectionCause.InvalidRequest,
                $"{node} cannot read the argument of the query '{query.Name}': {Handshake.SanitizeForLog(failure.Message)}");
        }
    }
}

/// <summary>The name of a query or a filter, with its serialized argument.</summary>
/// <param name="Definition">That of a local caller. A node that serves no clients has no list of queries, and runs this one.</param>
internal readonly record struct QueryCall(string Name, ReadOnlyMemory<byte> Argument, RaftQuery? Definition = null)
{
    /// <inheritdoc cref="QuerySubscription.TakesRows"/>
    public bool TakesRows { get; init; }

    /// <exception cref="ArgumentException">The serializer has thrown the inner exception.</exception>
    public static QueryCall Create<TArgument>(RaftQuery query, TArgument argument, ISerializer<TArgument> serializer)
    {
        try
        {
            return new(query.Name, SerializationBuffer.Serialize(serializer, argument, int.MaxValue), query);
        }
        catch (Exception failure)
        {
            throw new ArgumentException($"The argument cannot be serialized: {failure.Message}", nameof(argument), failure);
        }
    }

    public bool Equals(QueryCall other) => Name == other.Name && Argument.Span.SequenceEqual(other.Argument.Span);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(Name);
        hash.AddBytes(Argument.Span);
        return hash.ToHashCode();
    }
}
