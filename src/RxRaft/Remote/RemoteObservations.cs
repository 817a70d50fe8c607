using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Keeps a client's observations of one query at whichever node is the best. Its fields belong to the client's loop.</summary>
/// <remarks>
/// It limits the requests for a first value that are in flight. After a fail-over, commands and renewals would otherwise wait behind all.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Its subscription ends with the last observation")]
internal sealed class RemoteObservations(RequestSender sender)
{
    private const int MaxStarting = 512;

    // Two queues, because observations that wait for room at a node must not keep new ones from their rejection.
    private readonly StartQueue fresh = new([], []), moving = new([], []);
    private readonly LinkedList<Observation> served = [];
    private readonly SerialDisposable routeChanges = new();
    private readonly ObserverScheduler deliveries = sender.Network.Workers.CreateFairShare();
    private Route? route;

    private IEventLoop Loop => sender.Pool.Loop;

    private int Count => fresh.Count + moving.Count + served.Count;

    private List<Observation> All => [.. served, .. moving.Starting, .. moving.Queued, .. fresh.Starting, .. fresh.Queued];

    private IObservable<Route> Routes => sender.Pool.States
        .Do(sender.CheckReplacement)
        .Select(state => state.Refusal.Case is RequestOutcome.Rejected refusal ? throw new RaftRequestException(refusal) : sender.Route)
        .DistinctUntilChanged();

    /// <summary>Returns the values until the client is disposed. Each node begins with a linearizable read, so none goes back.</summary>
    /// <remarks>It fails if the query is rejected, no node serves clients, the cluster was replaced, or a value is unreadable.</remarks>
    public IObservable<T> Observe<T>(Request request, Func<Reply, T> decode) => ObserveReplies(request)
        .TakeUntil(sender.Closed)
        .DeliverLatestOn(deliveries)
        .Select(reply => (Value: sender.ToOutcome(request, reply, decode).GetResult(), Bytes: reply.Value.Value_))
        .DistinctUntilChanged(next => next.Bytes)
        .Select(next => next.Value);

    private IObservable<Reply> ObserveReplies(Request request) => Observable.Create<Reply>(observer =>
    {
        var observation = new Observation(request, observer);
        Loop.Schedule(() => Add(observation));
        return () => Loop.Schedule(() => Remove(observation));
    });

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
            observation.Attempt.Disposable = null;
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
        while (queue.Starting.Count < limit && queue.Queued.First?.Value is { } observation)
        {
            observation.MoveTo(queue.Starting);
            Send(observation, node, failures: 0);
        }
    }

    private void Send(Observation observation, NodeConnection node, int failures) =>
        observation.Attempt.Disposable = node.Send(observation.Request, reply =>
        {
            // The node may still count the observations of a connection that this client has given up.
            var waitsForRoom = observation.WasServed && reply.Rejected?.Cause == (int)RejectionCause.TooManySubscribers;
            if (reply.HasRetry || reply.HasUnknown || waitsForRoom) Retry(observation, node, failures + 1);
            else Deliver(observation, reply);
        });

    private void Retry(Observation observation, NodeConnection node, int failures) => observation.Attempt.Disposable =
        Loop.Schedule(sender.GetBackoff(Deadline.Never, failures), () => Send(observation, node, failures));

    private void Deliver(Observation observation, Reply reply)
    {
        observation.WasServed = true;
        observation.MoveTo(served);
        observation.Observer.OnNext(reply);
        StartQueued();
    }

    private sealed record StartQueue(LinkedList<Observation> Queued, LinkedList<Observation> Starting)
    {
        public int Count => Queued.Count + Starting.Count;
    }

    private sealed class Observation(Request request, IObserver<Reply> observer)
    {
        public Request Request => request;

        public IObserver<Reply> Observer => observer;

        /// <summary>The request at the node, or the backoff before the next one.</summary>
        public SerialDisposable Attempt { get; } = new();

        public bool WasServed { get; set; }

        private LinkedListNode<Observation> Place => field ??= new(this);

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
    }
}
