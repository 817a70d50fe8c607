namespace RxRaft.Testing;

/// <summary>Compares what alarms and health checks say with what the swarm and the fakes know to be true.</summary>
internal sealed class MonitoringChecker
{
    /// <summary>A minute, and time for a failover, after which the new leader starts its minute again.</summary>
    public static readonly TimeSpan ReportLimit = TimeSpan.FromSeconds(75);

    /// <summary>The alarm of work that reports nothing outlasts its cause by a call that times out, a backoff, and 3 minutes.</summary>
    public static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ReportDelay = TimeSpan.FromMinutes(1), MinSilence = TimeSpan.FromSeconds(10);

    private readonly SwarmRun run;
    private readonly Monitoring monitoring;
    private readonly List<Promise> promises;

    public MonitoringChecker(SwarmRun run)
    {
        this.run = run;
        monitoring = new(run.Site);
        promises =
        [
            .. run.Site.Processes.Where(process => process.IsNode).Select(CreateVoterPromise),
            .. run.Site.Callers.Select(CreateReadinessPromise),
            .. run.Site.Swarm.Definition.Promises,
        ];
    }

    /// <param name="start">When the faults were healed.</param>
    /// <returns>Whether each promise has failed, or was kept or reported at <paramref name="end"/> or later.</returns>
    public bool Check(TimeSpan start, TimeSpan end)
    {
        var isDecided = true;
        foreach (var promise in promises.Where(promise => run.Trace.Find(promise.Rule.Name) is null))
        {
            var breach = promise.Rule.MeasureBreach(run, start);
            if (breach >= ReportDelay && monitoring.Poll().Exists(promise.IsReportedBy)) promise.ReportedAt = run.Now;
            if (breach >= ReportLimit && run.Now - promise.ReportedAt >= ReportLimit - ReportDelay) Fail(promise.Rule, breach);
            isDecided &= promise.Rule.HeldAt >= end || promise.ReportedAt >= end;
        }
        return isDecided;
    }

    /// <summary>Requires that all alarms end and all checks become healthy, and stay so. No fault may be left.</summary>
    public void RequireSilence()
    {
        for (var start = run.Now; !run.AreAlarmsOverdue(start) && run.WaitForEndOfAlarms(start, IsSilent);)
        {
            // A restart ends an alarm even if its cause stays. It then takes a minute to come back.
            var hasRecentError = run.Now - run.Site.LastErrorAt < MinSilence;
            if (!run.WaitUntil(() => !IsSilent(), hasRecentError ? ReportLimit : MinSilence)) return;
        }
        run.Trace.Fail(RuleKind.Monitoring, "nothing is reported when nothing is wrong", monitoring.Describe());

        bool IsSilent() => monitoring.Poll() is [] && monitoring.HaveAllAnswered;
    }

    private static Promise CreateReadinessPromise(Caller caller) => new(
        new("a process that the cluster does not serve says so",
            () => !caller.IsFailedByCluster || !caller.IsActive || caller.Process.IsPaused,
            () => $"{caller.Problem}."),
        report => report.Source == caller.Process);

    private Promise CreateVoterPromise(SwarmProcess node) => new(
        new("an unhealthy voter is reported",
            () => !run.Site.Incidents.Exists(incident => incident is { IsActive: true, MustBeReported: true } && incident.Target == node),
            () => $"It is {node}."),
        report => report.Mentions(node.Name) || (report.Source == node && report.IsAlarm));

    private void Fail(Rule rule, TimeSpan breach)
    {
        string[] sentences =
            [$"it was false for {RunTrace.Format(breach)}, and no report says so.", rule.Describe(), monitoring.Describe()];
        run.Trace.Fail(RuleKind.Monitoring, rule.Name, string.Join(' ', sentences.Where(sentence => sentence != "")));
    }
}

/// <summary>A rule that may be broken, as long as a report says so.</summary>
internal sealed record Promise(Rule Rule, Predicate<Report> IsReportedBy)
{
    public TimeSpan ReportedAt { get; set; }
}
