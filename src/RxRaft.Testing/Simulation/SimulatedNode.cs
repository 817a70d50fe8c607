using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft.Testing;

/// <summary>One node of a simulated cluster with its storage, clock and process, through all its restarts.</summary>
internal sealed class SimulatedNode
{
    private readonly NodeId id;
    private readonly SimulatedClusterOptions options;
    private readonly SeededRandom random;
    private readonly SimulatedCluster cluster;
    private readonly Func<NodeId, Effect, Option<CrashMoment>> onEffectStarting;
    private readonly PausingScheduler applyScheduler;
    private IStopwatch stopwatch;
    private NodeRun currentRun = new(seed: null);

    /// <summary>Creates a node that is not running.</summary>
    /// <param name="id">The id of the node.</param>
    /// <param name="options">The options of the cluster.</param>
    /// <param name="cluster">Has the time and the network, and receives the events of this node.</param>
    /// <param name="random">A random number generator for this node only.</param>
    /// <param name="onEffectStarting">
    /// Called before each effect of the node. Returns the moment at which the node crashes in it, or none.
    /// </param>
    public SimulatedNode(
        NodeId id, SimulatedClusterOptions options, SimulatedCluster cluster, SeededRandom random,
        Func<NodeId, Effect, Option<CrashMoment>> onEffectStarting)
    {
        (this.id, this.options, this.cluster, this.random, this.onEffectStarting) = (id, options, cluster, random, onEffectStarting);
        Deployment = new(id, options);
        Clocks = cluster.CreateClocks(random);
        applyScheduler = new PausingScheduler(Clocks.Protocol);
        ApplyCost = new(applyScheduler, Clocks.Protocol);
        stopwatch = Clocks.Protocol.StartStopwatch();
        Storage = new SimulatedStorage(Clocks.Protocol, random.Fork(), options.Storage);
        Storage.Initialize(Deployment.AddBootstrap(PersistentState.Empty), default);
        State = CreateState(Deployment.Protocol);
    }

    public NodeId Id => id;

    public NodeDeployment Deployment { get; }

    public MachineClocks Clocks { get; }

    /// <summary>The running process of the application; null if there is none, or the node runs alone.</summary>
    public INodeHost? Host { get; private set; }

    /// <summary>Whether the process runs. That of an application starts before its node, and ends after it.</summary>
    public bool IsRunning => Node is not null || Host is not null;

    public SimulatedStorage Storage { get; }

    /// <summary>By how much the node's wall clock is ahead of that of the cluster. That clock does not drift, as with NTP.</summary>
    public TimeSpan WallClockOffset { get; set; }

    public ApplyCost ApplyCost { get; }

    public bool IsPaused => Clocks.Pauses.IsPaused;

    public bool IsStateMachineFrozen => applyScheduler.IsPaused;

    /// <summary>The running node; null while it is not running.</summary>
    public RaftNode? Node { get; private set; }

    /// <summary>The current state, or the last one before the node stopped.</summary>
    public NodeState State { get; private set; }

    /// <summary>Time on the node's clock since its last start.</summary>
    public MonotonicTime LocalTime => MonotonicTime.Zero + stopwatch.Elapsed;

    public void InitializeStorage(PersistentState recovered, ReadOnlyMemory<byte> snapshot)
    {
        ThrowIfRunning();
        Storage.Initialize(recovered, snapshot);
        State = CreateState(Deployment.Protocol);
    }

    public void RestoreStorage(StorageBackup backup)
    {
        InitializeStorage(backup.State, backup.Snapshot);
        Deployment.StorageReplacements++;
    }

    public void WipeStorage()
    {
        Deployment.ListedMembers = null;
        RestoreStorage(StorageBackup.Blank);
    }

    /// <summary>Starts the node alone, or the process of an application, which then starts the node.</summary>
    public void Start(INodeHosts? hosts)
    {
        ThrowIfRunning();
        var settings = Deployment.Protocol with { Seed = random.NextUInt64() };
        State = CreateState(settings);
        applyScheduler.DiscardDeferredActions();
        currentRun = new NodeRun(settings.Seed);
        if (hosts is not null)
        {
            Host = hosts.Create(this);
            Storage.Scheduler = Host.Bind(Clocks.Protocol);
            Host.Start();
            return;
        }

        StartNode(nodeOptions => RaftNode.Run(nodeOptions, Deployment.StateMachines), new()
        {
            Id                   = id,
            InitialConfiguration = Deployment.ListedMembers,
            Transport            = cluster.Network.CreateTransport(id),
            Storage              = Storage,
            Protocol             = settings,
            RequestTimeout       = Timeout.InfiniteTimeSpan,        // a test decides how long it waits
        });
    }

    /// <summary>Starts the node of the current run, with the threads, the seed and the journal of the simulation.</summary>
    public RaftNode StartNode(Func<RaftNodeOptions, RaftNode> start, RaftNodeOptions nodeOptions)
    {
        var run = currentRun;
        stopwatch = Clocks.Protocol.StartStopwatch();

        var unrecordedTime = cluster.Idle.GetUnrecordedTime(Storage.DurableState.Log);
        var skippedBefore = cluster.Skips.SkippedTime;
        var hooks = new SimulationHooks
        {
            StartId          = Deployment.GetStartId(Storage.DurableState),
            MaxLibraryLevel  = Deployment.MaxLibraryLevel,
            Release          = Deployment.Release,
            Threads          = CreateThreads,
            GetClockOffset   = () => unrecordedTime + cluster.Skips.SkippedTime - skippedBefore,
            WallClock        = GetWallClock,
            Step             = options.Step,
            InterceptEffects = perform => effect => PerformEffect(run, perform, effect),
        };
        var node = start(ApplyCost.AddTo(options.CustomizeNode(nodeOptions with
        {
            Protocol   = nodeOptions.Protocol with { Seed = run.Seed },
            Journal    = options.JournalFor(id),
            Simulation = hooks,
        })));
        Node = node;
        var stepCount = 0L;
        node.UnguardedTransitions.Subscribe(step => OnTransition(step, isFirst: stepCount++ == 0), OnHalted, () => OnStopped(run));
        if (run.HasEnded && Node is not null) Crash();
        return node;

        INodeThreads CreateThreads(RequestQueue requests) => new VirtualThreads(Bind(Clocks.Protocol), requests)
        {
            PlanBatch = new BatchPlanner(~run.Seed!.Value, options.BatchLimits).Next,
            StateMachine = Bind(applyScheduler),
            ApplicationTimers = Bind(Clocks.Application),
        };
    }

    /// <summary>Lets the process of a running node call an action, as soon as it is not paused.</summary>
    public void Post(Action<RaftNode> action)
    {
        var running = Node!;
        Bind(Clocks.Protocol).Schedule(() => action(running));
    }

    /// <summary>Called when the process of the application has ended by itself.</summary>
    public void OnExited()
    {
        KillHost();
        OnStopped(currentRun);      // if the application has ended before it started its node
    }

    public void Pause(TimeSpan duration)
    {
        ThrowIfNotRunning();
        Clocks.Pauses.Pause(duration);
        cluster.PublishEvent(new SimulationEvent.Paused(cluster.Now, id, duration));
    }

    public void Suspend(TimeSpan duration, bool stopsClock)
    {
        ThrowIfNotRunning();
        Clocks.Pauses.Suspend(duration, stopsClock);
        cluster.PublishEvent(new SimulationEvent.Paused(cluster.Now, id, duration));
    }

    public void FreezeStateMachine(TimeSpan duration)
    {
        ThrowIfNotRunning();
        applyScheduler.Pause(duration);
    }

    public void Crash()
    {
        ThrowIfNotRunning();
        var running = Node;
        Node = null;
        StopSilently(running);
        Clocks.Pauses.DiscardDeferredActions();
        Storage.Crash();
        cluster.PublishEvent(new SimulationEvent.Crashed(cluster.Now, id));
    }

    /// <summary>Stops the node at the end of the simulation, without an event.</summary>
    public void Close() => StopSilently(Node);

    /// <remarks>An offset cannot move it before the year 1.</remarks>
    public DateTimeOffset GetWallClock() =>
        new(Math.Max(0, cluster.WallClock.UtcTicks + WallClockOffset.Ticks), TimeSpan.Zero);

    private IScheduler Bind(IScheduler scheduler) => Host?.Bind(scheduler) ?? scheduler;

    private void StopSilently(RaftNode? running)
    {
        currentRun.HasEnded = true;
        if (Host is null)
        {
            running?.StopImmediately();
            return;
        }

        // A stop of the node would cancel tokens and complete tasks and observables, and so run code of a process that is dead.
        running?.Runtime.Threads.InputQueue.Close();        // it may die within a batch
        running?.Runtime.Options.Journal?.StopRecording();
        KillHost();
    }

    private void KillHost()
    {
        Host?.Dispose();
        Host = null;
    }

    /// <summary>Performs an effect, or crashes the node in it. No effect starts after the crash.</summary>
    private IObservable<Input> PerformEffect(NodeRun run, Func<Effect, IObservable<Input>> perform, Effect effect)
    {
        if (run.HasEnded) return Observable.Never<Input>();

        var crash = onEffectStarting(id, effect);
        if (crash.IsNone) return effect is Effect.Apply apply ? ApplyCost.Perform(apply, perform) : perform(effect);

        if (effect is Effect.Persist && crash.Case is CrashMoment moment and not CrashMoment.BeforeEffect)
        {
            Storage.CrashOnNextWrite(completed: moment is CrashMoment.WriteCompleted, Crash);
            return perform(effect);
        }

        run.HasEnded = true;
        if (Node is not null) Crash();                              // else Start is in progress, and crashes the node at its end
        return Observable.Never<Input>();
    }

    private void ThrowIfRunning()
    {
        if (IsRunning) throw new InvalidOperationException($"{id} is already running");
    }

    private void ThrowIfNotRunning()
    {
        if (!IsRunning) throw new InvalidOperationException($"{id} is not running");
    }

    /// <summary>Creates the state that stands for the content of the storage until the node has started.</summary>
    private NodeState CreateState(ProtocolOptions settings) => Raft.Boot(
        id, ClusterConfiguration.Empty, settings, Storage.Recover(), Deployment.GetStartId(Storage.DurableState),
        maxLibraryLevel: Deployment.MaxLibraryLevel).State;

    private void OnTransition(Transition transition, bool isFirst)
    {
        var before = State;
        State = transition.State;
        try
        {
            cluster.PublishEvent(isFirst
                ? new SimulationEvent.Started(cluster.Now, id, transition)
                : new SimulationEvent.Stepped(cluster.Now, id, before, transition));
        }
        catch (Exception failure) when (!isFirst)
        {
            OnHalted(failure);      // the exception also ends this subscription, so it would not see the halt
            throw;
        }
    }

    private void OnStopped(NodeRun run)
    {
        if (run.HasEnded) return;

        Node = null;
        run.HasEnded = true;
        Storage.Crash();
        cluster.PublishEvent(new SimulationEvent.Stopped(cluster.Now, id));
    }

    private void OnHalted(Exception cause)
    {
        Node = null;
        currentRun.HasEnded = true;
        KillHost();
        Clocks.Pauses.DiscardDeferredActions();
        Storage.Crash();
        cluster.PublishEvent(new SimulationEvent.Halted(cluster.Now, id, cause));
    }

    /// <summary>One execution of the node, from a start to the next stop.</summary>
    private sealed class NodeRun(ulong? seed)
    {
        public ulong? Seed => seed;

        public bool HasEnded { get; set; }
    }
}
