using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A request that waits for its answer.</summary>
internal interface IPendingRequest
{
    /// <summary>The id of the request.</summary>
    RequestId Request { get; }

    /// <summary>The next request in the same bucket of the <see cref="PendingRequestTable"/>. Only the table uses it.</summary>
    IPendingRequest? Next { get; set; }

    /// <summary>Whether the request is a proposal. Only proposals are batched into one append.</summary>
    bool IsProposal { get; }

    /// <summary>The tick of <see cref="RequestTimeouts"/> at which the request ends without an answer.</summary>
    long Deadline => RequestTimeouts.Never;

    /// <summary>Completes the request with an outcome from the node.</summary>
    void Answer(RequestOutcome outcome);
}

/// <summary>A pending request that accepts an outcome of a given type from the state machine.</summary>
internal interface IOutcomeReceiver<T> : IPendingRequest
{
    /// <summary>Completes the request with an outcome from the state machine.</summary>
    void Answer(RequestOutcome<T> outcome);
}

/// <summary>A pending request whose task completes with its outcome, or with a value made from the outcome.</summary>
/// <typeparam name="T">The result type of the outcome.</typeparam>
/// <typeparam name="TCompletion">The result type of the task.</typeparam>
/// <remarks>
/// The request, its task and the work item that completes the task are one object, because every command allocates them. The thread that
/// answers only queues the work item. The client's code runs where <see cref="PendingRequests.RunContinuation"/> executes it.
/// </remarks>
internal abstract class PendingOutcome<T, TCompletion>(PendingRequests requests)
    : TaskCompletionSource<TCompletion>, IOutcomeReceiver<T>, IThreadPoolWorkItem
{
    private object? outcomeOrException;

    public abstract RequestId Request { get; }

    public IPendingRequest? Next { get; set; }

    public virtual bool IsProposal => true;

    public abstract long Deadline { get; }

    public void Answer(RequestOutcome outcome) => Answer(RequestOutcome<T>.From(outcome));

    public void Answer(RequestOutcome<T> outcome) => SetOutcome(outcome);

    void IThreadPoolWorkItem.Execute()
    {
        requests.DecrementCount(this);
        if (outcomeOrException is Exception failure) SetException(failure); else CompleteTask((RequestOutcome<T>)outcomeOrException!);
    }

    protected void Fail(Exception failure) => SetOutcome(failure);

    /// <summary>Completes the task. The client's code runs inside this call.</summary>
    protected abstract void CompleteTask(RequestOutcome<T> outcome);

    /// <summary>Called once, by the thread that removed the request from the <see cref="PendingRequestTable"/>.</summary>
    private void SetOutcome(object value)
    {
        outcomeOrException = value;
        requests.RunContinuation(this);
    }
}

/// <summary>A pending request whose task completes with the outcome itself.</summary>
internal class PendingRequest<T>(RequestId request, long deadline, PendingRequests requests)
    : PendingOutcome<T, RequestOutcome<T>>(requests)
{
    public override RequestId Request => request;

    public override long Deadline => Volatile.Read(ref deadline);

    /// <summary>Brings the deadline forward, for another caller that waits for this request. One thread at a time.</summary>
    public void LimitDeadline(long latest) => Volatile.Write(ref deadline, Math.Min(deadline, latest));

    protected override void CompleteTask(RequestOutcome<T> outcome) => SetResult(outcome);
}
