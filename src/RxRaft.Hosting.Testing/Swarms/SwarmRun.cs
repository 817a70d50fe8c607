namespace RxRaft.Testing;

/// <summary>One simulation of a swarm of hosts, from its first phase to its last. Only this class advances the time.</summary>
internal sealed class SwarmRun : IFaultRun, IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Above the default lifetime of a lease, whose end is the last effect of most faults.</summary>
    private static readonly TimeSpan MinCheckTime = TimeSpan.FromSeconds(15);

    private readonly SwarmCase test;
    private readonly LivenessChecker liveness;
    private readonly MonitoringChecker monitoring;
    private readonly PromptnessChecker promptness;
    private readonly AlarmChecker alarms;
    private readonly StatusChecker status;
    private readonly WorkChecker work;
    private readonly List<Site> sites;
    private string? mistake;        // an error in the test itself, which is thrown without a trace

    private SwarmRun(SwarmCase test, Swarm swarm, Action<string>? log)
    {
        this.test = test;
        var plan = PlannedFault.Choose(swarm);
        Site = Site.CreateProduction(swarm, plan, log);
        sites = [Site];
        Schedule = new(this, plan.FindAll(planned => !test.Omitted.Contains(planned.Number)));
        Operator = new(this);
        Rollout = new(this);
        liveness = new(this);
        monitoring = new(this);
        promptness = new(this);
        alarms = new(Site);
        status = new(this);
        work = new(this);
        Deadlines = new(this);
    }

    public Site Site { get; }

    public FaultSchedule Schedule { get; }

    public Operator Operator { get; }

    public Rollout Rollout { get; }

    public Deadlines Deadlines { get; }

    public CrashBackoffs CrashBackoffs => Site.Work.CrashBackoffs;

    /// <summary>Whether a second cluster shares the virtual time.</summary>
    public bool HasStaging => sites.Count > 1;

    public RunTrace Trace => Site.Trace;

    public TimeSpan Now => Site.Cluster.ProtocolTime;

    Fleet IFaultRun.Fleet => Site;

    IOperator IFaultRun.Operator => Operator;

    public static RunOutcome Play(SwarmCase test, Swarm swarm, Action<string>? log)
    {
        using var run = new SwarmRun(test, swarm, log);
        try
        {
            run.PlayPhases();
        }
        catch (PropertyViolationException violation)
        {
            run.Trace.Fail(RuleKind.Safety, GetRule(violation), $"{violation.Message}\n{violation.InnerException}".TrimEnd());
        }
        catch (RunEndedException)
        {
            // The trace has the failure.
        }
        catch (Exception failure) when (run.Now > TimeSpan.Zero)        // a mistake in the first registrations needs no trace
        {
            run.Trace.Fail(RuleKind.Safety, "the code of the test does not throw", $"{failure}");
        }
        if (run.mistake is { } mistake && test.Omitted.IsEmpty) throw new InvalidOperationException(mistake);

        var begun = run.Site.Incidents.Select(incident => incident.Plan).DistinctBy(planned => planned.Number).ToList();
        return new(run.Trace, run.Schedule.Plan, begun, run.Now, run.Site.Cluster.EffectCount, run.Site.Work.Summarize());
    }

    /// <summary>Advances the time until a condition holds.</summary>
    /// <returns>False if it does not within the limit.</returns>
    public bool WaitUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = Now + limit; !condition(); Tick())
            if (Now >= end) return false;
        return true;
    }

    public void Wait(TimeSpan duration) => WaitUntil(() => false, duration);

    /// <returns>False if the condition does not hold in the time that alarms have to end.</returns>
    public bool WaitForEndOfAlarms(TimeSpan start, Func<bool> haveEnded)
    {
        var hasHeld = false;
        WaitUntil(() => (hasHeld = haveEnded()) || AreAlarmsOverdue(start), MonitoringChecker.SilenceLimit + CrashBackoffs.MaxSpacing);
        return hasHeld;
    }

    /// <param name="start">When the last cause of an alarm has ended.</param>
    public bool AreAlarmsOverdue(TimeSpan start) => Now >= CrashBackoffs.Postpone(start) + MonitoringChecker.SilenceLimit;

    /// <summary>Returns the time from which the limit of one of the test's own rules counts.</summary>
    public TimeSpan PostponeOwnRule(TimeSpan start) => Site.Swarm.Definition.RulesAllowForCrashes ? start : CrashBackoffs.Postpone(start);

    /// <summary>Records a failure after which the rest of the simulation would mean nothing, and ends the simulation.</summary>
    public void Abort(RuleKind kind, string rule, string detail)
    {
        Trace.Fail(kind, rule, detail);
        throw new RunEndedException();
    }

    public void CheckSafety(List<Rule> rules)
    {
        foreach (var rule in rules)
            if (!rule.Holds(this)) Abort(RuleKind.Safety, rule.Name, rule.Describe());
    }

    /// <summary>Adds another cluster of the same application, with fakes of its own. It starts with the next tick.</summary>
    public Site AddStaging(SeededRandom random)
    {
        var swarm = Swarm.Create(test.Seed, test.Configure);
        Site.Swarm.Use(swarm.Definition);
        var staging = Site.CreateStaging(swarm, random.NextUInt64());
        staging.Processes[0].HasNextRelease = Site.Members[0].HasNextRelease;
        sites.Add(staging);
        return staging;
    }

    public void Dispose()
    {
        foreach (var site in sites) site.Dispose();
    }

    private static string GetRule(PropertyViolationException violation) =>
        violation is { InnerException: not null, Property: not VirtualProcess.ServiceHealth } ? Shrinker.HaltRule : violation.Property;

    /// <summary>Call it late, because a selection may depend on what happens to the processes.</summary>
    /// <returns>The text of the error; null if each source of requests has a process.</returns>
    private string? FindRequestsWithoutProcess()
    {
        var index = Site.Swarm.Definition.Requests
            .FindIndex(source => !Site.Callers.Exists(caller => ReferenceEquals(caller.Source, source) && caller.IsSelected));
        return index < 0 ? null
            : $"Call {index + 1} of {nameof(Swarm.WithRequests)} has sent no request, because its 'at' selects no process: "
                + $"let it select at least one of {string.Join(", ", Site.Deployed)}";
    }

    private void PlayPhases()
    {
        liveness.RequireStart();
        Schedule.Play();

        var hasLastingFaults = Schedule.HealMajority();
        Check(hasLastingFaults ? MonitoringChecker.ReportLimit : MinCheckTime);
        if (Trace.Failures is []) Schedule.Operate(Operator.RequireRoutineOfMajority);
        if (Trace.Failures is [] && Schedule.PlayExtras(FaultPhase.AfterCheck)) Check(MinCheckTime);

        var hadAlarms = new Remedies(this).ApplyAll();
        if (hasLastingFaults || hadAlarms)
        {
            Site.EndAll(_ => true);
            Check(MinCheckTime);
        }
        foreach (var planned in Schedule.Plan.Where(planned => planned.Phase == FaultPhase.Repeated))
            if (Trace.Failures is []) Repeat(planned);
        if (Trace.Failures is not []) return;

        mistake = FindRequestsWithoutProcess();     // before the idle end, which removes the callers
        work.RequireWork();
        if (Trace.Failures is not []) return;

        Deadlines.IsSuspended = true;
        monitoring.RequireSilence();
        liveness.RequireIdleLog();
        if (Trace.Failures is []) Schedule.Operate(Operator.RequireRoutineOfAll);
    }

    /// <summary>Plays one fault of a long simulation. The application must recover from the tenth as it did from the first.</summary>
    private void Repeat(PlannedFault planned)
    {
        if (Schedule.BeginRepeated(planned)) Check(planned.Duration!.Value);
        Schedule.WaitForShortOnes();
        Check(MinCheckTime);
        work.WaitForJobs();
        Deadlines.IsSuspended = true;
        if (Trace.Failures is []) monitoring.RequireSilence();
        Deadlines.IsSuspended = false;
    }

    /// <summary>Watches for at least a duration, and then until each rule has held once more or has failed.</summary>
    private void Check(TimeSpan duration)
    {
        Wait(Schedule.RemainingAftermath);
        var (start, end) = (Now, Now + duration);
        while (true)
        {
            var isLivenessDecided = liveness.Check(start, end);
            var isMonitoringDecided = monitoring.Check(start, end);
            if (Now >= end && isLivenessDecided && isMonitoringDecided) return;

            Tick();
        }
    }

    private void Tick()
    {
        Schedule.Tick();
        Deadlines.Tick();
        foreach (var site in sites) site.Tick();
        Site.Cluster.RunFor(TickInterval);
        CrashBackoffs.Tick();
        CheckSafety(Site.Swarm.Definition.Invariants);
        foreach (var situation in Site.Swarm.Definition.Situations)
            if (!situation.HasHeld) situation.Holds(this);
        promptness.Tick();
        alarms.Tick();
        status.Tick();
        if (Trace.Failures.Exists(failure => failure.Kind == RuleKind.Safety || failure.Rule == test.SoughtRule))
            throw new RunEndedException();
    }

    private sealed class RunEndedException : Exception;
}
