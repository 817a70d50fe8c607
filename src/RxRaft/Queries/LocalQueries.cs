using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs queries and filters for callers in the process of a node. Thread-safe.</summary>
/// <remarks>
/// It finds them by name, and serializes arguments and results, as for a remote client. So a mistake shows at once, and not only when the
/// caller moves to another process.
/// </remarks>
internal sealed class LocalQueries<TState, TCommand, TResult>(NodeId node)
{
    private volatile Func<RaftQuery, RaftQuery?> findOffered = query => query;

    /// <summary>Accepts only these queries and filters from now on, and returns them by name.</summary>
    /// <exception cref="ArgumentException">Two have one name, or one is for other types.</exception>
    public Dictionary<string, RaftQuery> Offer(IEnumerable<RaftQuery> queries)
    {
        var byName = new Dictionary<string, RaftQuery>();
        foreach (var query in queries)
        {
            if (!query.StateType.IsAssignableFrom(typeof(TState)))
                throw new ArgumentException($"The query '{query.Name}' reads a {query.StateType}, but the state is a {typeof(TState)}");
            if (query is IFeedFilter and not IFeedFilter<TState, TCommand, TResult>)
                throw new ArgumentException($"The filter '{query.Name}' is for other types than those of the state machine");
            if (!byName.TryAdd(query.Name, query)) throw new ArgumentException($"Two queries have the name '{query.Name}': rename one");
        }

        findOffered = query => byName.GetValueOrDefault(query.Name);
        return byName;
    }

    /// <summary>Runs a query on the state that a function reads.</summary>
    public Task<(LogIndex Index, T Result)> ReadAsync<TArgument, T>(
        RaftQuery<TState, TArgument, T> query, TArgument argument, Func<Task<(LogIndex Index, TState State)>> readState)
    {
        ArgumentNullException.ThrowIfNull(query);
        return RunAsync(Serialize(query.ArgumentSerializer, argument));

        async Task<(LogIndex, T)> RunAsync(ReadOnlyMemory<byte> bytes)
        {
            var run = BindQuery(query, bytes);
            var (index, state) = await readState().ContinueInline();
            return (index, ReadResult(query, run(state)));
        }
    }

    /// <summary>Runs a query on each state. It compares the bytes of results, because arrays and lists have no equality.</summary>
    public IObservable<(LogIndex Index, T Result)> Observe<TArgument, T>(
        RaftQuery<TState, TArgument, T> query, TArgument argument, IObservable<(LogIndex Index, TState State)> states)
    {
        ArgumentNullException.ThrowIfNull(query);
        var bytes = Serialize(query.ArgumentSerializer, argument);
        var sameBytes = EqualityComparer<ReadOnlyMemory<byte>>.Create((one, other) => one.Span.SequenceEqual(other.Span));
        return Observable.Defer(() =>
        {
            var run = BindQuery(query, bytes);
            return states
                .Select(latest => (latest.Index, Bytes: run(latest.State)))
                .DistinctUntilChanged(result => result.Bytes, sameBytes)
                .Select(result => (result.Index, ReadResult(query, result.Bytes)));
        });
    }

    /// <summary>Selects a part of a feed.</summary>
    public IObservable<FeedItem<TState, TCommand, TResult>> Filter<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, IObservable<FeedItem<TState, TCommand, TResult>> feed)
    {
        ArgumentNullException.ThrowIfNull(filter);
        var bytes = Serialize(filter.ArgumentSerializer, argument);
        return Observable.Defer(() => feed.Select(BindFilter(filter, bytes)).Where(item => item is not null).Select(item => item!));
    }

    /// <summary>Selects a part of a feed.</summary>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> Filter<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument,
        IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> feed)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return Enumerate(Serialize(filter.ArgumentSerializer, argument));

        async IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> Enumerate(
            ReadOnlyMemory<byte> bytes, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            var select = BindFilter(filter, bytes);
            await foreach (var item in feed.WithCancellation(cancellationToken).ConfigureAwait(false))
                if (select(item) is { } selected) yield return selected;
        }
    }

    private static ReadOnlyMemory<byte> Serialize<T>(ISerializer<T> serializer, T argument)
    {
        try
        {
            return serializer.ToBytes(argument);
        }
        catch (Exception failure)
        {
            throw new ArgumentException($"The argument cannot be serialized: {failure.Message}", nameof(argument), failure);
        }
    }

    private static RaftRequestException Reject(RejectionCause cause, string reason) => new(new RequestOutcome.Rejected(cause, reason));

    private Func<TState, ReadOnlyMemory<byte>> BindQuery(RaftQuery query, ReadOnlyMemory<byte> argument)
    {
        var write = Bind(query, offered => offered.BindWriter(argument));
        return state => Run(query, () =>
        {
            var buffer = new ArrayBufferWriter<byte>();
            write(state, buffer);
            return buffer.WrittenMemory;
        });
    }

    /// <returns>A function that returns null for a command that the subscriber does not get.</returns>
    private Func<FeedItem<TState, TCommand, TResult>, FeedItem<TState, TCommand, TResult>?> BindFilter(
        RaftQuery filter, ReadOnlyMemory<byte> argument)
    {
        var bound = Bind(filter, offered => (offered as IFeedFilter<TState, TCommand, TResult>)?.Bind(argument)
            ?? throw new InvalidOperationException("It is not a filter"));
        return item => Run(filter, () => item switch
        {
            FeedItem<TState, TCommand, TResult>.Reset reset => reset with { State = bound.SelectState(reset.State) },
            FeedItem<TState, TCommand, TResult>.Applied applied when !bound.Includes(applied.Command, applied.Result) => null,
            _ => item,
        });
    }

    private T Bind<T>(RaftQuery query, Func<RaftQuery, T> bind)
    {
        var offered = findOffered(query) ?? throw Reject(
            RejectionCause.InvalidRequest, $"{node} has no query '{query.Name}': pass it to ServeClients at every node");
        try
        {
            return bind(offered);
        }
        catch (Exception failure)
        {
            throw Reject(RejectionCause.InvalidRequest, $"{node} cannot read the argument of the query '{query.Name}': {failure.Message}");
        }
    }

    private T ReadResult<TArgument, T>(RaftQuery<TState, TArgument, T> query, ReadOnlyMemory<byte> bytes) =>
        Run(query, () => query.ResultSerializer.Deserialize(bytes));

    private T Run<T>(RaftQuery query, Func<T> codeOfUser)
    {
        try
        {
            return codeOfUser();
        }
        catch (Exception failure)
        {
            throw Reject(RejectionCause.QueryFailed, $"the query '{query.Name}' has failed at {node}: {failure.Message}");
        }
    }
}
