using System.IO;
using System.Reactive.Concurrency;
using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>
/// Tests a state machine in random clusters: a seed determines the size of the cluster, its settings, the faults and the
/// clients.
/// </summary>
/// <param name="Definition">The state machine and the commands of its clients.</param>
/// <remarks>
/// Each simulation first injects faults and checks the safety properties. Then the faults end, and the cluster must recover in time
/// (liveness). Finally the results of all clients must be linearizable, no command may have been applied twice or in spite of a
/// rejection, and streams of commands must have kept their order. Some seeds upgrade the nodes to an imitated next version of the state
/// machine. A simulation uses one thread and is independent of others, so several can run in parallel.
/// </remarks>
internal sealed record WorkloadSwarm<TState>(Workload<TState> Definition)
{
    /// <summary>
    /// Creates the algorithm of each simulation. By default <see cref="Raft.Step"/>. Use a variant with a planted defect to see
    /// whether the test detects it.
    /// </summary>
    public Func<Func<NodeState, Input, Transition>> AlgorithmFactory { get; init; } = () => Raft.Step;

    /// <summary>
    /// The directory for the playground files of failed simulations. By default null: no files are written. A failed simulation is
    /// repeated, without <c>onCreated</c>, to record it. <see cref="SimulationResult.FailureFile"/> names the file.
    /// </summary>
    public string? FailureDirectory { get; init; }

    /// <summary>The faults from which a seed chooses.</summary>
    public IReadOnlyList<Fault> AllowedFaults { get; init; } = Faults.OfWorkloads;

    private Predicate<PlannedFault> IsKept { get; init; } = _ => true;

    /// <summary>Returns a swarm that injects only some faults of a plan. They keep their steps, and their random numbers.</summary>
    public WorkloadSwarm<TState> KeepOnly(IReadOnlyList<PlannedFault> faults) => this with { IsKept = faults.Contains };

    /// <summary>Executes the simulation of a seed. The result is the same in every process.</summary>
    /// <param name="seed">The seed; any number.</param>
    /// <param name="onCreated">Receives the cluster before it starts, for example to subscribe to its events.</param>
    public SimulationResult Run(ulong seed, Action<SimulatedCluster>? onCreated = null)
    {
        var result = Run(seed, CreatePlan(seed), onCreated);
        return FailureDirectory is { } directory && result.Failure is not null ? WriteFailureFile(result, directory) : result;
    }

    /// <summary>Executes the simulation of a seed with a changed plan.</summary>
    internal SimulationResult Run(ulong seed, SwarmPlan plan, Action<SimulatedCluster>? onCreated = null) =>
        Simulate(seed, plan, onCreated).Result;

    /// <summary>Finds the faults that the failure of a seed needs. The settings of its cluster and its clients stay the same.</summary>
    /// <returns>Null if the simulation passes.</returns>
    public ShrinkResult? Shrink(ulong seed)
    {
        var plan = CreatePlan(seed);
        var original = Simulate(seed, plan, onCreated: null);
        if (original.Result.Failure is not { } failure) return null;

        var rule = WorkloadRun.GetRule(failure);
        return new Shrinker(Reproduce).Shrink(seed, original.Outcome, rule);

        RunOutcome? Reproduce(IReadOnlyList<PlannedFault> kept)
        {
            var (result, outcome) = KeepOnly(kept).Simulate(seed, plan, onCreated: null);
            return outcome.Trace.Find(rule) is not null && result.Failure!.Kind == failure.Kind ? outcome : null;
        }
    }

    /// <summary>Some plans give nodes a tiny limit for commands. It is dropped if such a leader could not serve this workload.</summary>
    public SwarmPlan CreatePlan(ulong seed)
    {
        var (plan, random) = (SwarmPlan.FromSeed(seed), new SeededRandom(seed));
        plan = plan with { Kinds = plan.Kinds.Intersect(AllowedFaults) };
        var limit = plan.Options.Configuration.MemberSet.TryAddRange(plan.Options.NewMembers).AsEnumerable()
            .Min(node => plan.Options.CustomizeProtocol(node, plan.Options.Protocol).Limits.MaxCommandBytes);
        var samples = Enumerable.Range(1, 100).Select(n => Definition.GenerateCommand(random, n, Definition.StateMachine.InitialState));
        return limit == plan.Options.Protocol.Limits.MaxCommandBytes || (samples.Any(IsServed) && Definition.FinalCommands.All(IsServed))
            ? plan
            : plan with { Options = plan.Options with { CustomizeProtocol = (_, settings) => settings } };

        bool IsServed(ICommand<TState> command) =>
            Definition.QueryFor(command) is not null
            || Definition.StateMachine.CommandSerializer.ToBytes(command).Length <= limit;
    }

    private (SimulationResult Result, RunOutcome Outcome) Simulate(ulong seed, SwarmPlan plan, Action<SimulatedCluster>? onCreated)
    {
        var commandCheck = new AppliedCommandCheck<TState>(Definition.StateMachine);
        var stateMachine = new UnreliableStateMachine<TState>(
            commandCheck, plan.SerializerLossProbability, new SeededRandom(seed ^ 0x5E71A1));
        var versions = new ProgramVersions<TState>(stateMachine);
        var checksDeterminism = Definition.CheckDeterminism && DeterminismChecks.IsNeeded(Definition.StateMachine);
        using var cluster = new StateMachineCluster<TState>(
            plan.Options with { Step = AlgorithmFactory(), CheckDeterminism = checksDeterminism },
            plan.Kinds.Has(Faults.Upgrade) ? versions.Old : stateMachine, new HistoricalScheduler(), Definition.NodeStateComparer);
        var alarmCheck = new AlarmCheck(cluster.Cluster, plan);
        var leaseCheck = new LeaseCheck(cluster.Cluster);
        var preferenceCheck = new PreferenceCheck(cluster.Cluster);
        var feedCheck = new FeedCheck<TState>(cluster, commandCheck, new SeededRandom(seed ^ 0xFEED).Fork());
        onCreated?.Invoke(cluster.Cluster);
        var random = new SeededRandom(seed).Fork();
        var mayLoseMembers = plan.Kinds.Has(Faults.MemberChange) || plan.Kinds.LosesDisks;
        var faultInjector = new FaultInjector(cluster.Cluster, random, plan.Kinds)
        {
            IsKept = IsKept,
            Upgrade = plan.Kinds.Has(Faults.Upgrade) ? new(cluster.Cluster, versions, mayLoseMembers, random.Fork()) : null,
        };
        var trace = faultInjector.Fleet.Trace;
        cluster.Cluster.Events.Subscribe(happened => AddToTrace(trace, happened));
        var workload = new WorkloadClients<TState>(cluster, Definition, random)
        {
            CommandCheck = commandCheck,
            KeyLifetime = plan.KeyLifetime,
            HasSingleAttempts = plan.RequestTimeout is not null,
        };
        var failure = RunPlan(plan, cluster, faultInjector, workload, commandCheck, feedCheck, preferenceCheck, stateMachine.StopFaults);

        // Progress also ends when the clients have crashed, or when nodes have found a wrong state. That cause is then the failure.
        if (failure.Exists(found => found.Property == SimulationFailure.Liveness)) failure = workload.Crash | alarmCheck.Failure | failure;
        failure = failure | versions.Failure | workload.Failure | alarmCheck.Failure | leaseCheck.Failure | feedCheck.Failure
            | preferenceCheck.Failure;
        failure.IfSome(found => trace.Fail(WorkloadRun.GetRuleKind(found), WorkloadRun.GetRule(found), found.Detail));

        var duration = cluster.Cluster.ProtocolTime;
        var outcome = new RunOutcome(trace, faultInjector.Plan, faultInjector.Begun, duration, cluster.Cluster.EffectCount, Work: []);
        return (new(seed, plan.ToString(), duration, failure), outcome);
    }

    private static void AddToTrace(RunTrace trace, SimulationEvent happened)
    {
        if (happened is SimulationEvent.Crashed crash) trace.AddDetail($"{crash.Node} crashes");
        if (happened is SimulationEvent.Stepped { StateBefore.Role: not Role.Leader, Transition.State: { Role: Role.Leader } leader })
            trace.AddDetail($"{leader.Self} becomes the leader of {leader.CurrentTerm}");
    }

    /// <summary>Repeats a failed simulation with a journal. If no file results, the failure says why: it must not get lost.</summary>
    private SimulationResult WriteFailureFile(SimulationResult result, string directory)
    {
        var journal = new ClusterJournal();
        var recorded = this with
        {
            AlgorithmFactory = () => journal.WrapAlgorithm(AlgorithmFactory()),
            FailureDirectory = null,
        };
        var repeated = recorded.Run(result.Seed, journal.Attach);
        if (repeated.Failure is null) return WithoutFile("the simulation passed when it was repeated");
        if (repeated.Failure.Kind != result.Failure!.Kind) return WithoutFile($"the repetition failed with {repeated.Failure.Kind}");

        try
        {
            var path = Path.Combine(Directory.CreateDirectory(directory).FullName, TextFormat.Invariant($"swarm-{result.Seed}.journal"));
            File.WriteAllBytes(path, journal.ToBytes(TextFormat.Invariant($"Swarm, seed {result.Seed}"), repeated.Failure));
            return result with { FailureFile = path };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return WithoutFile(exception.Message);
        }

        SimulationResult WithoutFile(string cause) => result with
        {
            Failure = result.Failure! with { Detail = $"{result.Failure.Detail}\nNo file was written: {cause}" },
        };
    }

    private static Option<SimulationFailure> RunPlan(
        SwarmPlan plan, StateMachineCluster<TState> cluster, FaultInjector faultInjector,
        WorkloadClients<TState> workload, AppliedCommandCheck<TState> commandCheck,
        FeedCheck<TState> feedCheck, PreferenceCheck preferenceCheck, Action stopSerializerFaults)
    {
        using var failedCommands = new FailedCommandCheck(cluster.Cluster);
        try
        {
            cluster.Cluster.Start();
            if (plan.HasStreams) workload.StartStreams();
            workload.StartClients(plan.ClientCount);
            for (var i = 0; i < plan.SubscriberCount; i++) feedCheck.AddSubscriber();
            faultInjector.Inject(plan.StepCount);
            faultInjector.StopFaults();
            stopSerializerFaults();

            // The pause after a failed snapshot doubles, so it is at most about as long as the simulation so far.
            var snapshotLimit = plan.RecoveryTimeout + (plan.SerializerLossProbability == 0 ? TimeSpan.Zero : cluster.Cluster.Now);

            // With small limits the clients can saturate the cluster. A learner is then no faster than the voters, and stays behind.
            workload.IsPaused = plan.HasSmallLimits;
            faultInjector.RecoverLostStorage(snapshotLimit);
            workload.IsPaused = false;

            // A serializer that loses data may have failed the dry runs.
            if (plan.SerializerLossProbability == 0 && faultInjector.FinishedUpgrade is { } upgrade)
                cluster.ExpectWithin(upgrade.IsComplete, plan.RecoveryTimeout, "new feature level");
            cluster.ExpectWithin(_ => !faultInjector.HasDamagedSnapshot, snapshotLimit, "repair of the damaged snapshot");
            new DistantTimers<TState>(cluster.Cluster, workload, plan, faultInjector).Reach();
            FinalChecks.RequireRecovery(plan.RecoveryTimeout, cluster, workload);
            feedCheck.RequireCatchUp(plan.RecoveryTimeout);
            if (plan.PreferredLeaderDelay is { } delay) preferenceCheck.RequireStableLeader(delay, plan.RecoveryTimeout);
            if (plan.Kinds.Has(Faults.SlowDisk)) new SlowDiskCheck(cluster.Cluster).RequireProgress();
            return commandCheck.FindDisorder() || FinalChecks.CheckClientHistory(workload) || commandCheck.FindFalseOutcome()
                || failedCommands.Failure;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return SimulationFailure.FromException(failure);
        }
    }
}
