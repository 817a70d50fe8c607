using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Turns the updates of a view into values for its subscribers, at a node or at a remote client.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TValue">A serialized result.</typeparam>
/// <typeparam name="T">The value of the view.</typeparam>
/// <param name="name">That of the stream, for the report of an observer that throws.</param>
internal abstract class ViewObservable<TState, TValue, T>(
    PreparedView<TState, T> view, RequestObservables context, ObserverScheduler threads, string name) : IRaftObservable<T>
{
    private readonly Lock gate = new();     // also for the waits of the subscribers
    private readonly LinkedList<Subscriber> subscribers = [];
    private bool wasSubscribed;
    private volatile Exception? lastError;      // since the last subscription began

    protected PreparedView<TState, T> View => view;

    protected abstract DeliveryRules<ViewUpdate<TValue>> Rules { get; }

    public IDisposable Subscribe(IObserver<T> observer) => Project(static (_, value) => value).Subscribe(observer);

    public IObservable<(LogIndex Index, T Value)> WithIndex() => Project(static (index, value) => (index, value));

    public Task WaitUntilCurrentAsync(CancellationToken cancellationToken = default)
    {
        Subscriber[] current;
        lock (gate) current = wasSubscribed ? [.. subscribers] : throw new InvalidOperationException(
            "This observable has never had a subscriber: keep the result of Observe in a variable, subscribe to it, and wait on it");
        if (current is [] && lastError is { } error) return Task.FromException(error);

        return context.WaitAsync(current.Select(subscriber => subscriber.Sync()).Merge(), cancellationToken);
    }

    public IObservable<System.Reactive.Unit> WaitUntilCurrent()
    {
        return context.Request(WaitAsync, key: this, nameof(WaitUntilCurrent));

        async Task<System.Reactive.Unit> WaitAsync(CancellationToken unsubscribed)
        {
            await WaitUntilCurrentAsync(unsubscribed).ContinueInline();
            return default;
        }
    }

    /// <summary>Creates rules by which the updates that wait for a subscriber become one.</summary>
    protected static DeliveryRules<ViewUpdate<TValue>> CreateRules(bool isFrequent) => new()
    {
        IsFrequent = isFrequent,
        SkipsWhenSlow = false,
        IsReplaceable = _ => true,
        Merge = (earlier, later) => earlier.Merge(later),
    };

    /// <param name="updates">Thread-safe and quick.</param>
    protected abstract Either<RequestOutcome.Rejected, IObservation> Start(IObserver<ViewUpdate<TValue>> updates);

    /// <summary>Returns an object that is equal for results that need not be emitted again.</summary>
    protected abstract object GetFingerprint(TValue value);

    /// <summary>Deserializes a result. An exception ends the subscription.</summary>
    protected abstract object? ReadResult(int position, TValue value);

    /// <summary>Called before an update is used. An exception ends the subscription.</summary>
    protected virtual void Check(ViewUpdate<TValue> update) { }

    private IObservable<TOut> Project<TOut>(Func<LogIndex, T, TOut> select) =>
        context.Protect(new Projection<TOut>(this, select), key: view, name);

    private Subscriber<TOut> Add<TOut>(IObserver<TOut> observer, Func<LogIndex, T, TOut> select)
    {
        var subscriber = new Subscriber<TOut>(this, observer, select);
        lock (gate)
        {
            wasSubscribed = true;
            lastError = null;
            subscribers.AddLast(subscriber.Place);
        }

        subscriber.Start(threads);
        return subscriber;
    }

    /// <remarks><c>Observable.Create</c> would remove a failed subscriber before it has got its error, so a wait would miss it.</remarks>
    private sealed class Projection<TOut>(ViewObservable<TState, TValue, T> owner, Func<LogIndex, T, TOut> select) : IObservable<TOut>
    {
        public IDisposable Subscribe(IObserver<TOut> observer) => owner.Add(LeaseScope.Bind(observer), select);
    }

    private sealed class Subscriber<TOut>(ViewObservable<TState, TValue, T> owner, IObserver<TOut> observer, Func<LogIndex, T, TOut> select)
        : Subscriber(owner)
    {
        protected override void Emit(LogIndex index, T value) => observer.OnNext(select(index, value));

        protected override void EmitEnd(Exception? error) => observer.OnEnded(error);
    }

    private abstract class Subscriber(ViewObservable<TState, TValue, T> owner) : IObserver<ViewUpdate<TValue>>, IDisposable
    {
        private readonly object?[] fingerprints = new object?[owner.View.Calls.Length];
        private readonly object?[] results = new object?[owner.View.Calls.Length];
        private SingleAssignmentDisposableValue subscription;
        private IObservation? observation;
        private bool hasValue;

        // A wait that begins during a sync needs the next one, because the read of the running one may be too old.
        private AsyncSubject<Unit>? runningSync, nextSync;
        private volatile IObservable<Unit>? end;

        public LinkedListNode<Subscriber> Place => field ??= new(this);

        public void Start(ObserverScheduler scheduler)
        {
            var queue = new ObserverQueue<ViewUpdate<TValue>>(this, scheduler, owner.Rules);
            queue.Start();
            var started = owner.Start(queue);
            if (started.Case is RequestOutcome.Rejected rejected) queue.End(new RaftRequestException(rejected));

            lock (owner.gate) observation = started.Case as IObservation;
            subscription.Disposable = observation;
            StartNextSync();
        }

        /// <returns>Completes when the subscriber is current or has left.</returns>
        public IObservable<Unit> Sync()
        {
            IObservable<Unit> synced;
            lock (owner.gate) synced = end ?? (nextSync ??= new());
            StartNextSync();
            return synced;
        }

        public void OnNext(ViewUpdate<TValue> value)
        {
            if (end is not null) return;

            try
            {
                owner.Check(value);
                if (value.Index is { } index) Update(index, value.Results);
            }
            catch (Exception failure)
            {
                OnError(failure);
            }

            if (value.IsSynced) EndSync();
        }

        public void OnError(Exception error)
        {
            if (!TryEnd(Observable.Throw<Unit>(error))) return;

            owner.lastError = error;
            EmitEnd(error);
        }

        public void OnCompleted()
        {
            if (TryEnd(Observable.Throw<Unit>(new ObjectDisposedException(null, "The node or client has stopped")))) EmitEnd(error: null);
        }

        public void Dispose()
        {
            lock (owner.gate) Place.List?.Remove(Place);
            TryEnd(Observable.Empty<Unit>());
        }

        protected abstract void Emit(LogIndex index, T value);

        protected abstract void EmitEnd(Exception? error);

        private void Update(LogIndex index, Dictionary<int, TValue> values)
        {
            var hasChanged = !hasValue;
            foreach (var (position, value) in values)
            {
                var fingerprint = owner.GetFingerprint(value);
                if (fingerprint.Equals(fingerprints[position])) continue;

                fingerprints[position] = fingerprint;
                results[position] = owner.ReadResult(position, value);
                hasChanged = true;
            }

            if (!hasChanged) return;

            hasValue = true;
            var built = owner.View.Build(results);
            if (results is [_]) results[0] = null;      // the next value replaces it, so it need not stay in memory
            Emit(index, built);
        }

        private void StartNextSync()
        {
            lock (owner.gate)
            {
                if (observation is null || runningSync is not null || nextSync is null) return;

                (runningSync, nextSync) = (nextSync, null);
            }

            observation.Sync();
        }

        private void EndSync()
        {
            AsyncSubject<Unit>? ended;
            lock (owner.gate) (ended, runningSync) = (runningSync, null);
            StartNextSync();
            ended?.OnCompleted();
        }

        /// <param name="outcome">That of all open and later waits.</param>
        private bool TryEnd(IObservable<Unit> outcome)
        {
            AsyncSubject<Unit>?[] waits;
            lock (owner.gate)
            {
                if (end is not null) return false;

                end = outcome;
                waits = [runningSync, nextSync];
                runningSync = nextSync = null;
            }

            subscription.Dispose();
            foreach (var wait in waits)
                if (wait is not null) outcome.Subscribe(wait);
            return true;
        }
    }
}
