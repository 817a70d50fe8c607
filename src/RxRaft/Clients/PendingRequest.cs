using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A request that waits for its answer.</summary>
internal interface IPendingRequest
{
    /// <summary>The id of the request.</summary>
    RequestId Request { get; }

    /// <summary>The tick of <see cref="RequestTimeouts"/> at which the request ends without an answer.</summary>
    long Deadline => RequestTimeouts.Never;

    /// <summary>Completes the request with an outcome from the node.</summary>
    void Answer(RequestOutcome outcome);
}

/// <summary>A pending request whose task completes with its outcome.</summary>
/// <remarks>
/// The thread that answers only queues it. The client's code runs where <see cref="PendingRequests.RunContinuation"/> executes it.
/// </remarks>
internal class PendingRequest<T>(RequestId request, long deadline, PendingRequests requests)
    : TaskCompletionSource<RequestOutcome<T>>, IPendingRequest, IThreadPoolWorkItem
{
    private object? outcomeOrException;

    public RequestId Request => request;

    public long Deadline => Volatile.Read(ref deadline);

    /// <summary>Brings the deadline forward, for another caller that waits for this request. One thread at a time.</summary>
    public void LimitDeadline(long latest) => Volatile.Write(ref deadline, Math.Min(deadline, latest));

    public void Answer(RequestOutcome outcome) => Answer(RequestOutcome<T>.From(outcome));

    public void Answer(RequestOutcome<T> outcome) => SetOutcome(outcome);

    void IThreadPoolWorkItem.Execute()
    {
        requests.DecrementCount();
        if (outcomeOrException is Exception failure) SetException(failure);
        else SetResult((RequestOutcome<T>)outcomeOrException!);
    }

    protected void Fail(Exception failure) => SetOutcome(failure);

    /// <summary>Called once, by the thread that removed the request from the pending ones.</summary>
    private void SetOutcome(object value)
    {
        outcomeOrException = value;
        requests.RunContinuation(this);
    }
}
