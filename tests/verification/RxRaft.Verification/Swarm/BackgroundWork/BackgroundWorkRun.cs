using System.Reactive.Concurrency;

namespace RxRaft.Verification;

/// <summary>One run that checks timers and the outbox under the faults of a seed's <see cref="SwarmPlan"/>. Use it once.</summary>
/// <remarks>
/// One node also has a wall clock that jumps, and followers apply late, so that new leaders have old states. In half of the runs, a backup
/// from the time of the faults is then restored as a new cluster, which gets faults, too.
/// When the faults end, every timer that is due must fire, and every item must be done.
/// </remarks>
internal sealed class BackgroundWorkRun
{
    /// <summary>One seed in this many has such a run in the swarm.</summary>
    private const ulong SeedsPerRun = 10;

    /// <summary>No run lasts this long, so only a wrong clock makes such a timer due.</summary>
    private static readonly TimeSpan FarFuture = TimeSpan.FromMinutes(30);

    private readonly HistoricalScheduler scheduler = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly SeededRandom random;
    private readonly SwarmPlan plan;
    private readonly JobStateMachine stateMachine;
    private readonly TimerCheck timers;
    private readonly OutboxCheck outbox;
    private readonly DateTimeOffset start;
    private Option<SimulationFailure> failure;
    private int commandCount;
    private bool areClientsRunning;

    public BackgroundWorkRun(ulong seed)
    {
        (random, start) = (new SeededRandom(seed ^ 0x0B7B0C), scheduler.Now);

        // Left out: tiny limits for commands, another program, and shutdowns, whose wait for leader work needs the thread pool.
        var full = SwarmPlan.FromSeed(seed);
        plan = full with
        {
            Options = full.Options with
            {
                CustomizeProtocol = (_, settings) => settings,
                CustomizeNode = node => AllowLeaderWork(full.Options.CustomizeNode(node)),
                CheckDeterminism = false,
            },
            Kinds = full.Kinds.With(Faults.Upgrade, false).With(Faults.Stop, false),
        };
        outbox = new(random.Fork(), detail => Fail(OutboxCheck.Property, detail));
        stateMachine = new(outbox.OnJobAdded);
        timers = new(stateMachine.CommandFormat, random.Fork(), () => scheduler.Now, detail => Fail(TimerCheck.Property, detail));
    }

    /// <summary>The algorithm. Tests use variants with planted defects.</summary>
    public Func<NodeState, Input, Transition> Step { get; init; } = Raft.Step;

    /// <summary>Receives each cluster before it starts.</summary>
    public Action<SimulatedCluster>? OnCreated { get; init; }

    /// <summary>What the run has covered.</summary>
    public (int FiredTimers, int DoneItems, bool HasRestored) Coverage { get; private set; }

    /// <summary>Snapshots are larger than those of other runs, and some plans send them in tiny chunks.</summary>
    private TimeSpan RecoveryTimeout => 4 * plan.RecoveryTimeout;

    public static bool IsPartOfSwarm(ulong seed) => seed % SeedsPerRun == 0;

    /// <returns>The first failure.</returns>
    public Option<SimulationFailure> Run()
    {
        try
        {
            var backup = RunOriginal();
            var restores = failure.IsNone && random.NextBool(0.5) && !backup.State.Log.Configuration.IsEmpty;
            if (restores) RunRestored(backup);
            Coverage = (timers.FiredCount, outbox.DoneCount, restores);
            return failure;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return failure | SimulationFailure.FromException(exception);
        }
    }

    private StorageBackup RunOriginal()
    {
        using var cluster = CreateCluster(plan.Options);
        var faults = new FaultInjector(cluster.Start(), random, plan.Kinds);
        StartClients(cluster);
        faults.Inject(plan.StepCount / 2);
        var backup = cluster.BackUpStorage(Choose(cluster));
        faults.Inject(plan.StepCount - plan.StepCount / 2);
        faults.StopFaults();
        faults.RecoverLostStorage(RecoveryTimeout);
        RequireAllDone(cluster);
        return backup;
    }

    private void RunRestored(StorageBackup backup)
    {
        using var cluster = CreateCluster(plan.Options with { Origin = ClusterOrigin.Blank, NewMembers = [] });
        if (plan.Kinds.Has(Faults.LibraryUpgrade)) cluster.Nodes.Iter(cluster.Upgrade);
        var (node, isClone) = (Choose(cluster), random.NextBool(0.5));
        var restored = NewCluster.Create(backup.State.Log, backup.State.CurrentTerm, node, scheduler.Now, isClone, random.NextUInt64);
        cluster.RestoreStorage(node, backup with { State = restored });
        outbox.MustBePaused = isClone;
        using var check = cluster.Events.Subscribe(RequireMajorityForService);

        // The other nodes join meanwhile. Their disks are not attacked: at first, one node has the only copy.
        var faults = new FaultInjector(
            cluster.Start(), random, FaultSet.Basic.With(Faults.Pause).With(Faults.LeadershipTransfer).With(Faults.Suspend));
        StartClients(cluster);
        cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        faults.Inject(plan.StepCount / 2);
        faults.StopFaults();
        outbox.MustBePaused = false;
        for (var end = cluster.Now + RecoveryTimeout; isClone && cluster.Now < end; cluster.RunFor(TimeSpan.FromMilliseconds(100)))
        {
            if (cluster.Leader is not { } leader) continue;

            var state = cluster.GetState(leader);
            isClone = state.CommitIndex <= restored.Log.LastIndex || state.CommittedMetadata.IsPaused(ClusterPauses.Outbox);
            _ = cluster[leader].Operators.TryEndPause(ClusterPauses.Outbox);
        }

        RequireAllDone(cluster);
    }

    /// <remarks>The members of a restored cluster only become more in these runs.</remarks>
    private void RequireMajorityForService(SimulationEvent simulationEvent)
    {
        if (simulationEvent is not SimulationEvent.Stepped { Transition.State: { Role: Role.Leader } state }) return;

        var serves = state.LeaseEnd.IsSome || (state.Log.LastIndex > state.Log.Base.Index
            && state.Log[state.Log.LastIndex] is { Payload: Payload.Command or Payload.OpenSession or Payload.ClockTick });
        if (serves && !state.Identity.Discovery.ListedMembers.GetQuorumValue(state.Configuration.IsVoter))
            Fail("a restored cluster waits for a majority", $"{state.Self} serves with only the {state.Configuration}");
    }

    private SimulatedCluster CreateCluster(SimulatedClusterOptions options)
    {
        SimulatedCluster? cluster = null;
        cluster = new(options.WithStateMachine(stateMachine) with { Step = timers.Wrap(Step, () => cluster!) }, scheduler);
        outbox.Attach(cluster);
        OnCreated?.Invoke(cluster);
        return cluster;
    }

    private void StartClients(SimulatedCluster cluster)
    {
        var nodeWithWrongClock = Choose(cluster);
        areClientsRunning = true;
        outbox.SuspendsNodes = true;
        timers.DeposesLeaders = true;
        Act();

        void Act()
        {
            if (!areClientsRunning)
            {
                cluster.SetWallClockOffset(nodeWithWrongClock, TimeSpan.Zero);
                return;
            }

            if (random.NextBool(0.05)) cluster.SetWallClockOffset(nodeWithWrongClock, (random.NextInt(3) - 1) * 2 * FarFuture);
            if (random.NextBool(0.2) && Choose(cluster) is var slow && cluster.IsRunning(slow) && cluster.Leader != slow)
                cluster.FreezeStateMachine(slow, random.NextBetween(TimeSpan.Zero, TimeSpan.FromSeconds(1.5)));
            Propose(cluster, random.NextBool(0.5) ? cluster.Leader ?? Choose(cluster) : Choose(cluster));
            cluster.Schedule(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)), Act);
        }
    }

    private void Propose(SimulatedCluster cluster, NodeId node)
    {
        if (!cluster.IsRunning(node) || cluster.IsPaused(node)) return;

        var (id, delay) = (++commandCount, random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(800)));
        JobCommand command = random.NextInt(8) switch
        {
            0 or 1 => new(JobAction.StartTimer, id, delay.Ticks),
            2 => new(JobAction.SetWallClockTimer, id, (scheduler.Now + delay).UtcTicks),
            3 => new(JobAction.SetWallClockTimer, id, (scheduler.Now + FarFuture).UtcTicks),
            4 => new(JobAction.CancelTimer),
            5 => new(JobAction.AddJobs, id),
            _ => new(JobAction.AddJobs, id, Text: random.NextBool(0.5) ? "a" : "b"),
        };
        timers.OnProposing(command, maxClockRate: 1 + plan.Options.MaxClockDrift / 2);
        _ = cluster.GetPlainNode<JobState, JobCommand, bool>(node).TryProposeAsync(command);
    }

    private void RequireAllDone(SimulatedCluster cluster)
    {
        areClientsRunning = false;
        outbox.SuspendsNodes = false;
        timers.DeposesLeaders = false;
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        if (!cluster.TryRunUntil(_ => GetSettledState(cluster) is { } state && !HasDueTimers(state), RecoveryTimeout))
            Fail(TimerCheck.Property, "there is no leader that has fired all timers that are due");
        if (!cluster.TryRunUntil(_ => GetSettledState(cluster) is { Jobs.Items.IsEmpty: true } && outbox.IsAllDone, RecoveryTimeout))
            Fail(OutboxCheck.Property, "not every item was done and removed");
    }

    /// <returns>The leader's state; null unless there is a leader that has applied its whole log.</returns>
    private static JobState? GetSettledState(SimulatedCluster cluster) =>
        cluster.Leader is { } leader && cluster[leader].Machines.Get<JobState>().LatestState is var (index, state)
            && index == cluster.GetState(leader).Log.LastIndex ? state : null;

    private bool HasDueTimers(JobState state) =>
        state.Timers.Exists(timer => !timer.IsWallClock || timer.Due < (start + FarFuture).UtcTicks);

    private NodeId Choose(SimulatedCluster cluster) => cluster.Nodes[random.NextInt(cluster.Nodes.Count)];

    private void Fail(string property, string detail) =>
        failure |= new SimulationFailure(property, $"{detail}, at {Transcript.FormatTime(scheduler.Now - start)} of the run with timers");

    /// <summary>A node with priority 0 may remain the leader, and the outbox would then never be done.</summary>
    private static RaftNodeOptions AllowLeaderWork(RaftNodeOptions node) =>
        node with { Protocol = node.Protocol with { LeaderPriority = Math.Max(1, node.Protocol.LeaderPriority) } };
}
