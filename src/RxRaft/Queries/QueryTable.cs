using System.Buffers;
using System.Collections.Generic;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>The queries and filters of one state machine at a node, for its local and its remote callers. Thread-safe.</summary>
internal sealed class QueryTable<TState, TCommand, TResult>(NodeId node)
{
    private volatile Dictionary<string, RaftQuery>? offered;

    public NodeId Node => node;

    /// <summary>Accepts only these queries and filters from now on.</summary>
    /// <exception cref="ArgumentException">Two have one name, or one is for other types or lacks a JSON contract.</exception>
    public void Offer(IEnumerable<RaftQuery> queries)
    {
        var byName = new Dictionary<string, RaftQuery>();
        foreach (var query in queries)
        {
            if (!query.StateType.IsAssignableFrom(typeof(TState)))
                throw new ArgumentException($"The query '{query.Name}' reads a {query.StateType}, but the state is a {typeof(TState)}");
            if (query is IFeedFilter and not IFeedFilter<TState, TCommand, TResult>)
                throw new ArgumentException($"The filter '{query.Name}' is for other types than those of the state machine");
            RequireOwnCommands(query);
            query.RequireContracts();
            if (!byName.TryAdd(query.Name, query)) throw new ArgumentException($"Two queries have the name '{query.Name}': rename one");
        }

        offered = byName;
    }

    /// <exception cref="ArgumentException">The query declares a type that no command or result can have.</exception>
    public static void RequireOwnCommands(RaftQuery query)
    {
        foreach (var rule in query.Rules.OfType<ChangeRule.OfCommands>())
        {
            Require(rule.CommandType, typeof(TCommand), "commands");
            Require(rule.ResultType, typeof(TResult), "results of commands");
        }

        void Require(Type declared, Type actual, string subject)
        {
            var mayImplement = declared.IsInterface && !actual.IsSealed;
            if (!declared.IsAssignableTo(actual) && !declared.IsAssignableFrom(actual) && !mayImplement)
                throw new ArgumentException($"ChangedBy of the query '{query.Name}' takes a {declared}, but the {subject} are {actual}");
        }
    }

    public Either<Rejected, RaftQuery> Find(QueryCall call) =>
        (offered is null ? call.Definition : offered.GetValueOrDefault(call.Name)) is { } query
            ? query
            : new Rejected(RejectionCause.InvalidRequest, $"{node} has no query '{Handshake.SanitizeForLog(call.Name)}': "
                + "pass it to ServeClients at every node, before a client uses it");

    /// <summary>Reads an argument, for its observers.</summary>
    public Either<Rejected, LiveResult> BindResult(RaftQuery query, Fingerprint argument) =>
        Bind(query, argument, static (query, argument) => query.BindResult(argument));

    /// <summary>Reads an argument, and returns a function that writes the result for a state.</summary>
    public Either<Rejected, Action<object?, IBufferWriter<byte>>> BindQuery(QueryCall call) =>
        Bind(call, static (query, argument) => query.BindWriter(argument));

    /// <summary>Reads an argument. If a function of the filter fails later, it throws a <see cref="RaftRequestException"/>.</summary>
    public Either<Rejected, BoundFilter<TState, TCommand, TResult>> BindFilter(QueryCall call) => Bind(call, (query, argument) =>
    {
        var filter = query as IFeedFilter<TState, TCommand, TResult> ?? throw new InvalidOperationException("It is not a filter");
        var bound = filter.Bind(argument);
        var includes = ((TCommand Command, TResult Result) applied) => bound.Includes(applied.Command, applied.Result);
        return bound with
        {
            SelectState = state => RunFilter(call.Name, bound.SelectState, state),
            Includes = (command, result) => RunFilter(call.Name, includes, (command, result)),
        };
    });

    /// <summary>Creates the rejection for an exception of a query, a filter or their serializers.</summary>
    /// <param name="name">Empty for a read of the whole state.</param>
    public Rejected DescribeFailure(string name, Exception failure)
    {
        var subject = name.Length == 0 ? "the whole state" : $"the query '{name}'";
        return new(RejectionCause.QueryFailed, $"{subject} has failed at {node}: {Handshake.SanitizeForLog(failure.Message)}");
    }

    private TOut RunFilter<TIn, TOut>(string name, Func<TIn, TOut> function, TIn input)
    {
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
internal readonly record struct QueryCall(string Name, ReadOnlyMemory<byte> Argument, RaftQuery? Definition = null);
