using System.Reactive.Concurrency;
using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>One simulation of a <see cref="WorkloadSwarm{TState}"/>.</summary>
/// <remarks>
/// It first injects faults and checks the safety properties. Then the faults end, and the cluster must recover in time (liveness).
/// Finally the results of all clients must be linearizable, no command may have been applied twice or in spite of a rejection, and
/// streams of commands must have kept their order. Some seeds upgrade the nodes to an imitated next version of the state machine.
/// </remarks>
internal sealed class WorkloadSimulation<TState> : IDisposable
{
    private readonly SwarmPlan plan;
    private readonly AppliedCommandCheck<TState> commandCheck;
    private readonly UnreliableStateMachine<TState> stateMachine;
    private readonly ProgramVersions<TState> versions;
    private readonly StateMachineCluster<TState> cluster;
    private readonly AlarmCheck alarmCheck;
    private readonly LeaseCheck leaseCheck;
    private readonly PreferenceCheck preferenceCheck;
    private readonly FeedCheck<TState> feedCheck;
    private readonly FailedCommandCheck failedCommandCheck;
    private readonly FaultInjector faults;
    private readonly WorkloadClients<TState> clients;

    /// <param name="isKept">Selects the faults of the plan that take place.</param>
    /// <param name="onCreated">Receives the cluster before it starts.</param>
    public WorkloadSimulation(
        Workload<TState> workload, ulong seed, SwarmPlan plan, Predicate<PlannedFault> isKept, Action<SimulatedCluster>? onCreated)
    {
        this.plan = plan;
        commandCheck = new(workload.StateMachine);
        stateMachine = new(commandCheck, plan.SerializerLossProbability, new SeededRandom(seed ^ 0x5E71A1));
        versions = new(stateMachine);
        var hasUpgrade = plan.Kinds.Has(Faults.Upgrade);
        var checksDeterminism = workload.CheckDeterminism && DeterminismChecks.IsNeeded(workload.StateMachine);
        cluster = new(
            plan.Options with { CheckDeterminism = checksDeterminism }, hasUpgrade ? versions.Old : stateMachine,
            new HistoricalScheduler(), workload.NodeStateComparer);
        alarmCheck = new(Nodes, plan);
        leaseCheck = new(Nodes);
        preferenceCheck = new(Nodes);
        feedCheck = new(cluster, commandCheck, new SeededRandom(seed ^ 0xFEED).Fork());
        failedCommandCheck = new(Nodes, commandCheck.FindStackTrace);
        onCreated?.Invoke(Nodes);

        var random = new SeededRandom(seed).Fork();
        var mayLoseMembers = plan.Kinds.Has(Faults.MemberChange) || plan.Kinds.LosesDisks;
        faults = new(Nodes, random, plan.Kinds)
        {
            IsKept = isKept,
            HasFailed = () => FindSafetyFailure().IsSome,
            Upgrade = hasUpgrade ? new(Nodes, versions, mayLoseMembers, random.Fork()) : null,
        };
        Nodes.Events.Subscribe(AddToTrace);
        clients = new(cluster, workload, random)
        {
            CommandCheck = commandCheck,
            KeyLifetime = plan.KeyLifetime,
            HasSingleAttempts = plan.RequestTimeout is not null,
        };
    }

    private SimulatedCluster Nodes => cluster.Cluster;

    private RunTrace Trace => faults.Fleet.Trace;

    /// <summary>Returns the failure, which the trace then ends with.</summary>
    public Option<SimulationFailure> Run()
    {
        var failure = RunPlan();

        // Progress also ends when the clients have crashed, or when nodes have found a wrong state. That cause is then the failure.
        if (failure.ForAll(found => found.Property == SimulationFailure.Liveness)) failure = FindSafetyFailure() | failure;
        failure.IfSome(found => Trace.Fail(WorkloadRun.GetRuleKind(found), WorkloadRun.GetRule(found), found.Detail));
        return failure;
    }

    public RunOutcome GetOutcome() => new(Trace, faults.Plan, faults.Begun, Nodes.ProtocolTime, Nodes.EffectCount, Work: []);

    public void Dispose() => cluster.Dispose();

    /// <summary>Asks the checks that watch the cluster while it runs.</summary>
    private Option<SimulationFailure> FindSafetyFailure() => failedCommandCheck.Failure | clients.Crash | versions.Failure
        | clients.Failure | alarmCheck.Failure | leaseCheck.Failure | feedCheck.Failure | preferenceCheck.Failure;

    private Option<SimulationFailure> RunPlan()
    {
        try
        {
            Nodes.Start();
            if (plan.HasStreams) clients.StartStreams();
            clients.StartClients(plan.ClientCount);
            for (var i = 0; i < plan.SubscriberCount; i++) feedCheck.AddSubscriber();
            faults.Inject(plan.StepCount);
            if (FindSafetyFailure() is { IsSome: true } early) return early;

            RequireRecovery();
            return commandCheck.FindDisorder() || FinalChecks.CheckClientHistory(clients) || commandCheck.FindFalseOutcome();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return SimulationFailure.FromException(failure);
        }
    }

    /// <exception cref="LivenessException">A part of the recovery takes too long.</exception>
    private void RequireRecovery()
    {
        faults.StopFaults();
        stateMachine.StopFaults();

        // The pause after a failed snapshot doubles, so it is at most about as long as the simulation so far.
        var snapshotLimit = plan.RecoveryTimeout + (plan.SerializerLossProbability == 0 ? TimeSpan.Zero : Nodes.Now);

        // With small limits the clients can saturate the cluster. A learner is then no faster than the voters, and stays behind.
        clients.IsPaused = plan.HasSmallLimits;
        faults.RecoverLostStorage(snapshotLimit);
        clients.IsPaused = false;

        // A serializer that loses data may have failed the dry runs.
        if (plan.SerializerLossProbability == 0 && faults.Upgrade is { IsFinished: true } upgrade)
            cluster.ExpectWithin(upgrade.IsComplete, plan.RecoveryTimeout, "new feature level");
        cluster.ExpectWithin(_ => !faults.HasDamagedSnapshot, snapshotLimit, "repair of the damaged snapshot");
        new DistantTimers<TState>(Nodes, clients, plan, faults).Reach();
        FinalChecks.RequireRecovery(plan.RecoveryTimeout, cluster, clients);
        feedCheck.RequireCatchUp(plan.RecoveryTimeout);
        if (plan.PreferredLeaderDelay is { } delay) preferenceCheck.RequireStableLeader(delay, plan.RecoveryTimeout);
        if (plan.Kinds.Has(Faults.SlowDisk)) new SlowDiskCheck(Nodes).RequireProgress();
    }

    private void AddToTrace(SimulationEvent happened)
    {
        if (happened is SimulationEvent.Crashed crash) Trace.AddDetail($"{crash.Node} crashes");
        if (happened is SimulationEvent.Stepped { StateBefore.Role: not Role.Leader, Transition.State: { Role: Role.Leader } leader })
            Trace.AddDetail($"{leader.Self} becomes the leader of {leader.CurrentTerm}");
    }
}
