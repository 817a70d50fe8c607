using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Subjects;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A running node with a replicated state machine.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
public class RaftNode<TState, TCommand, TResult> : RaftNode, IRaftClient<TState, TCommand, TResult>, IStreamContext
{
    private readonly CommandProposer<TCommand, TResult> client, internalClient;
    private readonly CommandStreams<TCommand, TResult> streams;
    private readonly Subject<(LogIndex Index, TState State)> states = new();
    private readonly LocalQueries<TState, TCommand, TResult> localQueries;
    private readonly RequestObservables observables;
    private readonly KeyLimit keyLimit;

    internal RaftNode(NodeStateMachines machines, string part, IStateMachine<TState, TCommand, TResult> stateMachine)
        : base(machines)
    {
        var runtime = machines.Runtime;
        StateMachine = stateMachine;
        keyLimit = new(() => runtime.View.Now);
        Shortages = new(runtime.View, isMeasuring: () => Applier!.Meter is { IsOutrun: true }, key => Applier!.FindOutcome(key));
        var proposing = runtime.Options.IsDeterminismChecked ? new VerifiedCommands<TState, TCommand, TResult>(stateMachine) : stateMachine;
        var channel = CreateChannel(runtime.Clients);
        client = new(channel);
        internalClient = new(CreateChannel(runtime.Clients.Internal));
        streams = new(channel, MeasureAttempt);
        Queries = new(Id, stateMachine);
        Feed = new(stateMachine, runtime.View, runtime.Clients.Internal, runtime.Threads.Timers, runtime.Threads.Observers);
        runtime.Observers.EndWithNode(Feed.OnStopped);
        LiveQueries = StartLiveQueries();
        observables = new(runtime.Clients, runtime.Threads.Observers, runtime.Options.RequestTimeout, runtime.Observers.ReportFailure);
        localQueries = new(Queries, LiveQueries, runtime.Clients.Internal, runtime.Threads.Observers, observables);
        var settings = runtime.Options.Protocol;
        var finding = new StrongBox<string?>();
        Applier = new(
            runtime.Options.Simulation.Decorator?.Decorate(Id, stateMachine) ?? AddChecks(stateMachine, runtime, finding),
            runtime.Clients.Pending, states, machines.Progress, runtime.Threads.StateMachine, Feed,
            new(settings.Limits.IdempotencyLimit, keyLimit), part)
        {
            MaxVerifiedBytes = settings.Snapshots.MaxVerifiedBytes,
            DryRunMachine = AddChecks(stateMachine, runtime, finding: new()),
            Meter = machines.Memory.IsLimited ? CreateMeter() : null,
            Time = runtime.Options.Time,
            Timers = new(
                new(AddChecks(stateMachine, runtime, finding), runtime.Clients, runtime.View, part), runtime.View, runtime.Threads.Timers,
                runtime.Report, (kind, problem) => machines.TimerAlarm.Set(part, kind, problem))
            {
                StartLookahead = (lookahead, onEnded) =>
                    runtime.Threads.StartLookahead(() => lookahead.Run(runtime.Options.Simulation.EndLookahead, onEnded)),
            },
        };

        StateMeter<TState> CreateMeter() => new(
            part, new SnapshotVerifier<TState, TCommand, TResult>(stateMachine, maxBytes: null).Measure, machines.Memory,
            runtime.Threads.Timers, runtime.Threads.LeaderWork);

        LocalChannel<TState, TCommand, TResult> CreateChannel(ClientRequests requests) =>
            new(runtime.View, requests, proposing, () => ElapsedTime, () => KeyCapacity, Shortages, part);
    }

    /// <inheritdoc/>
    public IRaftObservable<TState> States =>
        LazyInitializer.EnsureInitialized(ref field, () => localQueries.ObserveStates(StateMachine.StateSerializer));

    bool IStreamContext.CanBlock => Runtime.Threads.Observers.IsConcurrent;

    /// <summary>The latest state at once, and later ones, whether or not the node is current. For the outbox.</summary>
    internal IObservable<(LogIndex Index, TState State)> LocalStates => Runtime.Observers.Guard(Feed.States);

    internal IStateMachine<TState, TCommand, TResult> StateMachine { get; }

    /// <summary>Only for the thread that applies commands.</summary>
    internal EntryApplier<TState, TCommand, TResult> Applier { get; }

    /// <inheritdoc cref="IEntryApplier.Part"/>
    internal string Part => Applier.Part;

    private protected override bool OwnsNode => Part == PartLevel.Main;

    internal ShortageGate<TResult> Shortages { get; }

    internal QueryTable<TState, TCommand, TResult> Queries { get; }

    internal LiveQueries<TState, TCommand, TResult> LiveQueries { get; }

    internal NodeFeed<TState, TCommand, TResult> Feed { get; }

    /// <summary>The state after the entry applied last; the initial state at index 0.</summary>
    internal (LogIndex Index, TState State) LatestState
    {
        get
        {
            var (entry, state) = Feed.Window.Latest;
            return (entry.Index, state);
        }
    }

    /// <inheritdoc cref="StateMachineProgress.ElapsedTime"/>
    internal TimeSpan ElapsedTime => Machines.Progress.ElapsedTime;

    /// <inheritdoc cref="KeyLimit"/>
    internal int KeyCapacity => keyLimit.Capacity;

    /// <summary>Every later state, on the thread that applies commands, for tests: an observer that throws halts the node.</summary>
    internal IObservable<(LogIndex Index, TState State)> UnguardedAppliedStates => states.WithExceptionSafeCompletion();

    /// <summary>Proposes a command and returns its result. Retries if necessary, and never applies the command twice.</summary>
    /// <param name="command">The command for the state machine.</param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <returns>The state machine's result, when the command is committed and applied at this node.</returns>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the command may still be applied.</exception>
    /// <exception cref="CommandFailedException">The state machine threw an exception for the command.</exception>
    /// <exception cref="ResultLostException">An earlier attempt or request has applied the command, and its result is gone.</exception>
    /// <exception cref="RaftRequestException">
    /// The command was rejected: its feature level is not active, a disk, a log or the state is full, or the node has stopped applying or
    /// was removed. Or <see cref="CommonNodeOptions.RequestTimeout"/> has passed, a retry was rejected, or the cluster has dropped the
    /// node's session. Unless <see cref="RaftException.IsRetrySafe"/> is true, the command may have been applied.
    /// </exception>
    /// <exception cref="ObjectDisposedException">
    /// The node stopped, or halted for the reason in the inner exception. The command may have been applied.
    /// </exception>
    /// <remarks>
    /// <para>
    /// §6.3. The node has a session with the cluster, which numbers its commands. The command is serialized and deserialized once before
    /// it is proposed; if the serializer throws, the caller gets an <see cref="ArgumentException"/>, and nothing was proposed.
    /// </para>
    /// <para>
    /// Order: if one call has returned a result before another begins, at any node, then its command is applied first. Calls
    /// that overlap are applied in any order, even if one thread makes them: a retry lets later ones overtake. For commands in a given
    /// order without a round trip for each, use <see cref="ProposeInOrder"/>.
    /// </para>
    /// <para>
    /// Code after the <c>await</c> usually runs on a thread of the node. If it takes long, other threads take over the other work of that
    /// thread. In virtual time it runs at once, on the scheduler.
    /// </para>
    /// </remarks>
    public Task<TResult> ProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        StartProposal(command, key: null, CommandProposer<TCommand, TResult>.WholeResult, onTimeout: null, cancellationToken);

    /// <summary>Proposes a command that is applied once, even if its client repeats the request at another node.</summary>
    /// <param name="command">The command for the state machine. It is ignored if the key is known.</param>
    /// <param name="idempotencyKey">
    /// The client's id of the request, such as a GUID; not empty. All clients share one set of keys, so add the user's name to a key from
    /// outside. Another call may repeat the request if it begins within half of <see cref="ProtocolOptions.IdempotencyKeyLifetime"/> after
    /// the first one. A call that takes so long that the cluster may have forgotten the key ends with an unknown outcome.
    /// </param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <returns>The result of the first command with this key. If that one has failed, its failure is thrown again.</returns>
    /// <exception cref="ArgumentException">The key is null or empty, or contains half a surrogate pair.</exception>
    /// <inheritdoc cref="ProposeAsync(TCommand, CancellationToken)" path="/*[not(self::param)]"/>
    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return StartProposal(command, idempotencyKey, CommandProposer<TCommand, TResult>.WholeResult, onTimeout: null, cancellationToken);
    }

    /// <inheritdoc/>
    public IObservable<TResult> Propose(TCommand command) =>
        CreateProposal(command, key: null, CommandProposer<TCommand, TResult>.WholeResult);

    /// <inheritdoc/>
    public IObservable<TResult> Propose(TCommand command, string idempotencyKey)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return CreateProposal(command, idempotencyKey, CommandProposer<TCommand, TResult>.WholeResult);
    }

    /// <summary>Proposes a command once, without retries, and returns the outcome of this attempt.</summary>
    /// <param name="command">The command for the state machine.</param>
    /// <param name="cancellationToken">Ends the wait. The command may have been applied, or still be applied later.</param>
    /// <returns>
    /// The outcome, whether or not the command was applied. It is <see cref="RequestOutcome{TResult}.Unknown"/>, for example, when the
    /// node stops meanwhile. After that, a second call may apply the command twice, because each call proposes a new command.
    /// <see cref="ProposeAsync(TCommand, CancellationToken)"/> never applies a command twice.
    /// </returns>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the command may still be applied.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    internal Task<RequestOutcome<TResult>> TryProposeAsync(TCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        return Telemetry.MeasureAttempt(command, value => client.TryPropose(value, cancellationToken));
    }

    /// <summary>
    /// Reads the state linearizably: the state includes all commands that completed before the call, at any node. Waits while there is
    /// no leader, at most for <see cref="CommonNodeOptions.RequestTimeout"/>.
    /// </summary>
    /// <param name="read">
    /// Computes the result from the state. Runs on the thread that applies commands, so it must be quick. The caller gets its exceptions.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    /// <exception cref="RaftRequestException">The read has timed out, or the node was removed or has stopped applying.</exception>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    /// <remarks>
    /// §6.4. Adds no entry to the log. The leader confirms with a quorum that it still leads, once for all waiting reads. A follower
    /// requests the read index from the leader, and reads its own state when it has applied that index.
    /// </remarks>
    public Task<T> ReadAsync<T>(Func<TState, T> read, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        return Telemetry?.MeasureReads(count: 1, Start) ?? Start();

        Task<T> Start() => Runtime.Clients.Repeat(
            deadline => Runtime.Clients.Read(() => read(Applier.State), deadline, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        ReadAsync(Prepare(view), cancellationToken);

    /// <inheritdoc/>
    public IObservable<T> Read<T>(IRaftView<TState, T> view)
    {
        var prepared = Prepare(view);
        return observables.Request(token => ReadAsync(prepared, token), key: prepared, nameof(Read));
    }

    /// <inheritdoc/>
    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) => ReadAsync(state => state, cancellationToken);

    /// <inheritdoc/>
    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        localQueries.ReadAsync(Prepare(view), () => Runtime.Clients.Repeat(_ => Task.FromResult(TryReadStale()), cancellationToken));

    /// <inheritdoc/>
    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => localQueries.Observe(Prepare(view));

    /// <summary>Returns the latest state of this node at once, also without a quorum. <b>It may be arbitrarily old.</b></summary>
    /// <returns>The state, and the index of the entry applied last. Of two states from any nodes, the higher index is the newer.</returns>
    /// <exception cref="RaftRequestException">The node has applied nothing yet. Its initial state would look like lost data.</exception>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    /// <remarks>
    /// The state contains only committed commands, and all that have completed at this node since its start. After a restart, it is the
    /// last snapshot, until a leader confirms the later entries. Can be called from any thread.
    /// </remarks>
    public (LogIndex Index, TState State) ReadStale()
    {
        Runtime.View.ThrowIfStopped(CancellationToken.None);
        return LatestState is { Index.Value: > 0 } latest
            ? latest
            : throw new RaftRequestException(
                new RequestOutcome.Rejected(RejectionCause.NoState, $"{Id} has applied nothing since its start; use another node"));
    }

    /// <summary>Observes the feed: the state, and then every applied command with its result, in order, once and without a gap.</summary>
    /// <param name="after">
    /// The position of the last item that the subscriber has processed, from any node. If this node is behind, the feed waits. With null
    /// it begins with a reset to the state that the node has when you subscribe, or to its first state if it has applied nothing yet.
    /// </param>
    /// <param name="allowReset">
    /// With false, the feed fails instead of any reset but that first one: with a <see cref="RaftRequestException"/> whose cause is
    /// <see cref="RejectionCause.ResetRequired"/>.
    /// </param>
    /// <returns>
    /// A cold observable. After the commands that the node has applied, it completes when the node is disposed, and fails with the reason
    /// when the node halts. If there is no room for another subscriber, it fails at once with a <see cref="RaftRequestException"/> whose
    /// cause is <see cref="RejectionCause.TooManySubscribers"/>.
    /// </returns>
    /// <remarks>
    /// All items arrive outside the node, on a thread of RxRaft, one at a time; under load in batches, about every 5 ms. In virtual time
    /// they arrive at the instant of their step. An observer may block: it delays only other observers, and briefly, and skips nothing.
    /// If it falls behind by more than <see cref="Limits.MaxFeedCommands"/> or <see cref="Limits.MaxFeedBytes"/>, it gets a reset.
    /// </remarks>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges(FeedPosition? after = null, bool allowReset = true) =>
        ProtectFeed(key: new(), LocalSubscription<TState, TCommand, TResult>.Observe(Feed, after, allowReset, bindFilter: null));

    /// <inheritdoc/>
    /// <remarks>The subscription begins with the first <c>MoveNextAsync</c>. The loop runs outside the node, and may block.</remarks>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        LocalSubscription<TState, TCommand, TResult>.Enumerate(Feed, after, allowReset, bindFilter: null, cancellationToken);

    /// <inheritdoc/>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null,
        bool allowReset = true) =>
        ProtectFeed(
            key: filter,
            LocalSubscription<TState, TCommand, TResult>.Observe(Feed, after, allowReset, localQueries.Prepare(filter, argument)));

    /// <inheritdoc/>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null, bool allowReset = true,
        CancellationToken cancellationToken = default) =>
        LocalSubscription<TState, TCommand, TResult>.Enumerate(
            Feed, after, allowReset, localQueries.Prepare(filter, argument), cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeResumable(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining) =>
        streams.Resume(name, getRemaining);

    /// <inheritdoc/>
    public Task ForgetStreamAsync(string name, CancellationToken cancellationToken = default) => streams.Forget(name, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeInOrder(IAsyncEnumerable<TCommand> commands) => streams.Propose(commands);

    void IStreamContext.ReportFailure(string stream, Exception failure) => Runtime.Observers.ReportFailure(stream, failure);

    internal override Action<IBufferWriter<byte>>? CaptureState()
    {
        var state = LatestState.State;
        return writer => StateMachine.StateSerializer.Serialize(state, writer);
    }

    /// <summary>Proposes a command of RxRaft itself: see <see cref="ClientRequests.Internal"/>.</summary>
    /// <remarks>It has no metrics and traces, because those would need the thread pool for its result.</remarks>
    internal Task<TResult> ProposeInternalAsync(TCommand command, CancellationToken cancellationToken) =>
        internalClient.Propose(command, null, CommandProposer<TCommand, TResult>.WholeResult, onTimeout: null, cancellationToken);

    /// <summary>Returns the state machine with the checks of a real node. A simulation has its own.</summary>
    private static IStateMachine<TState, TCommand, TResult> AddChecks(
        IStateMachine<TState, TCommand, TResult> machine, NodeRuntime runtime, StrongBox<string?> finding)
    {
        var options = runtime.Options;
        if (options.Simulation.IsSimulated || !(options.IsDeterminismChecked || machine.AllowsMutableTypes)) return machine;

        var depth = options.IsDeterminismChecked ? CheckDepth.SmallStates : CheckDepth.ChangesInPlace;
        return new SampledStateMachine<TState, TCommand, TResult>(machine, depth, () => runtime.View.Now, finding);
    }

    private LiveQueries<TState, TCommand, TResult> StartLiveQueries()
    {
        var (options, threads) = (Runtime.Options, Runtime.Threads.Observers.CreateFairShare());
        var drawCost = options.Simulation.DrawQueryCost;
        var services = new LiveQueryServices<TState, TCommand, TResult>(
            Feed, StateMachine.CommandSerializer, Queries, Now, Runtime.Threads.Timers, CreateScheduler,
            ChecksEachState: drawCost is null && (options.IsDeterminismChecked || options.Simulation.ReportWrongKeys is not null),
            options.Simulation.ReportWrongKeys ?? options.Host?.LogWrongKeys ?? WriteToStandardError);
        var live = new LiveQueries<TState, TCommand, TResult>(services, options.Protocol.Limits.MaxObservers);
        Feed.Advanced += live.Wake;
        Runtime.Observers.EndWithNode(live.End);
        return live;

        ObserverScheduler CreateScheduler() => threads.IsConcurrent || drawCost is not null
            ? new PacedScheduler(threads, Now) { SimulatedCost = drawCost?.Invoke() ?? TimeSpan.Zero }
            : threads;

        MonotonicTime Now() => Runtime.View.Now;

        void WriteToStandardError(string problem, Exception? failure) => Console.Error.WriteLine($"RxRaft at {Id}: {problem} {failure}");
    }

    private PreparedView<TState, T> Prepare<T>(IRaftView<TState, T> view) => new(view, Queries.Serializers);

    private async Task<T> ReadAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) =>
        (await localQueries.ReadAsync(view, () => ReadAsync(_ => LatestState, cancellationToken)).ContinueInline()).Result;

    private IObservable<T> ProtectFeed<T>(object key, IObservable<T> feed) => observables.Protect(feed, key, nameof(ObserveChanges));

    private RequestOutcome<(LogIndex Index, TState State)> TryReadStale() => LatestState is { Index.Value: > 0 } latest
        ? new RequestOutcome<(LogIndex, TState)>.Applied(latest)
        : new RequestOutcome<(LogIndex, TState)>.Unknown();

    /// <summary>A stream has no call for each command, so its attempts are measured, like those of remote clients.</summary>
    private void MeasureAttempt(StreamCommand<TResult> command)
    {
        if (Telemetry is { MeasuresProposals: true } or { ProposalLatency: not null })
            _ = Telemetry.MeasureAttempt(command, static attempt => attempt.ObserveAttempt());
    }

    private protected IObservable<T> CreateProposal<T>(TCommand command, string? key, Func<Type, TResult, T> select)
    {
        ArgumentNullException.ThrowIfNull(command);
        return observables.Propose(onTimeout => StartProposal(command, key, select, onTimeout, CancellationToken.None));
    }

    private protected Task<T> StartProposal<T>(
        TCommand command, string? key, Func<Type, TResult, T> select, TimeoutHandler? onTimeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        var sample = Telemetry?.ProposalLatency?.Start();
        var result = Telemetry is { MeasuresProposals: true } telemetry
            ? ProposeWithTelemetry(telemetry, command, key, select, onTimeout, cancellationToken)
            : client.Propose(command, key, select, onTimeout, cancellationToken);
        sample?.StopAfter(result);
        return result;
    }

    // A separate method, so that calls without telemetry allocate no closure.
    private Task<T> ProposeWithTelemetry<T>(
        INodeTelemetry telemetry, TCommand command, string? key, Func<Type, TResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken) =>
        telemetry.MeasureProposal(() => client.Propose(command, key, select, onTimeout, cancellationToken));
}
