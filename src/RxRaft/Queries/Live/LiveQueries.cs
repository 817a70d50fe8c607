using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>What the live queries of one state machine use of their node.</summary>
/// <param name="Timers">Starts the sweeps.</param>
/// <param name="CreateScheduler">Returns the scheduler for one more live query.</param>
/// <param name="ChecksEachState">Whether declared keys are compared with a full evaluation at once, instead of in a sweep.</param>
/// <param name="ReportWrongKeys">Gets a message in English, and the exception of a declaration if there was one.</param>
internal sealed record LiveQueryServices<TState, TCommand, TResult>(
    NodeFeed<TState, TCommand, TResult> Feed, ISerializer<TCommand> CommandSerializer, QueryTable<TState, TCommand, TResult> Table,
    Func<MonotonicTime> Now, IScheduler Timers, Func<ObserverScheduler> CreateScheduler, bool ChecksEachState,
    Action<string, Exception?> ReportWrongKeys)
{
    public FeedWindow<TState, TResult> Window => Feed.Window;
}

/// <summary>The local and remote observers of one state machine at a node, grouped by their queries. Thread-safe.</summary>
/// <remarks>The thread that applies commands hands over one state, however many queries and observers there are.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The subject ends with the node")]
internal sealed class LiveQueries<TState, TCommand, TResult>
{
    /// <summary>A node that serves no clients accepts queries with any names, and metrics must not grow with them.</summary>
    private const int MaxCountedNames = 100;

    private readonly Lock gate = new();
    private readonly LiveQueryServices<TState, TCommand, TResult> services;
    private readonly SharedLimit observers;
    private readonly Subject<AppliedState<TState>> states = new();
    private readonly Dictionary<RaftQuery, LiveQuery<TState, TCommand, TResult>> queries = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, QueryCounters> counters = [];
    private volatile bool hasQueries;
    private bool hasEnded;

    public LiveQueries(LiveQueryServices<TState, TCommand, TResult> services, int maxObservers)
    {
        (this.services, observers) = (services, new(maxObservers));

        // Real threads may offer their states in any order. In virtual time, observers get every state.
        var scheduler = services.CreateScheduler();
        states.DeliverLatestOn(scheduler)
            .Select(offered => scheduler.IsConcurrent ? services.Window.Current : offered)
            .Subscribe(Distribute, EndQueries, () => EndQueries(reason: null));
    }

    /// <summary>Schedules an update of all queries, with the latest state and their queued subscriptions.</summary>
    public void Wake()
    {
        if (hasQueries) states.OnNext(services.Window.Current);
    }

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void End(Exception? reason)
    {
        if (reason is null) states.OnCompleted();
        else states.OnError(reason);
    }

    /// <summary>Returns the counters by the names of their queries.</summary>
    public KeyValuePair<string, QueryCounters>[] GetCounters()
    {
        lock (gate) return [.. counters];
    }

    /// <summary>Gives an observer the result after a linearizable read, and then its changes.</summary>
    /// <returns>The subscription, which counts against the limit until it is disposed of.</returns>
    public Either<RequestOutcome.Rejected, IDisposable> Subscribe(RaftQuery query, QuerySubscription subscription, SharedRead read)
    {
        if (TryCountObserver(query, subscription.Share) is not { } counted)
            return new RequestOutcome.Rejected(RejectionCause.TooManySubscribers, TextFormat.Invariant(
                $"{services.Table.Node} has {observers.Limit} observers, {observers.DescribeLargest()}: ")
                + "dispose of unused subscriptions, or raise Limits:MaxObservers");

        var joined = new SingleAssignmentDisposable();
        var wait = read.Join(outcome => outcome.Accept(
            _ => joined.Disposable = Join(query, subscription), subscription.Observer.OnError, subscription.Observer.OnCompleted));
        return Right<IDisposable>(StableCompositeDisposable.Create(counted, StableCompositeDisposable.Create(wait, joined)));
    }

    private IDisposable? TryCountObserver(RaftQuery query, Share share)
    {
        if (!observers.TryTake(share)) return null;

        QueryCounters own;
        lock (gate) own = FindCounters(query);
        own.AddObservers(1);
        return Disposable.Create((Limit: observers, Share: share, Counters: own), static counted =>
        {
            counted.Limit.Return(counted.Share);
            counted.Counters.AddObservers(-1);
        });
    }

    private QueryCounters FindCounters(RaftQuery query)
    {
        var name = counters.Count < MaxCountedNames || counters.ContainsKey(query.Name) ? query.Name : "(other)";
        return counters.GetValueOrDefault(name) ?? (counters[name] = new());
    }

    private IDisposable Join(RaftQuery query, QuerySubscription subscription)
    {
        subscription.FirstIndex = services.Window.Latest.Entry.Index;
        IDisposable? joined;
        lock (gate) joined = hasEnded ? null : FindQuery(query).Add(subscription);

        Wake();
        return joined ?? states.Subscribe(_ => { }, subscription.Observer.OnError, subscription.Observer.OnCompleted);
    }

    private LiveQuery<TState, TCommand, TResult> FindQuery(RaftQuery query)
    {
        hasQueries = true;
        return queries.GetValueOrDefault(query) ?? (queries[query] = new(query, services, FindCounters(query), Wake));
    }

    private void Distribute(AppliedState<TState> state)
    {
        LiveQuery<TState, TCommand, TResult>[] observed;
        lock (gate)
        {
            foreach (var (definition, query) in queries)
                if (query.IsUnused) queries.Remove(definition);
            observed = [.. queries.Values];
            hasQueries = observed is not [];
        }

        foreach (var query in observed) query.States.OnNext(state);
    }

    private void EndQueries(Exception? reason)
    {
        lock (gate) hasEnded = true;
        foreach (var query in queries.Values)
            if (reason is null) query.States.OnCompleted();
            else query.States.OnError(reason);
    }
}
