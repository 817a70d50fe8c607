using System.Buffers;
using System.Collections.Generic;
using System.Reactive;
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
internal sealed class LocalQueries<TState, TCommand, TResult>(
    QueryTable<TState, TCommand, TResult> table, LiveQueries<TState, TCommand, TResult> live, ClientRequests requests,
    ObserverScheduler threads)
{
    private readonly SharedRead firstRead = new(_ => WaitUntilCurrentAsync(requests), threads);
    private readonly ConditionalWeakTable<RaftQuery, ObserverScheduler> deliveries = [];

    private RaftQuery WholeState => field ??= new LocalStateQuery<TState>();

    /// <summary>Runs a query on the state that a function reads.</summary>
    public Task<(LogIndex Index, T Result)> ReadAsync<TArgument, T>(
        RaftQuery<TState, TArgument, T> query, TArgument argument, Func<Task<(LogIndex Index, TState State)>> readState)
    {
        ArgumentNullException.ThrowIfNull(query);
        query.RequireSerializable(table.Serializers);
        return RunAsync(Serialize(table.Serializers.ForArgument(query), argument));

        async Task<(LogIndex, T)> RunAsync(ReadOnlyMemory<byte> bytes)
        {
            var run = BindQuery(query, bytes);
            var (index, state) = await readState().ContinueInline();
            return (index, ReadResult(query, run(state)));
        }
    }

    /// <summary>Observes a query. The observers must not throw: see <see cref="ObserverGuard"/>.</summary>
    public IObservable<(LogIndex Index, T Result)> Observe<TArgument, T>(RaftQuery<TState, TArgument, T> query, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(query);
        query.RequireSerializable(table.Serializers);
        table.RequireOwnCommands(query);
        var call = new QueryCall(query.Name, Serialize(table.Serializers.ForArgument(query), argument), query);
        return Observe(query, () => table.Find(call), call.Argument)
            .DistinctUntilChanged(value => value.Fingerprint)
            .Select(CreateReader(query));
    }

    /// <summary>Observes the state. The observers must not throw: see <see cref="ObserverGuard"/>.</summary>
    public IObservable<(LogIndex Index, TState State)> ObserveStates() =>
        Observe(WholeState, () => WholeState, argument: default)
            .Select(value => (value.Index, State: (TState)value.State!))
            .DistinctUntilChanged(latest => latest.State, EqualityComparer<TState>.Create(SameValue.IsSameState));

    /// <summary>Serializes the argument of a filter now, and returns the function that binds it for each subscription.</summary>
    public Func<BoundFilter<TState, TCommand, TResult>> Prepare<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(filter);
        var call = new QueryCall(filter.Name, Serialize(table.Serializers.ForArgument(filter), argument), filter);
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

    private static async Task<Notification<Unit>> WaitUntilCurrentAsync(ClientRequests requests)
    {
        while (true)
        {
            try
            {
                await requests.Repeat(end => requests.Confirm(end, CancellationToken.None), CancellationToken.None).ContinueInline();
                return Notification.CreateOnNext(Unit.Default);
            }
            catch (RaftRequestException failure)
            {
                // A timeout ends only this read: an observation waits without a limit.
                if (failure.Failure == RequestFailure.Rejected) return Notification.CreateOnError<Unit>(failure);
            }
            catch (ObjectDisposedException stop)
            {
                return stop.InnerException is { } halt ? Notification.CreateOnError<Unit>(halt) : Notification.CreateOnCompleted<Unit>();
            }
        }
    }

    private IObservable<QueryValue> Observe(
        RaftQuery query, Func<Either<RequestOutcome.Rejected, RaftQuery>> findOffered, ReadOnlyMemory<byte> argument) => Observable
        .Create<QueryValue>(observer => findOffered().Bind(offered => live.Subscribe(offered, new(argument, observer), firstRead))
            .IfLeft(rejected => Observable.Throw<QueryValue>(new RaftRequestException(rejected)).Subscribe(observer)))
        .DeliverLatestOn(deliveries.GetValue(query, _ => threads.CreateFairShare()), isFrequent: true);

    // A separate method, so that an observer does not keep the buffer of its argument.
    private Func<QueryValue, (LogIndex, T)> CreateReader<TArgument, T>(RaftQuery<TState, TArgument, T> query) =>
        value => (value.Index, ReadResult(query, value.GetBytes()));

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
        Run(query, () => table.Serializers.ForResult(query).Deserialize(bytes));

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
