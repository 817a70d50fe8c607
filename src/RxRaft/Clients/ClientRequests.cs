using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Submits single attempts of proposals and reads to a node, and waits for their outcomes. Thread-safe.</summary>
internal sealed class ClientRequests
{
    private readonly IRequestThreads threads;
    private readonly RetryPauses retryPauses;

    /// <param name="node">The node.</param>
    /// <param name="queue">The queue that <paramref name="threads"/> flush.</param>
    /// <param name="threads">The node's threads.</param>
    /// <param name="ids">Generates the ids of requests outside a session.</param>
    /// <param name="timeout">See <see cref="RaftNodeOptions.RequestTimeout"/>.</param>
    /// <param name="maxPause">The longest pause between two attempts.</param>
    public ClientRequests(
        LocalNodeView node, RequestQueue queue, IRequestThreads threads, RequestIdGenerator ids, TimeSpan? timeout, TimeSpan maxPause)
    {
        this.threads = threads;
        Queue = queue;
        Ids = ids;
        Pending = new PendingRequests(threads.RunContinuation, queue.WaitingClients);
        Timeouts = new RequestTimeouts(timeout, Pending, node.DescribeDelay);
        retryPauses = new RetryPauses(maxPause, () => node.Now, threads.Timers, threads.PauseTaskOptions);
    }

    /// <summary>The requests that wait for a step.</summary>
    public RequestQueue Queue { get; }

    /// <summary>The requests that wait for an answer.</summary>
    public PendingRequests Pending { get; }

    public RequestIdGenerator Ids { get; }

    public RequestTimeouts Timeouts { get; }

    /// <summary>Submits one attempt of a linearizable read, and waits for its outcome.</summary>
    public Task<RequestOutcome<T>> Read<TState, T>(Func<TState, T> read, long deadline, CancellationToken cancellationToken)
    {
        var request = Ids.Next();
        var pending = Pending.AddRead(request, read, deadline);
        Queue.AddRead(request);
        threads.OnRequestQueued();
        return WaitForOutcome(pending, cancellationToken);
    }

    /// <summary>Proposes a log entry, and waits for the outcome.</summary>
    public Task<RequestOutcome<T>> Propose<T>(PendingRequest<T> pending, Payload payload, CancellationToken cancellationToken)
    {
        Queue.Add(payload);
        threads.OnRequestQueued();
        return WaitForOutcome(pending, cancellationToken);
    }

    /// <summary>Proposes a command in an open session. The attempt gets the outcome itself.</summary>
    public void Propose<TResult>(FirstAttempt<TResult> attempt, ReadOnlyMemory<byte> command)
    {
        Queue.Add(attempt, command);
        threads.OnRequestQueued();
    }

    /// <summary>Waits for a heartbeat interval. Returns earlier if the node finds a leader, or stops.</summary>
    /// <exception cref="RaftRequestException">The deadline of the request has passed.</exception>
    public async Task WaitBeforeRetry(long deadline, CancellationToken cancellationToken)
    {
        Timeouts.ThrowIfPassed(deadline);
        await retryPauses.Wait(cancellationToken).ContinueInline();
        Timeouts.ThrowIfPassed(deadline);
    }

    /// <inheritdoc cref="RetryPauses.OnStep"/>
    public void OnStep(NodeState state) => retryPauses.OnStep(state);

    /// <summary>Ends all pending requests with an unknown outcome, and all pauses, because the node has stopped.</summary>
    public void Close()
    {
        Pending.Close();
        retryPauses.Close();
    }

    private Task<RequestOutcome<T>> WaitForOutcome<T>(PendingRequest<T> pending, CancellationToken cancellationToken) =>
        cancellationToken.CanBeCanceled ? WaitOrForget(pending, cancellationToken) : pending.Task;

    private async Task<RequestOutcome<T>> WaitOrForget<T>(PendingRequest<T> pending, CancellationToken cancellationToken)
    {
        try
        {
            return await pending.Task.WaitAsync(cancellationToken).ContinueInline();
        }
        finally
        {
            if (!pending.Task.IsCompleted) Pending.Forget(pending);     // a completed request has already been removed
        }
    }
}
