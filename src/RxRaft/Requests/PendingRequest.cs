using System.Threading;

namespace RxRaft;

/// <summary>A request that waits for its answer.</summary>
internal interface IPendingRequest
{
    /// <summary>The id of the request.</summary>
    RequestId Request { get; }

    /// <summary>When the request ends without an answer.</summary>
    Deadline Deadline => Deadline.Never;

    /// <summary>Completes the request with an outcome from the node.</summary>
    void Answer(RequestOutcome outcome);
}

/// <summary>A proposal or read that waits for the outcome of one attempt at a time.</summary>
/// <remarks>
/// The thread that answers only queues it. The client's code runs where <see cref="BeginWait"/> was told to run it.
/// </remarks>
internal abstract class PendingRequest<T> : IPendingRequest, IThreadPoolWorkItem
{
    private static readonly RequestOutcome<T>.Unknown Unanswered = new();

    private PendingRequests? requests;
    private IContinuationRunner? continuations;
    private CancellationTokenRegistration cancellation;

    public RequestId Request { get; protected set; }

    public Deadline Deadline { get; set; } = Deadline.Never;

    /// <summary>Ends the wait, unless the attempt has its answer. The request may still be executed.</summary>
    public CancellationToken CancellationToken { get; set; }

    /// <summary>The answer of the attempt, until the client continues with it.</summary>
    protected RequestOutcome<T> LastOutcome { get; set; } = Unanswered;

    /// <summary>Call it before the attempt is added to the pending requests, and <see cref="CancelIfRequested"/> afterwards.</summary>
    /// <param name="table">The pending requests.</param>
    /// <param name="run">Runs the client's code after the answer.</param>
    public void BeginWait(PendingRequests table, IContinuationRunner run)
    {
        (requests, continuations) = (table, run);
        if (CancellationToken.CanBeCanceled)
            cancellation = CancellationToken.UnsafeRegister(static request => ((PendingRequest<T>)request!).CancelIfRequested(), this);
    }

    /// <summary>Continues with the outcome of the attempt, on this thread.</summary>
    public void EndWait(RequestOutcome<T> attemptOutcome)
    {
        IgnoreCancellation();
        OnOutcome(attemptOutcome);
    }

    /// <summary>Ends an attempt that was never sent, because a request that it depends on did not succeed.</summary>
    /// <param name="outcome">The outcome of that request.</param>
    public void EndUnsent<TOther>(RequestOutcome<TOther> outcome) => OnOutcome(
        outcome is RequestOutcome<TOther>.Unknown
            ? new RequestOutcome<T>.NotLeader(None)
            : outcome.Map<T>(_ => throw Unreachable.Case(outcome)));

    public void CancelIfRequested()
    {
        var token = CancellationToken;
        if (token.IsCancellationRequested && requests!.Forget(this)) OnFailure(new OperationCanceledException(token));
    }

    public void Answer(RequestOutcome outcome) => Answer(RequestOutcome<T>.From(outcome));

    /// <summary>Called once for an attempt, by the thread that removed it from the pending requests.</summary>
    public void Answer(RequestOutcome<T> outcome) => OnAnswered(outcome, requests!);

    /// <summary>Continues with the answer, where <see cref="OnAnswered"/> has queued it.</summary>
    public void Execute()
    {
        requests!.DecrementCount();
        EndWait(LastOutcome);
    }

    /// <summary>Ends an attempt with its outcome. Runs the client's code, and never throws.</summary>
    /// <remarks>For <c>ProposeAsync</c>, this is <see cref="CommandProposer{TState}.Call{T}.OnOutcome"/>.</remarks>
    public abstract void OnOutcome(RequestOutcome<T> outcome);

    /// <summary>Ends an attempt that has no outcome, such as a cancelled one. Runs the client's code, and never throws.</summary>
    public abstract void OnFailure(Exception failure);

    /// <summary>Queues the client's code. Runs within a step or on the thread that applies commands.</summary>
    protected virtual void OnAnswered(RequestOutcome<T> answer, PendingRequests table)
    {
        LastOutcome = answer;
        continuations!.RunContinuation(this);       // calls Execute
    }

    /// <summary>Stops watching the token, because the attempt has its outcome.</summary>
    protected void IgnoreCancellation() => cancellation.Unregister();
}
