using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>
/// A deterministic simulation of a whole cluster: real nodes in one process, with a simulated network, storage and clocks that can fail.
/// </summary>
/// <remarks>
/// On a virtual-time scheduler, such as <c>TestScheduler</c>, time passes only in <see cref="RunFor"/> and <see cref="RunUntil"/>, in
/// <see cref="Await(Task, TimeSpan?)"/>, or when the test advances the scheduler. Everything runs on the calling thread, and the same seed
/// gives the same simulation in every process. On a real-time scheduler the cluster runs by itself. Use it only on that scheduler's thread.
/// </remarks>
public sealed class SimulatedCluster : IDisposable, IClusterView
{
    private static readonly TimeSpan DefaultAwaitLimit = TimeSpan.FromMinutes(1);

    /// <summary>The time between two checks of a condition. The longer one is for skips, in which only the clocks change.</summary>
    private static readonly TimeSpan MinStep = TimeSpan.FromMilliseconds(1), MaxStep = TimeSpan.FromSeconds(1);

    private readonly IScheduler scheduler;
    private readonly IStopwatch stopwatch;
    private readonly TimeSpan dateOffset;
    private readonly SimulatedClusterOptions options;
    private readonly Map<Ascending<NodeId>, NodeId, SimulatedNode> nodesById;
    private readonly Subject<SimulationEvent> events = new();
    private readonly Subject<(NodeId Node, Effect Effect)> startingEffects = new();
    private readonly DeterminismChecks determinism;
    private ClusterProperties properties;
    private Option<CrashPoint> crashPoint;
    private Term lastLeaderTerm;
    private bool isInRunFor;
    private bool hasStarted;

    /// <summary>Creates a cluster. No node runs before <see cref="Start"/>.</summary>
    /// <param name="options">The nodes, their settings, and the faults of network, storage and clocks.</param>
    /// <param name="scheduler">The time of the simulation, and its only thread.</param>
    public SimulatedCluster(SimulatedClusterOptions options, IScheduler scheduler)
    {
        (this.options, this.scheduler) = (options, scheduler);
        (stopwatch, dateOffset) = (scheduler.StartStopwatch(), VirtualTime.GetDateOffset(scheduler));
        Skips = new(scheduler);
        ProtocolClock = SimulatedClock.ForProtocol(scheduler, Skips, rate: 1);
        Idle = new(this, Skips);

        var random = new SeededRandom(options.Seed);
        Nodes = options.Configuration.Members.Concat(options.NewMembers).ToSortedIds();
        var clockRandom = new SeededRandom(~options.Seed);
        Network = new SimulatedNetwork(this, random.Fork(), clockRandom, options.Network);
        properties = new ClusterProperties(this) { OnViolation = ThrowInScheduler };
        determinism = new(properties);
        options = determinism.AddTo(options);
        nodesById = NodeMap.From(Nodes.Select(id => (id, new SimulatedNode(id, options, this, random.Fork(), OnEffectStarting))).ToList());
        Hosts = options.CreateHosts?.Invoke(this);
        if (options.SkipIdleTime && VirtualTime.IsVirtual(scheduler)) Idle.Start();
    }

    /// <summary>The seed that reproduces this simulation.</summary>
    public ulong Seed => options.Seed;

    /// <summary>Simulated time since the cluster was created. The nodes' own clocks run faster or slower.</summary>
    public TimeSpan Now => stopwatch.Elapsed;

    /// <summary>The date and time that a correct wall clock shows, as <see cref="ApplyContext.WallClock"/> does.</summary>
    /// <remarks>It follows the scheduler. If the scheduler begins in the year 1, this clock begins on 2025-01-01 at midnight UTC.</remarks>
    public DateTimeOffset WallClock => scheduler.Now + dateOffset + WallClockOffset;

    /// <summary>The network between the nodes. Use it to create and heal network partitions, and to count messages.</summary>
    public SimulatedNetwork Network { get; }

    /// <summary>All nodes, running or not, in the order of their ids: the members and the new members of the options.</summary>
    public IReadOnlyList<NodeId> Nodes { get; }

    /// <summary>The nodes that run at the moment.</summary>
    public IReadOnlyList<NodeId> RunningNodes => Nodes.Where(IsRunning).ToValueList();

    /// <summary>The running nodes in the leader role. There can be several: an isolated leader may have been replaced.</summary>
    public IReadOnlyList<NodeId> NodesInLeaderRole =>
        Nodes.Where(node => nodesById[node] is { Node: not null, State.Role: Role.Leader }).ToValueList();

    /// <summary>The running leader with the latest term; null if there is none. <see cref="AwaitLeader"/> waits for one.</summary>
    public NodeId? Leader => nodesById.Fold(Option<NodeState>.None, (latest, _, node) =>
        node is { Node: not null, State.Role: Role.Leader }
        && latest.ForAll(other => other.CurrentTerm < node.State.CurrentTerm) ? node.State : latest)
        .Map(leader => leader.Self).ToNullable();

    /// <summary><see cref="Leader"/> with its term: the current value and every change, through all crashes and restarts.</summary>
    /// <remarks>
    /// Without a leader, the term is the last leader's term, and 0 before the first election. A value is published within the step or the
    /// crash that causes it, so an observer of a <c>TestScheduler</c> records its exact time. Completes when the cluster is disposed. A
    /// leader that is isolated or paused counts until it steps down or another one is elected, although its lease may have ended.
    /// </remarks>
    public IObservable<Leadership> LeaderChanges =>
        events.Select(_ => Unit.Default).Merge(Observable.Return(Unit.Default)).Select(_ => GetLeadership()).DistinctUntilChanged();

    /// <summary>Every event of the simulation, published when it happens. See <see cref="Transcript"/> for a readable form.</summary>
    public IObservable<SimulationEvent> Events => events.AsObservable();

    /// <summary>The first safety property that did not hold, if any. The call that advances virtual time throws it.</summary>
    public PropertyViolationException? Violation => properties.Violation.Case as PropertyViolationException;

    /// <summary>The number of effects that all nodes have started so far. See <see cref="CrashPoint"/>.</summary>
    public long EffectCount { get; private set; }

    /// <summary>Gets a running node.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public RaftNode this[NodeId node] =>
        nodesById[node].Node ?? throw new InvalidOperationException($"{node} is not running");

    /// <summary>Returns the client of a state machine at a running node. The client stops working when that node stops.</summary>
    /// <exception cref="InvalidOperationException">The node is not running, or has no state machine with this state.</exception>
    public IRaftClient<TState> GetClient<TState>(NodeId node) => this[node].GetClient<TState>();

    /// <inheritdoc cref="GetClient" path="/exception"/>
    internal StateMachineNode<TState> GetStateMachine<TState>(NodeId node) => this[node].Machines.Get<TState>();

    /// <summary>Returns whether a node runs at the moment.</summary>
    public bool IsRunning(NodeId node) => nodesById[node].IsRunning;

    /// <summary>Returns the current state of a node, or its last state before it stopped.</summary>
    [Experimental("RXRAFT001")]
    public NodeState GetState(NodeId node) => nodesById[node].State;

    /// <summary>Returns the time until a moment on a running node's own clock; negative when the moment has passed.</summary>
    [Experimental("RXRAFT001")]
    public TimeSpan GetRemainingTime(NodeId node, MonotonicTime until) => until - nodesById[node].LocalTime;

    /// <summary>Sets what is stored on a node before its first start.</summary>
    /// <param name="node">The node.</param>
    /// <param name="recovered">
    /// The state that the node recovers when it starts. It keeps its place in a bootstrapped cluster.
    /// </param>
    /// <param name="snapshot">The bytes of the snapshot in that state, if it has one.</param>
    [Experimental("RXRAFT001")]
    public void InitializeStorage(NodeId node, PersistentState recovered, ReadOnlyMemory<byte> snapshot = default) =>
        nodesById[node].InitializeStorage(nodesById[node].Deployment.AddBootstrap(recovered), snapshot);

    /// <summary>Copies what is durable in the storage of a node, running or not.</summary>
    public StorageBackup BackUpStorage(NodeId node) => nodesById[node].Storage.BackUp();

    /// <summary>Replaces the storage of a node that is not running by a backup, or by <see cref="StorageBackup.Blank"/>.</summary>
    public void RestoreStorage(NodeId node, StorageBackup backup) => Disturb(node).RestoreStorage(backup);

    /// <summary>Sets the <see cref="RaftNodeOptions.InitialConfiguration"/> for the next starts of a node.</summary>
    public void SetListedMembers(NodeId node, ClusterConfiguration members) => nodesById[node].Deployment.ListedMembers = members;

    /// <summary>Sets the timeouts in the settings for the next starts of a node.</summary>
    public void SetTimeouts(NodeId node, Timeouts timeouts) =>
        nodesById[node].Deployment.Protocol = timeouts.ApplyTo(nodesById[node].Deployment.Protocol);

    /// <summary>Sets another version of the state machine for the next starts of a node. Its types may differ.</summary>
    public void SetStateMachine(NodeId node, RaftStateMachine stateMachine) => nodesById[node].Deployment.Install(stateMachine);

    /// <summary>Sets <see cref="ProtocolOptions.HoldUpgrades"/> for the next starts of a node.</summary>
    public void SetHoldUpgrades(NodeId node, bool holds) =>
        nodesById[node].Deployment.Protocol = nodesById[node].Deployment.Protocol with { HoldUpgrades = holds };

    /// <summary>Gives a node a later version of RxRaft, which understands the next library level, from its next start on.</summary>
    internal void Upgrade(NodeId node) => nodesById[node].Deployment.MaxLibraryLevel = ClusterMetadata.MaxLibraryLevel + 1;

    /// <summary>Undoes <see cref="Upgrade"/>, from the node's next start on.</summary>
    internal void Downgrade(NodeId node) => nodesById[node].Deployment.MaxLibraryLevel = ClusterMetadata.MaxLibraryLevel;

    /// <summary>From its next start, a node has the build of this release, even if its state machines look the same.</summary>
    internal void SetRelease(NodeId node, ulong release) => nodesById[node].Deployment.Release = release;

    /// <summary>
    /// Clears the storage of a node that is not running. From then on the node starts without an initial configuration, and
    /// waits until it is added to the cluster: the correct procedure for a node that has lost its storage.
    /// </summary>
    public void WipeStorage(NodeId node) => Disturb(node).WipeStorage();

    /// <summary>Starts every node that is not running.</summary>
    /// <remarks>If the first call throws, it disposes the cluster, which no <c>using</c> statement has received yet.</remarks>
    public SimulatedCluster Start()
    {
        try
        {
            foreach (var node in Nodes.Where(node => !IsRunning(node)).ToList()) Restart(node);
        }
        catch (Exception) when (!hasStarted)
        {
            Release();
            throw;
        }

        hasStarted = true;
        return this;
    }

    /// <summary>Starts a node that is not running, for the first time or again, from its durable state.</summary>
    public void Restart(NodeId node) => Disturb(node).Start(Hosts);

    /// <summary>Turns off the power of a running node's machine. The node loses everything that is not durable, and is silent.</summary>
    public void PowerOff(NodeId node)
    {
        Hosts?.Settle();
        Disturb(node).Crash();
    }

    /// <summary>Like <see cref="PowerOff"/>, but only the process ends: its machine refuses the connections that reach it.</summary>
    public void KillProcess(NodeId node)
    {
        PowerOff(node);
        RefuseConnectionsTo(node);
        Hosts?.OnKilled(node);
    }

    /// <summary>
    /// Crashes the node that reaches a point, in the middle of its step. Only one point is active at a time. A point that has
    /// passed already, or is never reached, has no effect.
    /// </summary>
    public void CrashAt(CrashPoint point)
    {
        Skips.NoteActivity();
        crashPoint = point;
    }

    /// <summary>
    /// Pauses the process of a running node, like a garbage collection. The clock of the node continues. Work that becomes due during the
    /// pause is done after it.
    /// </summary>
    public void Pause(NodeId node, TimeSpan duration) => Disturb(node).Pause(duration);

    /// <summary>Freezes the state machine of a running node, like a command that hangs. The node still votes and replicates.</summary>
    /// <param name="node">The node.</param>
    /// <param name="duration">
    /// The duration on the node's clock. It replaces the duration of an earlier call, so zero ends a freeze. A restart also ends it.
    /// </param>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public void FreezeStateMachine(NodeId node, TimeSpan duration) => nodesById[node].FreezeStateMachine(duration);

    /// <summary>Lets each command take virtual time at a node, running or not, so that commands can queue up.</summary>
    /// <param name="node">The node. All its state machines share the time, as they share a thread.</param>
    /// <param name="timePerCommand">The time that each command takes on the node's clock. By default zero.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative.</exception>
    public void SlowDownStateMachine(NodeId node, TimeSpan timePerCommand)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timePerCommand, TimeSpan.Zero);
        nodesById[node].ApplyCost.TimePerCommand = timePerCommand;
    }

    /// <summary>Suspends the machine of a running node: a <see cref="Pause"/> in which its timers stand still, too.</summary>
    /// <param name="node">The node.</param>
    /// <param name="duration">The duration, in simulated time.</param>
    /// <param name="stopsClock">
    /// Whether the node's clock misses this time, as in some paused virtual machines. Leases are not safe then (§6.4.1).
    /// </param>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public void Suspend(NodeId node, TimeSpan duration, bool stopsClock = false) => Disturb(node).Suspend(duration, stopsClock);

    /// <summary>
    /// Sets a node's wall clock, also for its later starts. A running node notices the change within a quarter of a second.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="offset">How far the node's clock is ahead of <see cref="WallClock"/>; negative if it is behind. By default 0.</param>
    public void SetWallClockOffset(NodeId node, TimeSpan offset)
    {
        if (offset < Disturb(node).WallClockOffset) Hosts?.OnWallClockSetBack();
        nodesById[node].WallClockOffset = offset;
    }

    /// <summary>
    /// Fills or frees the disk of a node, running or not. With low space, some snapshots do not fit. With exhausted space, none fits.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="StorageFaults.CanFillUp"/> is not set.</exception>
    public void SetDiskSpace(NodeId node, DiskSpace space)
    {
        if (!options.Storage.CanFillUp)
            throw new InvalidOperationException($"The disks are unlimited: set {nameof(StorageFaults.CanFillUp)} in the storage options");
        Disturb(node).Storage.Space.OnNext(space == DiskSpace.Unlimited ? DiskSpace.Sufficient : space);
    }

    /// <summary>Makes the disk of a node slow, running or not. A write that has already started keeps its latency.</summary>
    /// <param name="node">The node.</param>
    /// <param name="latency">Added to the latency of each write; zero ends the fault.</param>
    /// <exception cref="ArgumentOutOfRangeException">The latency is negative.</exception>
    public void SlowDownStorage(NodeId node, TimeSpan latency)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(latency, TimeSpan.Zero);
        Disturb(node).Storage.ExtraLatency = latency;
    }

    /// <summary>Advances virtual time. Idle time costs almost nothing: see <see cref="SimulatedClusterOptions.SkipIdleTime"/>.</summary>
    /// <exception cref="PropertyViolationException">A safety property did not hold, or a service has failed.</exception>
    /// <exception cref="InvalidOperationException">The scheduler runs in real time.</exception>
    public void RunFor(TimeSpan duration)
    {
        isInRunFor = true;
        try
        {
            VirtualTime.Advance(scheduler, duration);
        }
        finally
        {
            isInRunFor = false;
        }

        Hosts?.Settle();
        properties.Violation.IfSome(violation => throw violation);
    }

    /// <summary>Advances virtual time, millisecond by millisecond, until a condition holds.</summary>
    /// <remarks>While the cluster is idle, the condition is checked after each action of the scheduler, and once a second.</remarks>
    /// <exception cref="LivenessException">The condition has not held within the limit.</exception>
    /// <inheritdoc cref="RunFor"/>
    public void RunUntil(Func<SimulatedCluster, bool> condition, TimeSpan limit)
    {
        if (!TryRunUntil(condition, limit))
            throw new LivenessException($"The condition has not held within {Transcript.FormatTime(limit)} (seed {Seed})");
    }

    /// <summary>Advances virtual time, millisecond by millisecond, until a condition holds or the limit has passed.</summary>
    /// <returns>Whether the condition holds; false if it did not within the limit.</returns>
    /// <inheritdoc cref="RunUntil" path="/remarks"/>
    /// <inheritdoc cref="RunFor"/>
    public bool TryRunUntil(Func<SimulatedCluster, bool> condition, TimeSpan limit)
    {
        var start = Now;
        while (!condition(this) && Now - start < limit)
        {
            if (Skips.IsSkipping) RunToNextAction(Durations.Min(limit - (Now - start), MaxStep));
            else RunFor(MinStep);
        }

        return condition(this);
    }

    /// <summary>Advances virtual time until a task has completed. If the task has failed, this throws its exception.</summary>
    /// <remarks>Use it in a test instead of <c>await</c>, which would wait for ever, because no virtual time would pass.</remarks>
    /// <param name="task">A task that the simulation completes, such as a request to a node.</param>
    /// <param name="limit">The longest virtual time to wait. By default one minute.</param>
    /// <exception cref="LivenessException">The task has not completed within the limit.</exception>
    /// <exception cref="PropertyViolationException">A safety property did not hold, or a service has failed.</exception>
    /// <exception cref="InvalidOperationException">The scheduler runs in real time.</exception>
    public void Await(Task task, TimeSpan? limit = null) => Await(new ValueTask(task), limit);

    /// <summary>Advances virtual time until there is a <see cref="Leader"/>, and returns it. No time passes if there is one.</summary>
    /// <param name="limit">The longest wait in virtual time. By default the same as for <see cref="Await(Task, TimeSpan?)"/>.</param>
    /// <exception cref="LivenessException">No leader was elected within the limit.</exception>
    public NodeId AwaitLeader(TimeSpan? limit = null) =>
        TryRunUntil(_ => Leader is not null, limit ?? DefaultAwaitLimit) && Leader is { } leader ? leader
        : throw new LivenessException($"No leader was elected within {Transcript.FormatTime(limit ?? DefaultAwaitLimit)} (seed {Seed})");

    /// <summary>Advances virtual time until a task has completed. Returns its result, or throws its exception.</summary>
    /// <inheritdoc cref="Await(Task, TimeSpan?)"/>
    public T Await<T>(Task<T> task, TimeSpan? limit = null) => Await(new ValueTask<T>(task), limit);

    /// <inheritdoc cref="Await(Task, TimeSpan?)"/>
    public void Await(ValueTask task, TimeSpan? limit = null)
    {
        RunUntilCompleted(() => task.IsCompleted, limit ?? DefaultAwaitLimit);
        task.GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Await{T}(Task{T}, TimeSpan?)"/>
    public T Await<T>(ValueTask<T> task, TimeSpan? limit = null)
    {
        // AsTask could complete on the thread pool, at a virtual time that no seed repeats.
        RunUntilCompleted(() => task.IsCompleted, limit ?? DefaultAwaitLimit);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Schedules an action after a delay in simulated time, on the thread of the simulation.</summary>
    /// <returns>Cancels the action when disposed.</returns>
    public IDisposable Schedule(TimeSpan delay, Action action) => scheduler.Schedule(delay, action);

    /// <summary>Stops all nodes. Messages in flight are not delivered, and no further events are published.</summary>
    /// <exception cref="PropertyViolationException">
    /// A service has failed, and no other call has reported it. Or the last state cannot be stored in a snapshot.
    /// </exception>
    public void Dispose()
    {
        try
        {
            Hosts?.Settle();
            if (Violation is not null) return;

            determinism.CheckLastStates();
            if (Violation is { } unstorable) throw unstorable;
        }
        finally
        {
            Release();
        }
    }

    /// <summary>By how much a fault has set the wall clocks of all nodes and clients ahead.</summary>
    internal TimeSpan WallClockOffset { get; set; }

    /// <inheritdoc cref="TimeSkips.ProtocolTime"/>
    internal TimeSpan ProtocolTime => Skips.ProtocolTime;

    internal TimeSkips Skips { get; }

    internal IdleDetector Idle { get; }

    /// <summary>The protocol clock of the network. It does not drift.</summary>
    internal IScheduler ProtocolClock { get; }

    /// <summary>Creates the clocks of a node or a client.</summary>
    internal MachineClocks CreateClocks(SeededRandom random) => new(scheduler, Skips, options.MaxClockDrift, random);

    /// <summary>Advances virtual time to the next action of the scheduler, but at most by a limit, and at least by a millisecond.</summary>
    internal void RunToNextAction(TimeSpan limit) =>
        RunFor(Durations.Max(MinStep, Durations.Min(VirtualTime.FindNextAction(scheduler) ?? limit, limit)));

    /// <summary>The applications around the nodes; null if the nodes run alone.</summary>
    internal INodeHosts? Hosts { get; }

    internal INodeHost? GetHost(NodeId node) => nodesById[node].Host;

    /// <summary>Every effect, just before it starts.</summary>
    internal IObservable<(NodeId Node, Effect Effect)> StartingEffects => startingEffects;

    /// <summary>Whether a current or future write of any node is going to end in a crash.</summary>
    internal bool HasPendingCrash => Nodes.Exists(node => nodesById[node].Storage.HasPendingCrash);

    internal SimulatedStorage GetStorage(NodeId node) => nodesById[node].Storage;

    /// <inheritdoc cref="ApplyCost.GetTimerCost"/>
    internal void SlowDownTimers(Func<ReadOnlyMemory<byte>, TimeSpan>? getCost)
    {
        foreach (var node in Nodes) nodesById[node].ApplyCost.GetTimerCost = getCost;
    }

    internal PersistentState GetDurableState(NodeId node) => nodesById[node].Storage.DurableState;

    /// <summary>Whether all first members have a configuration in their storage, or had one when this was read before.</summary>
    internal bool HasBootstrapped =>
        field |= options.Configuration.MemberSet.ForAll(member => !GetDurableState(member).Log.Configuration.IsEmpty);

    internal SimulatedClusterOptions Options => options;

    internal IScheduler Scheduler => scheduler;

    internal bool IsPaused(NodeId node) => nodesById[node].IsPaused;

    internal bool IsPausedOrFrozen(NodeId node) => nodesById[node] is { IsPaused: true } or { IsStateMachineFrozen: true };

    /// <summary>Whether a node is going to crash at a later effect.</summary>
    internal bool HasCrashPoint => crashPoint.Exists(point => point.EffectNumber > EffectCount);

    /// <inheritdoc cref="SimulatedNode.Post"/>
    internal void Post(NodeId node, Action<RaftNode> action) => nodesById[node].Post(action);

    /// <summary>Crashes a node if it runs, makes a change, and starts the node.</summary>
    internal void Redeploy(NodeId node, Action change)
    {
        if (IsRunning(node)) PowerOff(node);
        change();
        Restart(node);
    }

    /// <summary>Makes a node the only member of a restored or recovered cluster, and wipes all others. No node may run.</summary>
    /// <remarks>The new cluster may have other entries at the same indexes, so the checks forget what they have seen.</remarks>
    internal void ReplaceCluster(NodeId first, StorageBackup storage)
    {
        foreach (var node in Nodes) RestoreStorage(node, node == first ? storage : StorageBackup.Blank);
        properties = new ClusterProperties(this) { OnViolation = ThrowInScheduler };
        determinism.Reset(properties);
    }

    /// <summary>Null if the node does not run. Its host may.</summary>
    internal RaftNode? FindNode(NodeId node) => nodesById[node].Node;

    internal DateTimeOffset GetWallClock(NodeId node) => nodesById[node].GetWallClock();

    internal double GetClockRate(NodeId node) => nodesById[node].Clocks.Rate;

    PersistentState IClusterView.GetDurableState(NodeId node) => GetDurableState(node);

    Seq<NodeId> IClusterView.LeaseHolders => toSeq(NodesInLeaderRole)
        .Filter(node => GetState(node).LeaseEnd.Exists(end => GetRemainingTime(node, end) > TimeSpan.Zero)).Strict();

    private void RunUntilCompleted(Func<bool> isCompleted, TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero);
        if (TryRunUntil(_ => isCompleted(), limit)) return;

        throw new LivenessException(
            TextFormat.Invariant($"The task has not completed within {limit.TotalSeconds} s of virtual time, seed {Seed}. ")
            + "Check that its process still runs and reaches a majority of the nodes, or pass a longer limit");
    }

    private void Release()
    {
        foreach (var node in RunningNodes) nodesById[node].Close();
        Hosts?.Dispose();
        Idle.Dispose();
        events.OnCompleted();
    }

    /// <summary>A test that advances its scheduler itself must not pass despite a violation.</summary>
    private void ThrowInScheduler(PropertyViolationException violation)
    {
        if (isInRunFor || !VirtualTime.IsVirtual(scheduler)) return;

        scheduler.Schedule(() =>
        {
            if (!isInRunFor) throw violation;
        });
    }

    /// <summary>Returns a node for a fault. The cluster is then no longer idle.</summary>
    private SimulatedNode Disturb(NodeId node)
    {
        Skips.NoteActivity();
        return nodesById[node];
    }

    private Option<CrashMoment> OnEffectStarting(NodeId node, Effect effect)
    {
        EffectCount++;
        startingEffects.OnNext((node, effect));
        if (crashPoint.Case is not CrashPoint point || point.EffectNumber != EffectCount) return None;

        crashPoint = None;
        return point.Moment;
    }

    private Leadership GetLeadership() => new(Leader, Leader is { } leader ? GetState(leader).CurrentTerm : lastLeaderTerm);

    private void RefuseConnectionsTo(NodeId node)
    {
        foreach (var peer in RunningNodes.Where(peer => peer != node && Network.IsLinkUp(peer, node) && Network.IsLinkUp(node, peer)))
            Network.RefuseConnection(peer, node);
    }

    internal void PublishEvent(SimulationEvent currentEvent)
    {
        if (currentEvent is SimulationEvent.Stepped { Transition.State: { Role: Role.Leader, CurrentTerm: var term } })
            lastLeaderTerm = term > lastLeaderTerm ? term : lastLeaderTerm;
        if (currentEvent is SimulationEvent.Stopped stopped) RefuseConnectionsTo(stopped.Node);
        Idle.OnEvent(currentEvent);
        properties.CheckEvent(currentEvent);
        events.OnNext(currentEvent);
    }
}
