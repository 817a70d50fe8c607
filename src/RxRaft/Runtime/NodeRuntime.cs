using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The running parts of one node: pipeline, threads, pending requests and leader's work, from start to stop.</summary>
internal sealed class NodeRuntime : IDisposable
{
    private readonly RaftNodeOptions options;
    private readonly Transition bootTransition;
    private readonly Func<MonotonicTime> now;                       // the same clock for steps and leases
    private readonly ReplaySubject<Transition> transitions = new(bufferSize: 1);
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SingleAssignmentDisposable pipeline = new();
    private readonly Subject<Input> clientRequests = new();         // called from any thread; the input queue serializes them
    private readonly Subject<Input> reports = new();                // likewise
    private readonly RetryPauses retryPauses;
    private readonly TransportMembership membership;
    private long rejectedMessageCount;
    private MonotonicTime lastStepAsLeader;

    /// <summary>Creates a node from its storage. <see cref="Start"/> runs it.</summary>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public NodeRuntime(RaftNodeOptions requestedOptions)
    {
        options = requestedOptions.Validate();
        membership = new(options.Transport);
        (options.Storage as InMemoryStorage)?.SetOwner(options.Id);
        var recovered = options.Storage.Recover();
        var startId = options.DrawStartId(recovered);
        bootTransition = options.Boot(recovered, startId);
        State = bootTransition.State;
        RequestIds = new RequestIdGenerator(startId);
        Threads = options.CreateThreads(RequestQueue);
        Requests = new PendingRequests(Threads.RunContinuation, RequestQueue.WaitingClients);
        RequestTimeouts = new RequestTimeouts(options.RequestTimeout, Requests, DescribeDelay);

        var stopwatch = NodeClock.Start(Threads.Node);
        now = () => bootTransition.State.Now + stopwatch.Elapsed;
        var lease = transitions
            .ObserveLease(now, Threads.Timers)
            .TakeUntil(transitions.LastOrDefaultAsync());           // a stopped node holds no lease
        LeaderWork = new LeaderWorkRunner(lease, Threads);
        retryPauses = new RetryPauses(options.Settings.HeartbeatInterval, now, Threads.Timers, Threads.PauseTaskOptions);
    }

    public INodeThreads Threads { get; }

    public RequestQueue RequestQueue { get; } = new();

    public PendingRequests Requests { get; }

    public RequestIdGenerator RequestIds { get; }

    public RequestTimeouts RequestTimeouts { get; }

    public LeaderWorkRunner LeaderWork { get; }

    public NodeState State { get; private set; }

    public IStorage Storage => options.Storage;

    public IStateMachineDecorator? Decorator => options.Decorator;

    public INodeTelemetry? Telemetry => options.Telemetry;

    public Func<Task>? StopHosted => options.StopHosted;

    public IObservable<Transition> Transitions => transitions.WithExceptionSafeCompletion();

    public IObservable<NodeState> States =>
        Transitions.Select(transition => transition.State).Catch(Observable.Empty<NodeState>());

    public Task Completion => completion.Task;

    public MonotonicTime Now => now();

    public bool IsRunning => !completion.Task.IsCompleted;

    public long RejectedMessageCount => Interlocked.Read(ref rejectedMessageCount);

    /// <summary>Submits one attempt of a linearizable read, and waits for its outcome.</summary>
    public Task<RequestOutcome<T>> SubmitRead<TState, T>(Func<TState, T> read, long deadline, CancellationToken cancellationToken)
    {
        var request = RequestIds.Next();
        var pending = Requests.AddRead(request, read, deadline);
        RequestQueue.AddRead(request);
        Threads.OnRequestQueued();
        return WaitForOutcome(pending, cancellationToken);
    }

    /// <summary>Proposes a log entry for a client at this node, and waits for the outcome.</summary>
    public Task<RequestOutcome<T>> Propose<T>(PendingRequest<T> pending, Payload payload, CancellationToken cancellationToken)
    {
        RequestQueue.Add(payload);
        Threads.OnRequestQueued();
        return WaitForOutcome(pending, cancellationToken);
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
            if (!pending.Task.IsCompleted) Requests.Forget(pending);     // a completed request has already been removed
        }
    }

    /// <summary>Submits a membership change of an operator. Rejects members that this node's transport does not know.</summary>
    public async Task<RequestOutcome> ChangeMembership(MembershipChange change, CancellationToken cancellationToken)
    {
        ThrowIfStopped(cancellationToken);
        if (change.NamedMembers.Exists(node => node == default))
            return new RequestOutcome.Rejected($"{default(NodeId)} cannot be a member: {RaftNodeOptions.IdsStartAtOne}");

        return membership.NormalizeOrReject(ref change) is not { } problem
            ? await SubmitOperatorRequest(request => new Input.ChangeMembership(request, change), cancellationToken).ContinueInline()
            : new RequestOutcome.Rejected(problem);
    }

    /// <summary>Submits a request of an operator, and waits for its outcome.</summary>
    public async Task<RequestOutcome> SubmitOperatorRequest(Func<RequestId, Input> createInput, CancellationToken cancellationToken)
    {
        ThrowIfStopped(cancellationToken);
        var request = RequestIds.Next();
        var pending = Requests.AddOperatorRequest(request);
        try
        {
            clientRequests.OnNext(createInput(request));
            return await pending.Completion.WaitAsync(cancellationToken).ContinueInline();
        }
        finally
        {
            Requests.Forget(request);
        }
    }

    /// <summary>
    /// Waits for a heartbeat interval. Returns earlier if the node finds a leader, or stops.
    /// </summary>
    /// <exception cref="RaftRequestException">The deadline of the request has passed.</exception>
    public async Task WaitBeforeRetry(long deadline, CancellationToken cancellationToken)
    {
        RequestTimeouts.ThrowIfPassed(deadline);
        await retryPauses.Wait(cancellationToken).ContinueInline();
        RequestTimeouts.ThrowIfPassed(deadline);
    }

    /// <summary>Says why requests do not complete at the moment.</summary>
    public string DescribeDelay()
    {
        var state = State;
        return DelayCauses.Describe(state, now() - MonotonicTime.Max(state.LastLeaderContact, lastStepAsLeader));
    }

    /// <summary>Throws if a request would be useless, because the node has stopped or the caller no longer waits.</summary>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public void ThrowIfStopped(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (IsRunning) return;

        var reason = completion.Task.Exception?.InnerException;
        var status = reason is null ? "has stopped" : $"has halted: {reason.Message}";
        throw new ObjectDisposedException($"Node {options.Id} {status}", reason);
    }

    /// <summary>Submits an input that has no answer. Can be called from any thread, also within a step.</summary>
    public void Report(Input input) => reports.OnNext(input);

    /// <summary>Starts the node with this state machine.</summary>
    public void Start(IStateMachineWorker stateMachine, StateMachineMonitor? monitor = null)
    {
        var stateMachineWork = new SingleSubscriberBuffer<StateMachineWorkItem>();
        var messages = options.Transport.Received.Select(RejectUnknownSenders);
        var diskSpace = options.Storage.DiskSpace.Select(Input (space) => new Input.DiskSpaceChanged(space));
        var refusals = options.Transport.RefusedConnections.Select(Input (peer) => new Input.ConnectionRefused(peer));
        var foreign = options.Transport.ForeignPeers.Select(Input (peer) => new Input.ForeignPeerFound(peer));
        var status = monitor?.Run(Threads.Node) ?? Observable.Never<Input>();
        var inputSources = new InputSources(
            Seq(stateMachine.Run(stateMachineWork), diskSpace, refusals, foreign, status, reports, RequestQueue.Inputs),
            messages, clientRequests);
        var inputQueue = Threads.InputQueue;
        var interpreter = new EffectInterpreter(
            options.Transport, options.Storage, stateMachineWork, Requests, inputQueue.RunExclusively);
        var perform = options.InterceptEffects(interpreter.Perform);

        // A stop can keep the last step from being published. The node's last state must still be that of its journal.
        var step = options.Journal?.StartRecording(bootTransition.State, options.Step,
            () => (Threads.Node.Now - DateTimeOffset.UnixEpoch - now().SinceStart).Ticks, state => State = state) ?? options.Step;

        pipeline.Disposable = new CompositeDisposable(
            RaftPipeline.Run(bootTransition, inputSources, perform, inputQueue, Threads.Node, now, step)
                .Subscribe(OnTransition, StopImmediately),
            RequestTimeouts.Start(Threads.Timers),
            inputQueue.BatchCompleted.Subscribe(_ => options.Transport.Flush()));
    }

    /// <summary>Stops the node after the leader's work has returned. Completes when nothing of the node runs any more.</summary>
    public async Task StopAsync()
    {
        await LeaderWork.Stop(error: null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
        await Threads.StopAsync().ConfigureAwait(false);
    }

    /// <summary>Stops the node at once, like a process that is killed.</summary>
    public void Dispose() => StopImmediately(reason: null);

    /// <summary>Stops the node without waiting. Pending requests complete with an unknown outcome.</summary>
    /// <param name="reason">Why the node halts, for all observers; null if the node stops on request.</param>
    private void StopImmediately(Exception? reason)
    {
        pipeline.Dispose();
        options.Journal?.StopRecording();
        if (reason is null) completion.TrySetResult(); else completion.TrySetException(reason);

        LeaderWork.Stop(reason);        // before the observers are notified: they may block or throw
        Requests.Close();
        retryPauses.Close();
        try
        {
            if (reason is null) transitions.OnCompleted(); else transitions.OnError(reason);
        }
        finally
        {
            Threads.StopAsync();
        }
    }

    /// <summary>
    /// Removes and counts messages that carry this node's own id, or come from a node that the transport does not know. Senders need not be
    /// members of the cluster (§4.1).
    /// </summary>
    private Seq<Input.Receive> RejectUnknownSenders(Seq<Input.Receive> messages)
    {
        var (count, knownCount) = (messages.Count, 0);
        while (knownCount < count && IsFromKnownNode(messages[knownCount])) knownCount++;
        if (knownCount == count) return messages;

        var accepted = messages.Filter(IsFromKnownNode).Strict();
        Interlocked.Add(ref rejectedMessageCount, count - accepted.Count);
        return accepted;
    }

    private bool IsFromKnownNode(Input.Receive message) => message.From != options.Id && options.Transport.IsKnownNode(message.From);

    private void OnTransition(Transition transition)
    {
        State = transition.State;
        if (State.Role is Role.Leader) lastStepAsLeader = State.Now;
        try
        {
            membership.OnStep(transition.State);
            options.Telemetry?.OnTransition(transition);
            transitions.OnNext(transition);
            retryPauses.OnStep(transition.State);
        }
        catch (Exception failure)
        {
            StopImmediately(failure);       // the transport, or an observer within RxRaft, threw
        }
    }
}
