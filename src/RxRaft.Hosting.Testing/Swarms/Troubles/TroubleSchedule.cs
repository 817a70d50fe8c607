namespace RxRaft.Testing;

/// <summary>Begins and ends the troubles of a run.</summary>
internal sealed class TroubleSchedule(SwarmRun run, List<PlannedTrouble> plan)
{
    private static readonly TimeSpan MinLength = TimeSpan.FromMinutes(1), NoLimit = TimeSpan.FromDays(1);

    private readonly Queue<PlannedTrouble> faults = new(plan.Where(planned => !planned.Trouble.IsProcedure));
    private TimeSpan? start;

    public IReadOnlyList<PlannedTrouble> Plan => plan;

    /// <summary>The time until no machine suffers from a trouble that has ended. Zero or negative if none does.</summary>
    public TimeSpan RemainingAftermath =>
        Site.Incidents.Except(Active).Select(ended => ended.EndedAt + ended.Aftermath - run.Now).DefaultIfEmpty().Max();

    /// <summary>Whether faults that are due must wait for the end of the current procedure.</summary>
    private bool IsSuspended { get; set; }

    private Site Site => run.Site;

    private List<Incident> Active => Site.Incidents.FindAll(incident => incident.IsActive);

    /// <summary>Advances the time until all troubles have begun, and only those that last are left.</summary>
    public void Play()
    {
        start = run.Now;
        foreach (var procedure in plan.Where(planned => planned.Trouble.IsProcedure))
        {
            run.WaitUntil(() => HasCome(procedure.At), NoLimit);
            var incident = new Incident(run, procedure, target: null, new(procedure.Seed));
            Site.Incidents.Add(incident);
            run.Story.Add($"{incident}");
            procedure.Trouble.Begin(incident);
            incident.End();
            IsSuspended = false;
        }
        run.WaitUntil(() => HasCome(MinLength) && faults.Count == 0 && Active.All(incident => incident.Duration is null), NoLimit);
    }

    public void Tick()
    {
        foreach (var incident in Active)
        {
            if (run.Now >= incident.StartedAt + incident.Duration && !incident.IsProlonged()) incident.End();
            else incident.OnTick?.Invoke();
        }
        while (!IsSuspended && faults.TryPeek(out var next) && HasCome(next.At)) Begin(faults.Dequeue());
    }

    /// <summary>Heals a majority of the nodes, and one client of each group. Keeps the troubles that allow this, oldest first.</summary>
    /// <returns>Whether any are left.</returns>
    /// <remarks>As in the liveness mode of TigerBeetle's simulator: healing all would hide work that waits for a sick process.</remarks>
    public bool HealMajority()
    {
        List<Incident> kept = [];
        foreach (var incident in Active)
        {
            if (LeavesEnoughHealthy([.. kept, incident])) kept.Add(incident);
            else incident.End();
        }
        run.Story.Add(kept is [] ? "progress is judged from now on" : $"progress is judged from now on, with {string.Join(", ", kept)}");
        return kept is not [];
    }

    /// <summary>Ends the faults that can keep the cluster from serving, and begins none before the current procedure has ended.</summary>
    public void RepairCluster()
    {
        IsSuspended = true;
        EndAll(incident => incident.Target is { IsNode: true } || incident.Duration is not null);
    }

    public void EndAll(Predicate<Incident> match) => Active.FindAll(match).ForEach(incident => incident.End());

    private bool HasCome(TimeSpan time) => run.Now >= start + time;

    private bool LeavesEnoughHealthy(List<Incident> incidents)
    {
        var sickVoters = Site.Members.Count(node => incidents.Exists(incident => incident.Target == node));
        var healthy = Site.Deployed.FindAll(process => !incidents.Exists(incident => incident.Affects(process)));
        return 2 * sickVoters < Site.Members.Count && Site.Deployed.All(process => healthy.Exists(other => other.Group == process.Group));
    }

    private void Begin(PlannedTrouble planned)
    {
        var random = new SeededRandom(planned.Seed);
        var target = ChooseTarget(planned.Trouble, random.Fork());
        if (target is null && planned.Trouble.Targets is not null) return;

        // The end of the first would also undo the second.
        if (Active.Exists(other => other.Trouble == planned.Trouble && other.Target == target)) return;

        var role = target is not null && target == Site.Leader ? ", the leader" : "";
        var incident = new Incident(run, planned, target, random);
        Site.Incidents.Add(incident);
        planned.Trouble.Begin(incident);
        run.Story.Add(incident.Detail == "" ? $"{incident}{role}" : $"{incident}{role}: {incident.Detail}");
    }

    /// <remarks>Each process gets a random rank, so that the choice seldom changes when other troubles are left out.</remarks>
    private SwarmProcess? ChooseTarget(Trouble trouble, SeededRandom random)
    {
        if (trouble.Targets is not { } isTarget) return null;

        var preferred = random.NextBool(0.25) ? Site.Leader : null;
        var ranked = Site.Processes.OrderBy(process => (process != preferred, random.NextUInt64())).ToList();
        return ranked.Find(process => process.IsDeployed && isTarget(process));
    }
}
