namespace RxRaft.Testing;

/// <summary>Checks that the work gets done. It sees processes, answers and disks, and asks RxRaft nothing.</summary>
internal sealed class LivenessChecker
{
    private const string UptimeRule = "healthy processes keep running";

    /// <summary>After an exception has ended a process, it must run for this long. That shows a slow crash loop.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromMinutes(1);

    /// <summary>A process that never gets older is in a crash loop.</summary>
    private static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(10);

    /// <summary>Enough for a shutdown that has to be killed, and for the next start.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(50);

    /// <summary>Enough for a request that times out, a failover, and the next request.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the 15 s after which a leader with failing work hands over. Each voter may try that work once.</summary>
    private static readonly TimeSpan SettledTime = TimeSpan.FromSeconds(22), SettlingLimit = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30), IdleLimit = TimeSpan.FromSeconds(90);

    /// <summary>A partition fails back after up to 15 minutes. Its progress may take 3 minutes before that, and 3 afterwards.</summary>
    private static readonly TimeSpan ReturnLimit = TimeSpan.FromMinutes(21);

    private readonly SwarmRun run;
    private readonly List<(Rule Rule, TimeSpan Limit)> goals;

    public LivenessChecker(SwarmRun run)
    {
        this.run = run;
        goals =
        [
            .. Site.Processes.Select(process => (CreateUptimeRule(process), StartLimit)),
            .. Site.Processes.Select(process => (CreateProbationRule(process), AnswerLimit + Probation)),
            .. Site.Callers.Select(caller => (CreateAnswerRule(caller), AnswerLimit)),
            (CreateLeadershipRule(), SettlingLimit),
            .. Site.Swarm.Definition.Goals,
        ];
    }

    private Site Site => run.Site;

    public void RequireStart()
    {
        if (run.WaitUntil(() => Site.Leader is not null && Site.Deployed.All(process => process.IsServing), StartLimit)) return;

        var waiting = Site.Deployed.Find(process => process.LastExit is not null) ?? Site.Deployed.Find(process => !process.IsServing);
        run.Abort(RuleKind.Liveness, "the application starts", waiting is null ? "there is no leader" : DescribeDowntime(waiting));
    }

    /// <param name="start">When the faults were healed.</param>
    /// <returns>Whether each rule has failed, or has held at <paramref name="end"/> or later.</returns>
    public bool Check(TimeSpan start, TimeSpan end)
    {
        var isDecided = true;
        foreach (var (rule, limit) in goals.Where(goal => run.Trace.Find(goal.Rule.Name) is null))
        {
            var calmSince = Site.Swarm.Definition.Goals.Contains((rule, limit)) ? run.PostponeOwnRule(start) : start;
            if (rule.MeasureBreach(run, calmSince) > limit)
                run.Trace.Fail(RuleKind.Liveness, rule.Name, $"it was false for {RunTrace.Format(limit)}. {rule.Describe()}".TrimEnd());
            isDecided &= rule.HeldAt >= end;
        }
        return isDecided;
    }

    public void RequireIdleLog()
    {
        if (Site.Swarm.Definition.StopWork is not { } stopWork) return;

        run.Trace.Add("the application becomes idle");
        Site.Callers.Clear();
        stopWork();
        var first = CountEntries();
        var mayBeAway = Site.Work.Activities.Any(work => work.Name.StartsWith("group:", StringComparison.Ordinal))
            && Site.Incidents.Exists(incident => !incident.Fault.IsBuiltIn);
        for (var end = run.Now + IdleLimit + (mayBeAway ? ReturnLimit : TimeSpan.Zero); run.Now < end;)
        {
            var before = CountEntries();
            if (!run.WaitUntil(() => CountEntries() != before, IdleTime)) return;
        }
        run.Trace.Fail(RuleKind.Liveness, "an idle log stops growing", $"it has got {CountEntries() - first} entries");
    }

    private static Rule CreateUptimeRule(SwarmProcess process) => new(
        UptimeRule,
        () => !process.IsHealthy || (process.IsServing && process.Uptime >= MinUptime),
        () => DescribeDowntime(process));

    private static Rule CreateAnswerRule(Caller caller) =>
        new("requests are answered", () => caller.IsAnswered || !caller.IsActive || !caller.Process.IsHealthy, () => caller.Problem);

    private static string DescribeDowntime(SwarmProcess process) => process.Uptime < MinUptime && process.LastExit is { } exit
        ? exit
        : $"{process} does not finish its start or its shutdown";

    private Rule CreateProbationRule(SwarmProcess process) => new(
        UptimeRule,
        () => !process.IsHealthy || process.FailedAt is null || run.Now - process.FailedAt > Probation,
        () => process.LastExit!);

    private Rule CreateLeadershipRule() => new(
        "the leadership settles",
        () => run.Now - Site.Elections[^1].At >= SettledTime,
        () => $"The last leaders were {string.Join(", ", Site.Elections.TakeLast(6).Select(election => election.Node))}");

    private ulong CountEntries() => Site.Members.Max(member => Site.Cluster.GetDurableState(member.Node).Log.LastIndex.Value);
}
