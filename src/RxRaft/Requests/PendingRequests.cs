using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>The requests of clients at this node that have no answer yet.</summary>
/// <remarks>
/// Thread-safe. Clients add requests from any thread. The node's steps and the state machine answer them, also on any thread.
/// <see cref="Continuations"/> decides which thread then runs the client's code.
/// </remarks>
/// <param name="continuations">Runs the code of an answered client: in virtual time at once, otherwise usually later.</param>
/// <param name="waitingClients">Kept up to date for the <see cref="ThreadPolicy"/>.</param>
internal sealed class PendingRequests(IContinuationRunner continuations, SharedCounter? waitingClients = null)
{
    private readonly Lock gate = new();
    private readonly Dictionary<RequestId, IPendingRequest> table = [];
    private readonly SharedCounter waitingClients = waitingClients ?? new();
    private volatile bool closed;

    /// <summary>Runs the code of an answered client.</summary>
    public IContinuationRunner Continuations => continuations;

    /// <summary>The number of clients that wait for an answer, or have got one but have not continued yet.</summary>
    public long Count => waitingClients.Value;

    /// <summary>Adds a request of an operator.</summary>
    /// <exception cref="InvalidOperationException">A request with the same id is pending.</exception>
    public PendingOperatorRequest AddOperatorRequest(RequestId request)
    {
        var pending = new PendingOperatorRequest(request, this);
        return TryAdd(pending) ? pending : throw new InvalidOperationException($"Request {request} is already pending");
    }

    /// <summary>Adds a request, unless one with the same id is pending: a remote client may repeat a request at any time.</summary>
    public bool TryAdd(IPendingRequest pending)
    {
        waitingClients.Add(1);     // first, because nothing is answered while the count is 0
        bool isAdded;
        lock (gate) isAdded = table.TryAdd(pending.Request, pending);
        if (!isAdded)
        {
            DecrementCount();
            return false;
        }

        // `Close` may already have emptied the table.
        if (closed) Answer(pending.Request, new RequestOutcome.Unknown());
        return true;
    }

    /// <summary>Whether a request waits for its answer.</summary>
    public bool Contains(RequestId request)
    {
        lock (gate) return table.ContainsKey(request);
    }

    /// <summary>Whether this attempt of a request waits for its answer.</summary>
    public bool Contains(IPendingRequest attempt)
    {
        lock (gate) return table.GetValueOrDefault(attempt.Request) == attempt;
    }

    /// <summary>Removes a request because its caller no longer waits. It may still be executed.</summary>
    public void Forget(RequestId request)
    {
        if (Remove<IPendingRequest>(request) is not null) DecrementCount();
    }

    /// <summary>Removes one attempt of a request, but not a later one with the same id, which a remote client may have sent.</summary>
    /// <returns>False if it was no longer pending. Then it has an answer.</returns>
    public bool Forget(IPendingRequest attempt)
    {
        bool isRemoved;
        lock (gate) isRemoved = table.GetValueOrDefault(attempt.Request) == attempt && table.Remove(attempt.Request);
        if (isRemoved) DecrementCount();
        return isRemoved;
    }

    /// <summary>Called when a client continues with its answer, or gives up.</summary>
    public void DecrementCount(int answers = 1) => waitingClients.Add(-answers);

    /// <summary>Answers a request with an outcome from the node.</summary>
    public void Answer(RequestId request, RequestOutcome outcome) => Remove<IPendingRequest>(request)?.Answer(outcome);

    /// <summary>Answers a request with an outcome from the state machine.</summary>
    /// <remarks>
    /// Ignores a pending request with another result type: the outcome is for a request from before a restart that had the same id.
    /// </remarks>
    public void Answer<T>(RequestId request, RequestOutcome<T> outcome) => Remove<PendingRequest<T>>(request)?.Answer(outcome);

    /// <summary>Answers the requests whose deadline has passed.</summary>
    public void AnswerOverdue(MonotonicTime now, Func<RequestOutcome> createOutcome)
    {
        if (Count == 0) return;

        RequestOutcome? outcome = null;
        foreach (var request in FindOverdue(now)) Answer(request, outcome ??= createOutcome());
    }

    /// <summary>Completes a read with the current state.</summary>
    public void CompleteRead(RequestId request) => Remove<IPendingRead>(request)?.Read();

    /// <summary>Completes all pending and later requests with an unknown outcome, because the node stops.</summary>
    public void Close()
    {
        closed = true;
        foreach (var request in FindOverdue(MonotonicTime.Never)) Answer(request, new RequestOutcome.Unknown());
    }

    /// <summary>Removes and returns a request if it is pending and of the given type. Only one caller gets it.</summary>
    private TPending? Remove<TPending>(RequestId request) where TPending : class
    {
        lock (gate)
        {
            if (!table.Remove(request, out var found)) return null;
            if (found is TPending pending) return pending;

            table.Add(request, found);
            return null;
        }
    }

    private List<RequestId> FindOverdue(MonotonicTime now)
    {
        lock (gate) return [.. table.Values.Where(pending => pending.Deadline.HasPassed(now)).Select(pending => pending.Request)];
    }
}
