using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Keeps a client's observations of one set of queries at the best node. Its fields belong to the client's loop.</summary>
/// <remarks>
/// It limits the requests for a first value that are in flight. After a failover, commands and renewals would otherwise wait behind all.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Its subscription ends with the last observation")]
internal sealed class RemoteObservations(RequestSender sender)
{
    private const int MaxStarting = 512;

    // Two queues, because observations that wait for room at a node must not keep new ones from their rejection.
    private readonly StartQueue fresh = new([], []), moving = new([], []);
    private readonly LinkedList<Observation> served = [];
    private readonly SerialDisposable routeChanges = new();
    private Route? route;

    public ObserverScheduler Threads { get; } = sender.Network.Workers.CreateFairShare();

    private IEventLoop Loop => sender.Pool.Loop;

    private int Count => fresh.Count + moving.Count + served.Count;

    private List<Observation> All => [.. served, .. moving.Starting, .. moving.Queued, .. fresh.Starting, .. fresh.Queued];

    private IObservable<Route> Routes => sender.Pool.States
        .Do(sender.CheckReplacement)
        .Select(state => state.Refusal.Case is RequestOutcome.Rejected refusal ? throw new RaftRequestException(refusal) : sender.Route)
        .DistinctUntilChanged();

    /// <summary>Begins an observation, which completes when the client is disposed. For any thread.</summary>
    /// <param name="observer">Must be thread-safe and quick.</param>
    public IObservation Start(Request request, IObserver<ViewUpdate<RemoteResult>> observer)
    {
        var observation = new Observation(this, request, observer, sender.Closed);
        Loop.Schedule(() => Add(observation));
        return observation;
    }

    private void Add(Observation observation)
    {
        observation.MoveTo(fresh.Queued);
        if (Count == 1) routeChanges.Disposable = Routes.Subscribe(MoveAll, FailAll);
        else StartQueued();
    }

    private void Remove(Observation observation)
    {
        observation.End();
        if (Count == 0) routeChanges.Disposable = null;
        else StartQueued();
    }

    private void MoveAll(Route next)
    {
        route = next;
        foreach (var observation in All)
        {
            observation.EndAttempt();
            observation.MoveTo(observation.WasServed ? moving.Queued : fresh.Queued);
        }

        StartQueued();
    }

    private void FailAll(Exception failure)
    {
        foreach (var observation in All)
        {
            observation.End();
            observation.Observer.OnError(failure);
        }
    }

    private void StartQueued()
    {
        StartQueued(moving);
        StartQueued(fresh);
    }

    private void StartQueued(StartQueue queue)
    {
        if (route?.Connection is not { } node) return;

        // A node without a leader refuses them all, and their retries would slow down its election.
        var limit = route.Leader == 0 ? 1 : MaxStarting;
        while (queue.Queued.First?.Value is { } observation && queue.Starting.Count * observation.Size < limit)
        {
            observation.MoveTo(queue.Starting);
            Send(observation, node, failures: 0);
        }
    }

    private void Send(Observation observation, NodeConnection node, int failures)
    {
        observation.Attempt.Disposable = node.Send(observation.Request, OnReply, out var id);
        observation.OnSent(node, id);

        void OnReply(Reply reply)
        {
            // The node may still count the observations of a connection that this client has given up.
            var waitsForRoom = observation.WasServed && reply.Rejected?.Cause == (int)RejectionCause.TooManySubscribers;
            if (reply.HasRetry || reply.HasUnknown || waitsForRoom) Retry(observation, node, failures + 1);
            else Deliver(observation, reply);
        }
    }

    private void Retry(Observation observation, NodeConnection node, int failures)
    {
        observation.EndAttempt();
        observation.Attempt.Disposable =
            Loop.Schedule(sender.GetBackoff(Deadline.Never, failures), () => Send(observation, node, failures));
    }

    private void Deliver(Observation observation, Reply reply)
    {
        observation.WasServed = true;
        observation.MoveTo(served);
        if (reply.Value is { } value) observation.OnValue(value);
        else if (reply.Synced is not null) observation.OnSynced();
        else Fail(observation, reply);
        StartQueued();
    }

    private void Fail(Observation observation, Reply reply)
    {
        try
        {
            observation.Observer.OnError(sender.ToOutcome(observation.Request, reply, _ => unit).ToException());
        }
        catch (Exception unknownReply)
        {
            observation.Observer.OnError(unknownReply);
        }
    }

    private sealed record StartQueue(LinkedList<Observation> Queued, LinkedList<Observation> Starting)
    {
        public int Count => Queued.Count + Starting.Count;
    }

    private sealed class Observation(
        RemoteObservations owner, Request request, IObserver<ViewUpdate<RemoteResult>> observer, CancellationToken closed) : IObservation
    {
        private readonly CancellationTokenRegistration closing =
            closed.UnsafeRegister(static state => ((IObserver<ViewUpdate<RemoteResult>>)state!).OnCompleted(), observer);

        private (NodeConnection Node, ulong Id)? sent;
        private ViewUpdate<RemoteResult>? incomplete;
        private Dictionary<int, RemoteResult.Rows>? tables;
        private bool isSyncing;

        public Request Request => request;

        public IObserver<ViewUpdate<RemoteResult>> Observer => observer;

        /// <summary>The number of single observations that it counts as.</summary>
        public int Size => Math.Max(1, request.Observe.View?.Queries.Count ?? 1);

        /// <summary>The request at the node, or the backoff before the next one.</summary>
        public SerialDisposable Attempt { get; } = new();

        public bool WasServed { get; set; }

        private LinkedListNode<Observation> Place => field ??= new(this);

        public void Sync() => owner.Loop.Schedule(() =>
        {
            isSyncing = true;
            if (sent is var (node, id)) node.Sync(id);
        });

        public void Dispose()
        {
            closing.Unregister();
            owner.Loop.Schedule(() => owner.Remove(this));
        }

        public void OnSent(NodeConnection node, ulong id)
        {
            sent = (node, id);
            if (isSyncing) node.Sync(id);
        }

        public void OnValue(Value value)
        {
            var update = incomplete ?? new() { Index = new(value.Index), ClusterIdentity = value.ClusterIdentity };
            if (value.View is null) update.Results[0] = new RemoteResult.Serialized(value.Value_);
            else AddResults(value.View, update);

            incomplete = value.View is { HasMore: true } ? update : null;
            if (incomplete is null) observer.OnNext(update);
        }

        public void OnSynced()
        {
            isSyncing = false;
            observer.OnNext(new() { IsSynced = true });
        }

        public void EndAttempt()
        {
            Attempt.Disposable = null;
            sent = null;
            incomplete = null;
        }

        public void MoveTo(LinkedList<Observation> list)
        {
            Place.List?.Remove(Place);
            list.AddLast(Place);
        }

        public void End()
        {
            Attempt.Dispose();
            Place.List?.Remove(Place);
        }

        private void AddResults(ViewValue view, ViewUpdate<RemoteResult> update)
        {
            foreach (var (position, bytes) in view.Results) update.Results[position] = new RemoteResult.Serialized(bytes);
            foreach (var (position, piece) in view.Rows)
            {
                tables ??= [];
                update.Results[position] = tables[position] = RemoteResult.Rows.Apply(tables.GetValueOrDefault(position), piece);
            }
        }
    }
}
