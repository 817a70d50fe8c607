using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs queries and filters for callers in the process of a node. Thread-safe.</summary>
/// <remarks>
/// It finds them by name, and serializes arguments and results, as for a remote client. So a mistake shows at once, and not only when the
/// caller moves to another process.
/// </remarks>
internal sealed class LocalQueries<TState, TCommand, TResult>(QueryTable<TState, TCommand, TResult> table)
{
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

    /// <summary>Serializes the argument of a filter now, and returns the function that binds it for each subscription.</summary>
    public Func<BoundFilter<TState, TCommand, TResult>> Prepare<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(filter);
        var call = new QueryCall(filter.Name, Serialize(filter.ArgumentSerializer, argument), filter);
        return () => GetOrThrow(table.BindFilter(call));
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

    private static T GetOrThrow<T>(Either<RequestOutcome.Rejected, T> bound) =>
        bound.Match(value => value, rejected => throw new RaftRequestException(rejected));

    private Func<TState, ReadOnlyMemory<byte>> BindQuery(RaftQuery query, ReadOnlyMemory<byte> argument)
    {
        var write = GetOrThrow(table.BindQuery(new(query.Name, argument, query)));
        return state => Run(query, () =>
        {
            var buffer = new ArrayBufferWriter<byte>();
            write(state, buffer);
            return buffer.WrittenMemory;
        });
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
            throw new RaftRequestException(table.DescribeFailure(query.Name, failure));
        }
    }
}
