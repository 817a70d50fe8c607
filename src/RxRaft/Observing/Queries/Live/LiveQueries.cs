using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>What the live queries of one state machine use of their node.</summary>
/// <param name="Timers">Starts the sweeps.</param>
/// <param name="CreateScheduler">Returns the scheduler for one more live query.</param>
/// <param name="ChecksEachState">Whether declared keys are compared with a full evaluation at once, instead of in a sweep.</param>
/// <param name="ReportWrongKeys">Gets a message in English, and the exception of a declaration if there was one.</param>
internal sealed record LiveQueryServices<TState>(
    NodeFeed<TState> Feed, ISerializer<ICommand<TState>> CommandSerializer, QueryTable<TState> Table,
    Func<MonotonicTime> Now, IScheduler Timers, Func<ObserverScheduler> CreateScheduler, bool ChecksEachState,
    Action<string, Exception?> ReportWrongKeys)
{
    public FeedWindow<TState> Window => Feed.Window;

    /// <summary>Whether reports may quote commands, arguments and exceptions, because they fail a simulation and reach no log.</summary>
    public bool ShowsData { get; init; }
}

/// <summary>The local and remote observers of one state machine at a node, grouped by their queries. Thread-safe.</summary>
/// <remarks>The thread that applies commands hands over one state, however many queries and observers there are.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The subjects end with the node")]
internal sealed class LiveQueries<TState>
{
    /// <summary>A node that serves no clients accepts queries with any names, and metrics must not grow with them.</summary>
    private const int MaxCountedNames = 100;

    private readonly Lock gate = new();
    private readonly LiveQueryServices<TState> services;
    private readonly SharedLimit observers;
    private readonly Subject<AppliedState<TState>> states = new();
    private readonly ReplaySubject<Exception?> ended = new(bufferSize: 1);
    private readonly Dictionary<RaftQuery, LiveQuery<TState>> queries = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, QueryCounters> counters = [];
    private readonly ViewRounds<TState> rounds;
    private volatile bool hasQueries;
    private bool hasEnded;

    public LiveQueries(LiveQueryServices<TState> services, int maxObservers)
    {
        (this.services, observers) = (services, new(maxObservers));
        var scheduler = services.CreateScheduler();
        rounds = new(() => services.Window.Current, skipsStates: scheduler.IsConcurrent, Wake);
        states.DeliverLatestOn(scheduler).Subscribe(Distribute, EndQueries, () => EndQueries(reason: null));
    }

    /// <summary>Schedules an update of all queries, with the latest state and their queued subscriptions.</summary>
    public void Wake()
    {
        if (hasQueries) states.OnNext(services.Window.Current);
    }

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void End(Exception? reason) => states.OnEnded(reason);

    /// <summary>Returns the counters by the names of their queries.</summary>
    public KeyValuePair<string, QueryCounters>[] GetCounters()
    {
        lock (gate) return [.. counters];
    }

    /// <summary>Gives an observer its results after a linearizable read, and then their changes.</summary>
    /// <param name="share">What the view would take of the limit if it had one query. Each further one adds 1.</param>
    /// <returns>The subscription, which counts against the limit until it is disposed of.</returns>
    public Either<RequestOutcome.Rejected, IObservation> Subscribe(LiveView view, Share share, SharedRead read)
    {
        var size = Math.Max(1, view.Subscriptions.Length);
        share = share with { Amount = share.Amount + size - 1 };
        if (!observers.TryTake(share))
        {
            var problem = size == 1
                ? TextFormat.Invariant($"has {observers.Limit} observers")
                : TextFormat.Invariant($"accepts {observers.Limit} observers, which leaves no room for a view of {share.Amount}");
            return new RequestOutcome.Rejected(RejectionCause.TooManySubscribers,
                $"{services.Table.Node} {problem}, {observers.DescribeLargest()}: "
                + "dispose of unused subscriptions, or raise Limits:MaxObservers");
        }

        Count(view, change: 1);
        var observation = new Observation(this, view, share, read);
        observation.Start();
        return observation;
    }

    private void Count(LiveView view, int change)
    {
        lock (gate)
            foreach (var subscription in view.Subscriptions) FindCounters(subscription.Query).AddObservers(change);
    }

    private QueryCounters FindCounters(RaftQuery query)
    {
        var name = counters.Count < MaxCountedNames || counters.ContainsKey(query.Name) ? query.Name : "(other)";
        return counters.GetValueOrDefault(name) ?? (counters[name] = new());
    }

    private LiveQuery<TState> FindQuery(RaftQuery query)
    {
        hasQueries = true;
        return queries.GetValueOrDefault(query) ?? (queries[query] = new(query, services, FindCounters(query), rounds, Wake));
    }

    private void Distribute(AppliedState<TState> state)
    {
        LiveQuery<TState>[] observed;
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
        ended.OnNext(reason);
        foreach (var query in queries.Values) query.States.OnEnded(reason);
    }

    /// <summary>The life of one view at this node. The lock of the owner protects its fields.</summary>
    private sealed class Observation(LiveQueries<TState> owner, LiveView view, Share share, SharedRead read) : IObservation
    {
        private IDisposable? firstRead, laterRead;
        private IDisposable[]? joined;
        private ViewRounds<TState>.Group? group;        // a single query gets one only for a sync
        private SerialDisposable? nodeEnd;
        private bool isDisposed;

        public void Start() => firstRead = Read(isSync: false);

        public void Sync()
        {
            if (view.TryBeginSync()) laterRead = Read(isSync: true);
        }

        public void Dispose()
        {
            lock (owner.gate)
            {
                if (isDisposed) return;

                isDisposed = true;
                if (group is not null) owner.rounds.Leave(group, view);
            }

            owner.observers.Return(share);
            owner.Count(view, change: -1);
            firstRead?.Dispose();
            laterRead?.Dispose();
            nodeEnd?.Dispose();
            foreach (var subscription in joined ?? []) subscription.Dispose();
        }

        private IDisposable Read(bool isSync) => read.Join(outcome =>
        {
            if (outcome.HasValue) OnCurrent(isSync);
            else view.End(outcome.Exception);
        });

        /// <remarks>The outcome of a sync may overtake that of the first read. Then it serves for both.</remarks>
        private void OnCurrent(bool isSync)
        {
            lock (owner.gate)
            {
                if (isDisposed) return;

                firstRead = null;       // it would stay in memory for each observer
                if (owner.hasEnded || view.Subscriptions is []) nodeEnd ??= new();
                else Join(isSync);
            }

            if (nodeEnd is null) owner.Wake();
            else AnswerWithoutQueries(isSync);
        }

        private void Join(bool isSync)
        {
            if (isSync || view.Subscriptions.Length > 1)
                group ??= owner.rounds.Join([.. view.Subscriptions.Select(subscription => owner.FindQuery(subscription.Query))]);
            if (joined is null)
            {
                view.FirstIndex = owner.services.Window.Latest.Entry.Index;
                joined = System.Array.ConvertAll(view.Subscriptions, Add);
            }

            if (group is not null) owner.rounds.Request(group, isSync ? view : null);
        }

        private IDisposable Add(QuerySubscription subscription)
        {
            var query = owner.FindQuery(subscription.Query);
            if (view.Subscriptions.Length > 1) subscription.Buffer = group!.Members[query].Buffer;
            return query.Add(subscription);
        }

        /// <summary>Serves an empty view, or ends one whose node has stopped.</summary>
        private void AnswerWithoutQueries(bool isSync)
        {
            nodeEnd!.Disposable = owner.ended.Subscribe(view.End);
            if (view.Subscriptions is not []) return;

            view.Publish(owner.services.Window.Latest.Entry.Index);
            if (isSync) view.ConfirmSync();
        }
    }
}
