using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Begins and ends the faults of a simulation.</summary>
internal sealed class FaultSchedule(SwarmRun run, List<PlannedFault> plan)
{
    private static readonly TimeSpan MinLength = TimeSpan.FromMinutes(1), NoLimit = TimeSpan.FromDays(1);

    private readonly Queue<PlannedFault> faults =
        new(plan.Where(planned => planned is { Phase: FaultPhase.Main, Fault.IsProcedure: false }));
    private readonly TargetedFaults targeted = new(run);
    private TimeSpan? start;
    private TimeSpan? operatorIdleSince = TimeSpan.Zero;

    public IReadOnlyList<PlannedFault> Plan => plan;

    /// <summary>The time until no machine suffers from a fault that has ended. Zero or negative if none does.</summary>
    public TimeSpan RemainingAftermath =>
        Site.Incidents.Except(Active).Select(ended => ended.OverAt - run.Now).DefaultIfEmpty().Max();

    /// <summary>When a fault or the operator has last changed something. In the future during an aftermath.</summary>
    public TimeSpan ChangedAt => Site.Incidents.Aggregate(
        operatorIdleSince ?? run.Now, (last, incident) => Durations.Max(last, incident.IsActive ? incident.StartedAt : incident.OverAt));

    /// <summary>Whether faults that are due must wait for the end of the current procedure.</summary>
    public bool IsSuspended { get; private set; }

    private Site Site => run.Site;

    private List<Incident> Active => Site.ActiveIncidents;

    /// <summary>Advances the time until all faults have begun, and only those that last are left.</summary>
    public void Play()
    {
        targeted.Play(plan.Where(planned => planned.Phase == FaultPhase.TargetedAlone));
        start = run.Now;
        PlayExtras(FaultPhase.First);
        targeted.Start(plan.Where(planned => planned.Phase == FaultPhase.Targeted));
        foreach (var procedure in plan.Where(planned => planned is { Phase: FaultPhase.Main, Fault.IsProcedure: true }))
        {
            run.WaitUntil(() => HasCome(procedure.At), NoLimit);
            Perform(procedure);
        }
        run.WaitUntil(() => HasCome(MinLength) && faults.Count == 0, NoLimit);
        targeted.Stop();
        WaitForShortOnes();
        Site.EndAll(incident => incident.Fault == Faults.TargetedAtRaft);
        PlayExtras(FaultPhase.Last);
    }

    /// <summary>Waits for the time of a fault of a long simulation, and begins it.</summary>
    /// <returns>Whether liveness can be checked while it lasts.</returns>
    public bool BeginRepeated(PlannedFault planned)
    {
        run.WaitUntil(() => HasCome(planned.At), NoLimit);
        Begin(planned);
        return planned.Fault.CanLast && planned.Fault != Faults.TargetedAtRaft && LeavesEnoughHealthy(Active);
    }

    /// <summary>Begins a fault at a process, or in the whole cluster if it has no targets.</summary>
    /// <param name="occasion">Added to its line in the trace.</param>
    /// <returns>Null if that process cannot have it now.</returns>
    public Incident? BeginAt(PlannedFault planned, SwarmProcess process, string occasion) => planned.Fault.Targets switch
    {
        null => Begin(planned, target: null, new(planned.Seed), occasion),
        var isTarget => process.IsDeployed && isTarget(process) ? Begin(planned, process, new(planned.Seed), occasion) : null,
    };

    public void WaitForShortOnes() => run.WaitUntil(() => Active.TrueForAll(incident => incident.Duration is null), NoLimit);

    /// <returns>Whether the plan has any such faults.</returns>
    public bool PlayExtras(FaultPhase phase)
    {
        var extras = plan.FindAll(planned => planned.Phase == phase);
        foreach (var planned in extras)
        {
            if (planned.Fault.IsProcedure) Perform(planned);
            else Begin(planned);
            WaitForShortOnes();
            run.Wait(RemainingAftermath);
        }
        return extras is not [];
    }

    /// <summary>Begins a short fault that the plan does not have.</summary>
    /// <param name="cause">The incident that has decided so.</param>
    public void Strike(Incident cause, Fault fault, SwarmProcess target, TimeSpan duration)
    {
        if (!IsSuspended) Begin(cause.Plan with { Fault = fault with { Targets = process => process == target }, Duration = duration });
    }

    /// <summary>Lets the operator work. Meanwhile the faults alone do not say what the status must be.</summary>
    public void Operate(Action work)
    {
        operatorIdleSince = null;
        work();
        operatorIdleSince = run.Now;
    }

    public void Tick()
    {
        Site.UpdateIncidents();
        while (!IsSuspended && faults.TryPeek(out var next) && HasCome(next.At)) Begin(faults.Dequeue());
        targeted.Tick();
    }

    /// <summary>Heals a majority of the nodes, and one client of each group. Keeps the faults that allow this, oldest first.</summary>
    /// <returns>Whether any are left.</returns>
    /// <remarks>As in the liveness mode of TigerBeetle's simulator: healing all would hide work that waits for the others.</remarks>
    public bool HealMajority()
    {
        List<Incident> kept = [];
        foreach (var incident in Active)
        {
            if (LeavesEnoughHealthy([.. kept, incident])) kept.Add(incident);
            else incident.End();
        }
        run.Trace.Add(kept is [] ? "liveness is checked from now on" : $"liveness is checked from now on, with {string.Join(", ", kept)}");
        return kept is not [];
    }

    /// <summary>Ends the faults that can keep the cluster from serving, and begins none before the current procedure has ended.</summary>
    public void RepairCluster()
    {
        IsSuspended = true;
        Site.EndAll(incident => incident.Target is { IsNode: true } || incident.Duration is not null);
    }

    private bool HasCome(TimeSpan time) => run.Now >= start + time;

    private bool LeavesEnoughHealthy(List<Incident> incidents)
    {
        var unhealthyVoters = Site.Members.Count(node => incidents.Exists(incident => incident.Target == node));
        var healthy = Site.Deployed.FindAll(process => !incidents.Exists(incident => incident.Affects(process)));
        return 2 * unhealthyVoters < Site.Members.Count
            && Site.Deployed.All(process => healthy.Exists(other => other.Group == process.Group));
    }

    private void Perform(PlannedFault procedure)
    {
        var incident = new Incident(run, procedure, target: null, new(procedure.Seed));
        Site.Incidents.Add(incident);
        Site.Work.OnFault(incident);
        run.Trace.Add($"{incident}");
        Operate(() => procedure.Fault.Begin(incident));
        incident.End();
        IsSuspended = false;
    }

    private void Begin(PlannedFault planned)
    {
        var random = new SeededRandom(planned.Seed);
        var target = ChooseTarget(planned, random.Fork());
        if (target is not null || planned.Fault.Targets is null) Begin(planned, target, random, occasion: "");
    }

    private Incident? Begin(PlannedFault planned, SwarmProcess? target, SeededRandom random, string occasion)
    {
        // The end of the first would also undo the second.
        if (Active.Exists(other => other.Fault == planned.Fault && other.Target == target)) return null;

        var role = target is not null && target == Site.Leader ? ", the leader" : "";
        var incident = new Incident(run, planned, target, random);
        Site.Incidents.Add(incident);
        Site.Work.OnFault(incident);
        planned.Fault.Begin(incident);
        run.Trace.Add(incident.Detail == "" ? $"{incident}{role}{occasion}" : $"{incident}{role}{occasion}: {incident.Detail}");
        return incident;
    }

    /// <remarks>Each process gets a random rank, so that the choice seldom changes when other faults are left out.</remarks>
    private SwarmProcess? ChooseTarget(PlannedFault planned, SeededRandom random)
    {
        if (planned.Fault.Targets is not { } isTarget) return null;

        var preferred = random.NextBool(planned.LeaderProbability) ? Site.Leader : null;
        var ranked = Site.Processes.OrderBy(process => (process != preferred, random.NextUInt64())).ToList();
        return ranked.Find(process => process.IsDeployed && isTarget(process));
    }
}
