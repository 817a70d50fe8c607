using Microsoft.Extensions.Logging;
using RxRaft.Coordination;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Fails a test that would pass only because the application does nothing: its work never runs, or only logs errors.</summary>
internal sealed class WorkChecker
{
    private const string ErrorRule = "no errors are logged while nothing fails";

    /// <summary>Errors go on if one logger has this many, each at least <see cref="MinGap"/> after the one before.</summary>
    private const int MaxErrors = 3;

    private static readonly TimeSpan MinGap = TimeSpan.FromSeconds(10);

    /// <summary>A fault excuses errors for this long after its end: for a lease, a request that times out, and a backoff.</summary>
    private static readonly TimeSpan GraceTime = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the period of a loop that runs every minute.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(70);

    private static readonly TimeSpan MaxJobTime = TimeSpan.FromHours(1);

    private readonly SwarmRun run;
    private readonly Dictionary<(string Category, TimeSpan CalmSince), (int Count, TimeSpan At)> errors = [];
    private TimeSpan quietAt, lastErrorAt;

    public WorkChecker(SwarmRun run)
    {
        this.run = run;
        run.Site.Cluster.Events.Subscribe(happened =>
        {
            if (happened is SimulationEvent.Logged { Level: nameof(LogLevel.Error) or nameof(LogLevel.Critical) } line) OnError(line);
        });
    }

    /// <summary>Waits until all registered work has run, and errors have stopped. No fault may be left.</summary>
    public void RequireWork()
    {
        var work = run.Site.Work;
        run.Deadlines.IsRunEnding = true;
        if (!WaitUntil(() => !work.NeverRun.Any(), QuietTime + work.NeverRun.Count() * Deadlines.MaxTimePerGoal))
            Fail("registered work runs", work.NeverRun, "never ran. For a job or a singleton service, all nodes must call AddWorkers");
        if (!WaitUntil(() => !work.NeverCompleted.Any(), MaxJobTime))
            Fail("each job completes", work.NeverCompleted, "did not complete in an hour. If nothing hangs, make the fakes faster");

        // Setting the clocks for one job may have made another one overdue. If that alarm stays, the monitoring checker fails the test.
        WaitUntil(() => run.Now >= quietAt && !run.Site.Members.Exists(HasJobAlarm), MaxJobTime);
    }

    /// <summary>Waits for the end of the alarms for jobs. That may take until the next occurrence.</summary>
    public void WaitForJobs() => WaitUntil(() => !run.Site.Members.Exists(HasJobAlarm), MaxJobTime);

    private static bool HasJobAlarm(SwarmProcess node) => node.Has(WorkerAlarms.JobOverdue) || node.Has(WorkerAlarms.JobFailing);

    private bool WaitUntil(Func<bool> holds, TimeSpan limit) => run.WaitUntil(() => holds() || run.Trace.Failures is not [], limit);

    private void Fail(string rule, IEnumerable<string> work, string problem) =>
        run.Trace.Fail(RuleKind.Liveness, rule, $"{string.Join(", ", work)} {problem}");

    private void OnError(SimulationEvent.Logged line)
    {
        var text = $"{line.Category}: {line.Message}" + (line.Exception is { } error ? $" ({RunTrace.Format(error)})" : "");
        if (run.Site.Swarm.Definition.AllowedErrors.Exists(part => text.Contains(part, StringComparison.Ordinal))) return;
        if (run.Site.Find(line.Process).HostFailure is not null) return;        // the rules for processes say more about that

        var calmSince = run.Schedule.ChangedAt;
        var isExcused = run.Now < calmSince + GraceTime || run.Site.Incidents.Exists(incident => incident.IsActive);

        // The next error of slow work may take as long as this one has.
        var gap = Durations.Min(run.Now - lastErrorAt, isExcused ? QuietTime : MaxJobTime);
        quietAt = Durations.Max(quietAt, run.Now + gap + QuietTime);
        lastErrorAt = run.Now;
        if (isExcused) return;

        var (count, lastAt) = errors.GetValueOrDefault((line.Category, calmSince));
        if (run.Now < lastAt + MinGap) return;

        errors[(line.Category, calmSince)] = (count + 1, run.Now);
        if (count + 1 >= MaxErrors)
            run.Trace.Fail(RuleKind.Liveness, ErrorRule,
                $"{line.Process} keeps logging {text}. If the test causes that on purpose, call {nameof(Swarm.AllowErrors)}");
    }
}
