using System.Diagnostics.CodeAnalysis;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Submits single attempts of proposals and reads to a node, and waits for their outcomes. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its token is used after the stop.")]
internal sealed class ClientRequests : IRequestChannel
{
    private readonly LocalNodeView node;
    private readonly IRequestThreads threads;
    private readonly Action<Input> report;
    private readonly RetryBackoffs retryBackoffs;
    private readonly CancellationTokenSource closed;

    /// <param name="node">The node.</param>
    /// <param name="queue">The queue that <paramref name="threads"/> flush.</param>
    /// <param name="threads">The threads of the application's requests.</param>
    /// <param name="internalThreads">Those of <see cref="Internal"/>.</param>
    /// <param name="ids">Generates the ids of requests outside a session.</param>
    /// <param name="timeout">See <see cref="CommonNodeOptions.RequestTimeout"/>.</param>
    /// <param name="maxBackoff">The longest backoff between two attempts.</param>
    /// <param name="report">Submits an input that has no answer.</param>
    public ClientRequests(
        LocalNodeView node, RequestQueue queue, IRequestThreads threads, IRequestThreads internalThreads, RequestIdGenerator ids,
        TimeSpan? timeout, TimeSpan maxBackoff, Action<Input> report)
    {
        (this.node, this.threads, closed) = (node, threads, new());
        (Queue, Ids, this.report) = (queue, ids, report);
        Pending = new PendingRequests(threads, queue.WaitingClients);
        Timeouts = new RequestTimeouts(timeout, Pending, node.DescribeDelay);
        retryBackoffs = new RetryBackoffs(maxBackoff, () => node.Now, threads.Timers, threads);
        Internal = new(this, internalThreads, maxBackoff);
    }

    private ClientRequests(ClientRequests shared, IRequestThreads threads, TimeSpan maxBackoff)
    {
        (node, this.threads, closed) = (shared.node, threads, shared.closed);
        (Queue, Ids, Pending, Timeouts, report) = (shared.Queue, shared.Ids, shared.Pending, shared.Timeouts, shared.report);
        retryBackoffs = new RetryBackoffs(maxBackoff, () => node.Now, threads.Timers, threads);
        Internal = this;
    }

    /// <summary>The same for the requests of RxRaft itself and of remote clients, which no caller in this process can delay.</summary>
    /// <remarks>So the code that continues after them must be quick, and must never lead to code of a caller.</remarks>
    public ClientRequests Internal { get; }

    /// <summary>The requests that wait for a step.</summary>
    public RequestQueue Queue { get; }

    /// <summary>The requests that wait for an answer.</summary>
    public PendingRequests Pending { get; }

    public RequestIdGenerator Ids { get; }

    public RequestTimeouts Timeouts { get; }

    public CancellationToken Closed => closed.Token;

    /// <summary>Submits one attempt of a command of a caller in this process. The command gets the outcome.</summary>
    public void Propose(ClientCommand command, ReadOnlyMemory<byte> bytes, IdempotencyKey? key, Fence[]? fences)
    {
        command.BeginWait(Pending, threads);
        EndIfRefusedOrCancelled(command, isQueued: Queue.TryAdd(command, bytes, key, Pending, fences));
        ProcessQueue();
    }

    /// <summary>Submits one attempt to append an entry, and waits for its outcome.</summary>
    public Task<RequestOutcome<T>> Propose<T>(Payload payload, Deadline deadline, CancellationToken cancellationToken)
    {
        var attempt = new AwaitedRequest<T>(new Proposal(payload).Request) { Deadline = deadline, CancellationToken = cancellationToken };
        Enqueue(attempt, payload);
        ProcessQueue();
        return attempt.Task;
    }

    /// <summary>Queues one attempt to append an entry. Call <see cref="ProcessQueue"/> after the last one.</summary>
    public void Enqueue<T>(PendingRequest<T> attempt, Payload payload)
    {
        attempt.BeginWait(Pending, threads);
        var isPending = Pending.TryAdd(attempt);
        if (isPending) Queue.Add(payload, attempt, Pending);
        EndIfRefusedOrCancelled(attempt, isPending);
    }

    /// <summary>Lets the node process the queued attempts, now or soon.</summary>
    public void ProcessQueue() => threads.OnRequestQueued();

    /// <summary>Submits one attempt to open a session, and waits for its outcome.</summary>
    /// <param name="machineName">The state machine that the session is for.</param>
    /// <param name="client">Names a remote client; null for the process of this node.</param>
    public async Task<RequestOutcome<SessionId>> OpenSession(
        string machineName, bool isOrdered, string? client, Deadline deadline, CancellationToken cancellationToken)
    {
        // Only a node that is current can tell that a state machine is not active.
        if (node.State.CommittedMetadata.FindMachineNumber(machineName).IsNone
            && await Confirm(deadline, cancellationToken).ContinueInline() is { HasResult: false } failed)
            return failed.Map(_ => SessionId.None);
        if (node.State.CommittedMetadata.FindMachineNumber(machineName).Case is not int machineNumber)
        {
            report(new Input.StateMachineRequested(machineName));
            return RequestOutcome<SessionId>.From(UpgradeText.RefuseInactiveMachine(node.State, machineName));
        }

        var settings = node.State.Options;
        var payload = new Payload.OpenSession(Ids.Next(machineNumber), settings.Limits.MaxSessions)
        {
            IsOrdered = isOrdered,
            Lifetime = settings.SessionLifetime,
            Proposer = node.State.CommittedMetadata.LibraryLevel < LibraryLevels.Proposers ? "" : client ?? $"{node.State.Self}",
        };
        return await Propose<SessionId>(payload, deadline, cancellationToken).ContinueInline();
    }

    /// <summary>Submits one attempt to claim a stream, with the limit of this node, and waits for its outcome.</summary>
    public Task<RequestOutcome<StreamProgress>> ClaimStream(
        Payload.ClaimStream claim, Deadline deadline, CancellationToken cancellationToken) =>
        Propose<StreamProgress>(claim with { MaxStreams = node.State.Options.Limits.MaxNamedStreams }, deadline, cancellationToken);

    /// <summary>Submits one attempt of a linearizable read, and waits for its outcome.</summary>
    public Task<RequestOutcome<T>> Read<T>(Func<T> read, Deadline deadline, CancellationToken cancellationToken)
    {
        var attempt = new PendingRead<T>(Ids.Next(), read) { Deadline = deadline, CancellationToken = cancellationToken };
        attempt.BeginWait(Pending, threads);
        var isPending = Pending.TryAdd(attempt);
        if (isPending) Queue.AddRead(attempt.Request);
        EndIfRefusedOrCancelled(attempt, isPending);
        ProcessQueue();
        return attempt.Task;
    }

    /// <summary>Submits one attempt of a linearizable read that reads nothing. After it, the node is known to be current.</summary>
    public Task<RequestOutcome<bool>> Confirm(Deadline deadline, CancellationToken cancellationToken) =>
        Read(static () => true, deadline, cancellationToken);

    public void RunContinuation(IThreadPoolWorkItem continuation) => threads.RunContinuation(continuation);

    public Deadline CreateDeadline() => Timeouts.CreateDeadline();

    public bool HasPassed(Deadline deadline) => Timeouts.HasPassed(deadline);

    public string DescribeDelay() => node.DescribeDelay();

    public void ThrowIfClosed(CancellationToken cancellationToken) => node.ThrowIfStopped(cancellationToken);

    /// <summary>Waits for a heartbeat interval. Returns earlier if the node finds a leader, or stops.</summary>
    public Task BackOff(Deadline deadline, int failures, CancellationToken cancellationToken) => node.State is { HasLeft: true } state
        ? throw new RaftRequestException(new RequestOutcome.Rejected(
            RejectionCause.NotAMember, $"{state.Self} is no longer a member of the cluster ({state.Configuration})"))
        : retryBackoffs.Wait(cancellationToken);

    /// <inheritdoc cref="RetryBackoffs.OnStep"/>
    public void OnStep(NodeState state)
    {
        Internal.retryBackoffs.OnStep(state);
        retryBackoffs.OnStep(state);
    }

    /// <summary>Ends all pending requests with an unknown outcome, and all backoffs, because the node has stopped.</summary>
    public void Close()
    {
        Pending.Close();
        Internal.retryBackoffs.Close();
        retryBackoffs.Close();
        closed.Cancel();
    }

    /// <summary>Ends an attempt that could not be queued, or was cancelled meanwhile.</summary>
    /// <param name="attempt">The attempt.</param>
    /// <param name="isQueued">False if an earlier attempt of the same request is still pending, as with remote clients and streams.</param>
    private static void EndIfRefusedOrCancelled<T>(PendingRequest<T> attempt, bool isQueued)
    {
        if (isQueued) attempt.CancelIfRequested();
        else attempt.EndWait(new RequestOutcome<T>.Unknown());
    }
}
