using System.Diagnostics.CodeAnalysis;
using System.Reactive.Subjects;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>One state machine at one node, with any type of state.</summary>
internal abstract class StateMachineNode(NodeRuntime runtime, string machineName)
{
    public NodeRuntime Runtime => runtime;

    /// <inheritdoc cref="IMachineReplica.MachineName"/>
    public string MachineName => machineName;

    public NodeId Id => State.Self;

    /// <summary>The state of the node in the protocol.</summary>
    public NodeState State => runtime.View.State;

    /// <inheritdoc cref="IRaftNode.Role"/>
    public IObservable<NodeRole> Role => runtime.Observers.ObserveStanding(NodeStatus.GetRole);

    /// <summary>Completes when the node has stopped or halted.</summary>
    public Task Completion => runtime.View.Completion;

    /// <summary>Measures the node's requests; null without a host.</summary>
    public INodeTelemetry? Telemetry => runtime.Options.Host?.Telemetry;

    public KeyLimit KeyLimit { get; } = new(() => runtime.View.Now);

    /// <summary>Renews the leases of this state machine; null if it has none.</summary>
    public ILeaseRenewer? LeaseRenewer { get; set; }

    /// <inheritdoc cref="FeedWindow{TState}.ErasedIndex"/>
    public abstract LogIndex ErasedIndex { get; }

    /// <inheritdoc cref="LocalNodeView.DescribeDelay"/>
    public string DescribeDelay() => runtime.View.DescribeDelay();

    public abstract T Accept<T>(IStateMachineNodeVisitor<T> visitor);
}

/// <summary>A function that needs the type of the state of a running state machine.</summary>
internal interface IStateMachineNodeVisitor<out T>
{
    T Visit<TState>(StateMachineNode<TState> node);
}

/// <summary>Builds and holds what one state machine needs at one node: its replica, timers, feed, queries and client.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The subject holds no resources")]
internal sealed class StateMachineNode<TState> : StateMachineNode
{
    private readonly Subject<(LogIndex Index, TState State)> states = new();
    private readonly CommandProposer<TState> internalProposer;
    private readonly StateMachineProgress progress;

    public StateMachineNode(NodeStateMachines machines, RaftStateMachine<TState> definition)
        : base(machines.Runtime, definition.ProtocolName)
    {
        (Definition, progress) = (definition, machines.Progress);
        Shortages = new(Runtime.View, isMeasuring: () => Replica!.Memory.Meter is { IsOutrun: true }, key => Replica!.FindOutcome(key));
        Queries = new(Id, definition, definition.Queries);
        Feed = new(
            definition, Runtime.View, Runtime.Clients.Internal, Runtime.Threads.Timers, Runtime.Threads.Observers, CreateFilterChecks(),
            isUntrusted: () => IsUntrusted)
        {
            RowFilters = Queries.FindRowFilters(),
        };
        Runtime.Observers.EndWithNode(Feed.OnStopped);
        LiveQueries = StartLiveQueries();
        Client = new(new NodeChannel<TState>(this, CreateChannel(Runtime.Clients)));
        internalProposer = new(CreateChannel(Runtime.Clients.Internal));
        Replica = CreateReplica(machines);
    }

    public RaftStateMachine<TState> Definition { get; }

    public IStateMachine<TState> StateMachine => Definition;

    /// <summary>For callers in this process.</summary>
    public StateMachineClient<TState> Client { get; }

    /// <summary>Only for the thread that applies commands.</summary>
    public MachineReplica<TState> Replica { get; }

    public ShortageGate Shortages { get; }

    public QueryTable<TState> Queries { get; }

    public LiveQueries<TState> LiveQueries { get; }

    public NodeFeed<TState> Feed { get; }

    public override LogIndex ErasedIndex => Feed.Window.ErasedIndex;

    /// <summary>The state after the entry applied last; the initial state at index 0.</summary>
    public (LogIndex Index, TState State) LatestState
    {
        get
        {
            var (entry, state) = Feed.Window.Latest;
            return (entry.Index, state);
        }
    }

    /// <summary>The latest state that clients may get; null before the first entry, and while it is unchecked or wrong.</summary>
    public (LogIndex Index, TState State)? TrustedState =>
        LatestState is { Index.Value: > 0 } latest && !IsUntrusted ? latest : null;

    /// <summary>The latest state at once, and later ones, whether or not the node is current. For the outbox.</summary>
    public IObservable<(LogIndex Index, TState State)> LocalStates => Runtime.Observers.Guard(Feed.States);

    /// <summary>Every later state, on the thread that applies commands, for tests: an observer that throws halts the node.</summary>
    public IObservable<(LogIndex Index, TState State)> UnguardedAppliedStates => states.WithExceptionSafeCompletion();

    /// <inheritdoc cref="StateMachineProgress.ElapsedTime"/>
    public TimeSpan ElapsedTime => progress.ElapsedTime;

    private bool IsUntrusted => progress.IsStateUntrusted || State.StateCheck.WithholdsAnswers;

    /// <summary>Reads the state linearizably, and waits while there is no leader (§6.4).</summary>
    /// <param name="read">Runs on the thread that applies commands, so it must be quick. The caller gets its exceptions.</param>
    public Task<T> ReadAsync<T>(Func<TState, T> read, CancellationToken cancellationToken = default) =>
        ReadAsync(read, deadline: null, cancellationToken);

    /// <inheritdoc cref="ReadAsync{T}(Func{TState, T}, CancellationToken)"/>
    /// <param name="deadline">Null if the request begins now.</param>
    public Task<T> ReadAsync<T>(Func<TState, T> read, Deadline? deadline, CancellationToken cancellationToken)
    {
        return Telemetry?.MeasureReads(count: 1, Start) ?? Start();

        Task<T> Start() => Runtime.Clients.Repeat(
            end => Runtime.Clients.Read(() => read(Replica.State), end, cancellationToken), cancellationToken, deadline: deadline);
    }

    /// <summary>Proposes a command of RxRaft itself: see <see cref="ClientRequests.Internal"/>.</summary>
    /// <remarks>It has no metrics and traces, because those would need the thread pool for its result.</remarks>
    public Task<TResult> ProposeInternalAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken) =>
        internalProposer.Propose(command, null, RaftResult.Select<TResult>, onTimeout: null, cancellationToken);

    /// <inheritdoc cref="ProposeInternalAsync{TResult}"/>
    public Task ProposeInternalAsync(ICommand<TState> command, CancellationToken cancellationToken) =>
        internalProposer.Propose(command, null, static (_, _) => Unit.Default, onTimeout: null, cancellationToken);

    public override T Accept<T>(IStateMachineNodeVisitor<T> visitor) => visitor.Visit(this);

    private LocalChannel<TState> CreateChannel(ClientRequests requests) =>
        new(Runtime.View, requests, Definition, () => ElapsedTime, KeyLimit, Shortages, MachineName);

    private MachineReplica<TState> CreateReplica(NodeStateMachines machines)
    {
        var (options, threads, finding) = (Runtime.Options, Runtime.Threads, new StrongBox<string?>());
        var stateMachine = options.Simulation.Decorator?.Decorate(Id, Definition) ?? AddChecks(finding);
        var keys = new KeyMemory(options.Protocol.Limits.IdempotencyLimit, machines.KeyRoom, KeyLimit);
        var memory = new MemoryTracker<TState>(keys, machines.Memory.IsLimited ? CreateMeter() : null, options.Time);
        var publisher = new StatePublisher<TState>(states, Feed, progress);
        return new(stateMachine, Runtime.Clients.Pending, publisher, memory, machines.Checks, threads.StateMachine, MachineName)
        {
            MaxVerifiedBytes = options.Protocol.Snapshots.MaxVerifiedBytes,
            DryRunMachine = AddChecks(finding: new()),
            Timers = new(
                new(AddChecks(finding), Runtime.Clients, Runtime.View, MachineName), Runtime.View, threads.Timers, Runtime.Report,
                (kind, problem) => machines.TimerAlarm.Set(MachineName, kind, problem))
            {
                StartLookahead = (lookahead, onEnded) =>
                    threads.StartLookahead(() => lookahead.Run(options.Simulation.EndLookahead, onEnded)),
            },
        };

        StateMeter<TState> CreateMeter() => new(
            MachineName, new SnapshotVerifier<TState>(Definition, maxBytes: null).Measure, machines.Memory,
            threads.Timers, threads.LeaderWork);
    }

    /// <summary>Returns the state machine with the checks of a real node. A simulation has its own.</summary>
    private RaftStateMachine<TState> AddChecks(StrongBox<string?> finding)
    {
        var options = Runtime.Options;
        if (options.Simulation.IsSimulated || !(options.IsDeterminismChecked || Definition.AllowsMutableTypes)) return Definition;

        var depth = options.IsDeterminismChecked ? CheckDepth.SmallStates : CheckDepth.ChangesInPlace;
        return new SampledStateMachine<TState>(Definition, depth, () => Runtime.View.Now, finding);
    }

    /// <remarks>A simulated host fails its test for the entry in its log, as for other mistakes from which production recovers.</remarks>
    private FilterChecks<TState> CreateFilterChecks()
    {
        var (simulation, host) = (Runtime.Options.Simulation, Runtime.Options.Host);
        var isExact = simulation is { ReportWrongKeys: not null, DrawQueryCost: null };
        return new(StateMachine.StateSerializer, () => Runtime.View.Now, isExact, host?.LogWrongFilter ?? ReportWithoutHost);

        void ReportWithoutHost(string problem) => (simulation.ReportWrongKeys ?? WriteToStandardError)(problem, null);
    }

    private void WriteToStandardError(string problem, Exception? failure) =>
        Console.Error.WriteLine($"RxRaft at {Id}: {problem} {failure}");

    private LiveQueries<TState> StartLiveQueries()
    {
        var (options, threads) = (Runtime.Options, Runtime.Threads.Observers.CreateFairShare());
        var drawCost = options.Simulation.DrawQueryCost;
        var services = new LiveQueryServices<TState>(
            Feed, StateMachine.CommandSerializer, Queries, Now, Runtime.Threads.Timers, CreateScheduler,
            ChecksEachState: drawCost is null && (options.IsDeterminismChecked || options.Simulation.ReportWrongKeys is not null),
            options.Simulation.ReportWrongKeys ?? options.Host?.LogWrongKeys ?? WriteToStandardError)
        {
            ShowsData = options.Simulation.ReportWrongKeys is not null,
        };
        var live = new LiveQueries<TState>(services, options.Protocol.Limits.MaxObservers);
        Feed.Advanced += live.Wake;
        Runtime.Observers.EndWithNode(live.End);
        return live;

        ObserverScheduler CreateScheduler() => threads.IsConcurrent || drawCost is not null
            ? new PacedScheduler(threads, Now) { SimulatedCost = drawCost?.Invoke() ?? TimeSpan.Zero }
            : threads;

        MonotonicTime Now() => Runtime.View.Now;
    }
}
