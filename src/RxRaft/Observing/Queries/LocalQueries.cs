using System.Buffers;
using System.Collections.Concurrent;
using System.Linq;
using System.Reactive;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs queries and filters for callers in the process of a node. Thread-safe.</summary>
/// <remarks>
/// It finds them by name, and serializes arguments and results, as for a remote client. So a mistake shows at once, and not only when the
/// caller moves to another process.
/// </remarks>
internal sealed class LocalQueries<TState>(
    QueryTable<TState> table, LiveQueries<TState> live, ClientRequests requests, ObserverScheduler threads, RequestObservables observables)
{
    /// <summary>So many query names get their own share of the threads. Further names use that of the whole state.</summary>
    /// <remarks>A node that serves no clients accepts any name.</remarks>
    private const int MaxShares = 1_000;

    private readonly SharedRead sharedRead = new(_ => WaitUntilCurrentAsync(requests), threads);
    private readonly ConcurrentDictionary<string, ObserverScheduler> sharesByName = new();
    private readonly LocalStateQuery<TState> wholeState = new();

    /// <summary>Runs the queries of a view on the state that a function reads.</summary>
    public async Task<(LogIndex Index, T Result)> ReadAsync<T>(
        PreparedView<TState, T> view, Func<Task<(LogIndex Index, TState State)>> readState)
    {
        var queries = System.Array.ConvertAll(view.Calls, BindQuery);
        var (index, state) = await readState().ContinueInline();
        return (index, view.Build([.. queries.Select((run, position) => ReadResult(view, position, run(state)))]));
    }

    public IRaftObservable<T> Observe<T>(PreparedView<TState, T> view)
    {
        foreach (var query in view.Calls.Select(call => call.Definition!).Distinct()) table.RequireOwnCommands(query);
        return new LocalObservable<T>(this, view, observables, nameof(Observe));
    }

    public IRaftObservable<TState> ObserveStates(ISerializer<TState> serializer) =>
        new StateObservable(this, new(RaftQuery.ForWholeState(serializer), table.Serializers), observables);

    /// <summary>Returns the function that binds a filter for each subscription; null without a filter.</summary>
    public Func<BoundFilter<TState>>? Prepare(QueryCall? filter) => filter is { } call ? () => GetOrThrow(table.BindFilter(call)) : null;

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

    /// <remarks>Not a weak table of the queries: through its values, a static query would keep the stopped node in memory.</remarks>
    private ObserverScheduler GetShare(QueryCall[] calls)
    {
        var name = calls is [var first, ..] ? first.Name : "";
        if (sharesByName.TryGetValue(name, out var share)) return share;

        return sharesByName.GetOrAdd(sharesByName.Count < MaxShares ? name : "", _ => threads.CreateFairShare());
    }

    private Either<RequestOutcome.Rejected, IObservation> Subscribe(QueryCall[] calls, IObserver<ViewUpdate<QueryValue>> observer) =>
        (calls is [{ Name: "" }] ? new QuerySubscription[] { new(wholeState, argument: default) } : table.FindAll(calls))
        .Bind(subscriptions => live.Subscribe(new(subscriptions, observer), Share.OfNode, sharedRead));

    private Func<TState, ReadOnlyMemory<byte>> BindQuery(QueryCall call)
    {
        var write = GetOrThrow(table.BindQuery(call));
        return state => Run(call.Name, () =>
        {
            var buffer = new ArrayBufferWriter<byte>();
            write(state, buffer);
            return buffer.WrittenMemory;
        });
    }

    private object? ReadResult<T>(PreparedView<TState, T> view, int position, ReadOnlyMemory<byte> bytes) =>
        Run(view.Calls[position].Name, () => view.ReadResult(position, bytes));

    private T Run<T>(string query, Func<T> codeOfUser)
    {
        try
        {
            return codeOfUser();
        }
        catch (Exception failure)
        {
            throw new RaftRequestException(table.DescribeFailure(query, failure));
        }
    }

    private class LocalObservable<T>(LocalQueries<TState> owner, PreparedView<TState, T> view, RequestObservables context, string name)
        : ViewObservable<TState, QueryValue, T>(view, context, owner.GetShare(view.Calls), name)
    {
        private static readonly DeliveryRules<ViewUpdate<QueryValue>> InBatches = CreateRules(isFrequent: true);

        protected override DeliveryRules<ViewUpdate<QueryValue>> Rules => InBatches;

        protected override Either<RequestOutcome.Rejected, IObservation> Start(IObserver<ViewUpdate<QueryValue>> updates) =>
            owner.Subscribe(View.Calls, updates);

        protected override object GetFingerprint(QueryValue value) => value.Fingerprint;

        protected override object? ReadResult(int position, QueryValue value) =>
            value.Rows is { } rows && rows.GetType() == View.GetTableType(position)
                ? rows
                : owner.ReadResult(View, position, value.GetBytes());
    }

    /// <summary>Passes the state on without serializing it.</summary>
    private sealed class StateObservable(LocalQueries<TState> owner, PreparedView<TState, TState> view, RequestObservables context)
        : LocalObservable<TState>(owner, view, context, "States")
    {
        protected override object GetFingerprint(QueryValue value) => new StateIdentity((TState)value.State!);

        protected override object? ReadResult(int position, QueryValue value) => value.State;
    }

    private sealed record StateIdentity(TState State)
    {
        public bool Equals(StateIdentity? other) => other is not null && SameValue.IsSameState(State, other.State);

        public override int GetHashCode() => 0;
    }
}
