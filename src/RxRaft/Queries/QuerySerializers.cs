using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace RxRaft;

/// <summary>The serializers of queries and filters: JSON with the options and the check of their state machine. Thread-safe.</summary>
internal sealed class QuerySerializers(JsonSerializerOptions options, Assembly[] application)
{
    private readonly ConcurrentDictionary<Type, object> byType = new();

    public static QuerySerializers Of<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> machine) =>
        new(FallbackContracts.ForQueries(machine.GetJsonOptions()), StateMachineOptions.FindAssemblies(machine.GetType(), typeof(TState)));

    /// <inheritdoc cref="Get"/>
    public ISerializer<TArgument> ForArgument<TState, TArgument, TResult>(RaftQuery<TState, TArgument, TResult> query) =>
        query.ArgumentSerializer ?? Get<TArgument>(query, "argument");

    /// <inheritdoc cref="Get"/>
    public ISerializer<TArgument> ForArgument<TState, TCommand, TResult, TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter) => filter.ArgumentSerializer ?? Get<TArgument>(filter, "argument");

    /// <inheritdoc cref="Get"/>
    public ISerializer<TResult> ForResult<TState, TArgument, TResult>(RaftQuery<TState, TArgument, TResult> query) =>
        query.ResultSerializer ?? Get<TResult>(query, "result");

    /// <exception cref="ArgumentException">JSON would lose a part of the value. The message names the member and the remedy.</exception>
    private SystemTextJsonSerializer<T> Get<T>(RaftQuery query, string path)
    {
        if (byType.TryGetValue(typeof(T), out var known)) return (SystemTextJsonSerializer<T>)known;

        var serializer = new SystemTextJsonSerializer<T>(options);
        if (JsonContractCheck.FindProblems(typeof(T), serializer.Options, path, refusesCultures: false, application) is [_, ..] problems)
            throw new ArgumentException($"The {(query is IFeedFilter ? "filter" : "query")} '{query.Name}' cannot be sent as JSON: "
                + JsonContractCheck.Describe(problems));

        byType[typeof(T)] = serializer;
        return serializer;
    }
}
