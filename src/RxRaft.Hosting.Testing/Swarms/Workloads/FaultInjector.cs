using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Injects the faults that a <see cref="FaultPlanner"/> draws into nodes without hosts.</summary>
/// <remarks>What a fault does is declared in <see cref="Faults"/>. For hosts, the <see cref="FaultSchedule"/> injects.</remarks>
internal sealed class FaultInjector : IFaultRun
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    private readonly SimulatedCluster cluster;
    private readonly FaultSet kinds;
    private readonly FaultPlanner planner;
    private readonly BareNodes nodes;
    private readonly HastyOperator hastyOperator;
    private readonly List<PlannedFault> begun = [];

    /// <param name="cluster">The cluster.</param>
    /// <param name="random">Chooses the faults, the nodes and the times. Its later use by others changes none of them.</param>
    /// <param name="kinds">The kinds of faults to inject.</param>
    public FaultInjector(SimulatedCluster cluster, SeededRandom random, FaultSet kinds)
    {
        (this.cluster, this.kinds) = (cluster, kinds);
        planner = new(random.Fork());
        nodes = new(cluster, random.Fork());
        hastyOperator = new(this, random.Fork(), kinds.LosesDisks);
    }

    /// <summary>Selects the faults of the plan that take place. By default all.</summary>
    public Predicate<PlannedFault> IsKept { get; init; } = _ => true;

    /// <summary>Whether the simulation has broken a rule, so that the remaining steps are left out. By default never.</summary>
    public Func<bool> HasFailed { get; init; } = () => false;

    /// <summary>The faults that have been drawn so far, and are kept.</summary>
    public IReadOnlyList<PlannedFault> Plan => [.. planner.Plan.Where(planned => IsKept(planned))];

    /// <summary>The faults of the <see cref="Plan"/> that have taken place.</summary>
    public IReadOnlyList<PlannedFault> Begun => begun;

    public Fleet Fleet => nodes;

    public IOperator Operator => hastyOperator;

    /// <summary>The steps of <see cref="Faults.Upgrade"/>. Null unless the plan has that fault.</summary>
    public FeatureUpgrade? Upgrade { get => hastyOperator.FeatureUpgrade; init => hastyOperator.FeatureUpgrade = value; }

    /// <summary>Whether the snapshot of any node is damaged.</summary>
    public bool HasDamagedSnapshot => nodes.Members.Exists(node => node.Storage.IsSnapshotDamaged);

    /// <summary>Draws a plan with steps of 20-300 ms, and runs the cluster with it.</summary>
    public void Inject(int stepCount) => Inject(stepCount, kinds);

    /// <summary>Like <see cref="Inject(int)"/>, with only some of the kinds of faults.</summary>
    public void Inject(int stepCount, FaultSet allowed)
    {
        foreach (var step in planner.DrawSteps(stepCount, allowed).TakeWhile(_ => !HasFailed())) Play(step);
    }

    /// <summary>Ends all faults: the network is reliable from now on, all links are up, and all nodes run.</summary>
    public void StopFaults()
    {
        nodes.EndAll(_ => true);
        cluster.Network.Faults = NetworkFaults.None;
        while (nodes.HasShutdowns) Wait(Tick);

        // A crash at the end of a write may still be pending: the node may be paused, or have a slow clock.
        cluster.TryRunUntil(current => !current.HasPendingCrash, TimeSpan.FromSeconds(5));
        if (kinds.Has(Faults.LibraryUpgrade) && BeginRestIfKept(Faults.LibraryUpgrade) is { } rest) FinishLibraryUpgrade(rest);
        if (Upgrade is not null && BeginRestIfKept(Faults.Upgrade) is not null) Upgrade.Finish();
        cluster.Start();
    }

    /// <summary>Runs the cluster until a node that lost its storage is a voter again. Returns immediately if there is none.</summary>
    /// <exception cref="LivenessException">The recovery takes longer than the limit.</exception>
    public void RecoverLostStorage(TimeSpan limit)
    {
        for (var end = cluster.Now + limit; !hastyOperator.Recovery.IsRecovered; hastyOperator.Recovery.ContinueRecovery())
        {
            if (cluster.Now > end)
                throw new LivenessException(TextFormat.Invariant(
                    $"no recovery from lost storage within {limit.TotalSeconds} s, seed {cluster.Seed}"));
            cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }

    public void Wait(TimeSpan duration)
    {
        for (var end = cluster.Now + duration; cluster.Now < end;) nodes.RunFor(Durations.Min(Tick, end - cluster.Now));
    }

    private void Play(FaultStep step)
    {
        for (var end = cluster.Now + TimeSpan.FromSeconds(1); step.WaitsForLease && !HasLease() && cluster.Now < end;) Wait(Tick);
        if (step.Strike is { } strike) BeginAtNodes(strike);
        Wait(step.RequestAt);
        if (step.Request is { } request) BeginIfKept(request, target: null, new(request.Seed));
        if (step.ContinuesRecovery) hastyOperator.Recovery.ContinueRecovery();
        Wait(step.Length - step.RequestAt);
    }

    private bool HasLease() => cluster.Leader is { } leader && cluster.GetState(leader).LeaseEnd.IsSome;

    private void BeginAtNodes(Strike strike)
    {
        var random = new SeededRandom(strike.Planned.Seed);
        var (members, leader) = (nodes.Members, nodes.Leader);
        var first = strike.IsForLeader ? leader : members[random.NextInt(members.Count)];
        if (first is null) return;

        foreach (var node in members.FindAll(node => random.NextBool(strike.Share) || node == first))
            BeginIfKept(strike.Planned, node, random.Fork());
        if (first == leader) Wait(strike.Delay);
    }

    private void BeginIfKept(PlannedFault planned, SwarmProcess? target, SeededRandom random)
    {
        if (!IsKept(planned)) return;
        if (planned.Fault.Targets is { } isTarget && !isTarget(target!)) return;

        if (!begun.Contains(planned)) begun.Add(planned);
        Begin(planned, target, random);
    }

    private PlannedFault? BeginRestIfKept(Fault upgrade)
    {
        var rest = planner.AddRest(upgrade);
        if (!IsKept(rest)) return null;

        begun.Add(rest);
        nodes.Trace.Add($"{upgrade} of the remaining nodes");
        return rest;
    }

    private void FinishLibraryUpgrade(PlannedFault rest)
    {
        while (nodes.Members.Exists(node => !node.HasNextLibrary)) Begin(rest, target: null, new(rest.Seed));
    }

    private void Begin(PlannedFault planned, SwarmProcess? target, SeededRandom random)
    {
        var (fault, duration) = (planned.Fault, planned.Duration.GetValueOrDefault());

        // The end of the earlier one would also undo this one.
        nodes.EndAll(earlier => earlier.Fault == fault && (fault.Targets is null || earlier.Target == target));
        var incident = new Incident(this, planned, target, random) { Duration = null, MaxDuration = duration };
        nodes.Incidents.Add(incident);
        nodes.Trace.Add(fault.Targets is not null && target == nodes.Leader ? $"{incident}, the leader" : $"{incident}");
        fault.Begin(incident);
        if (incident.Detail != "") nodes.Trace.Add($"  {incident.Detail}");
        incident.Duration ??= cluster.ProtocolTime - incident.StartedAt + duration;      // a procedure may have taken some time
    }
}
