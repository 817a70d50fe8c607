using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace RxRaft;

/// <summary>The serializers of queries and filters: those of their state machine, with its check of JSON. Thread-safe.</summary>
internal sealed class QuerySerializers(ISerializerSource source, Assembly[] application)
{
    private readonly JsonSerializerOptions options = FallbackContracts.ForQueries(source.JsonOptions);
    private readonly ConcurrentDictionary<Type, object> byType = new();

    /// <summary>Those with which the tables of the state keep their rows.</summary>
    public JsonSerializerOptions StateOptions => source.JsonOptions;

    public static QuerySerializers Of<TState>(IStateMachine<TState> machine) =>
        new(machine, StateMachineOptions.FindAssemblies(machine.ApplicationType, typeof(TState)));

    /// <inheritdoc cref="Get"/>
    public ISerializer<TArgument> ForArgument<TState, TArgument, TResult>(RaftQuery<TState, TArgument, TResult> query) =>
        query.ArgumentSerializer ?? Get<TArgument>(query, "argument");

    /// <inheritdoc cref="Get"/>
    public ISerializer<TArgument> ForArgument<TState, TArgument>(FeedFilter<TState, TArgument> filter) =>
        filter.ArgumentSerializer ?? Get<TArgument>(filter, "argument");

    /// <inheritdoc cref="Get"/>
    public ISerializer<TResult> ForResult<TState, TArgument, TResult>(RaftQuery<TState, TArgument, TResult> query) =>
        query.ResultSerializer ?? Get<TResult>(query, "result");

    /// <inheritdoc cref="CreateJson"/>
    private ISerializer<T> Get<T>(RaftQuery query, string path) => (ISerializer<T>)(byType.TryGetValue(typeof(T), out var known)
        ? known
        : byType[typeof(T)] = source.CreateSerializer<T>()?.ForMessages() ?? CreateJson<T>(query, path));

    /// <exception cref="ArgumentException">JSON would lose a part of the value. The message names the member and the remedy.</exception>
    private SystemTextJsonSerializer<T> CreateJson<T>(RaftQuery query, string path)
    {
        var serializer = new SystemTextJsonSerializer<T>(options).ForMessages();
        if (JsonContractCheck.FindProblems(typeof(T), serializer.Options, path, refusesCultures: false, application) is [_, ..] problems)
            throw new ArgumentException($"The {(query is IFeedFilter ? "filter" : "query")} '{query.Name}' cannot be sent as JSON: "
                + JsonContractCheck.Describe(problems));

        return serializer;
    }
}
