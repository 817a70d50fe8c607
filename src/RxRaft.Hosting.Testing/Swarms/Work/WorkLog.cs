using System.Collections.Immutable;
using RxRaft.Coordination;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Records which work of the application runs in the processes of a site, and which faults hit it.</summary>
internal sealed class WorkLog(Site site) : IWorkObserver
{
    private readonly SeededRandom order = new SeededRandom(site.Swarm.Seed ^ 0x0DE2).Fork();
    private readonly SortedDictionary<string, WorkActivity> activities = new(StringComparer.Ordinal);
    private readonly List<TrackedWork> running = [];
    private readonly RestartProbe restarts = new(site);

    /// <summary>Gets each wait that is about to end, and returns whether it has begun or ended a fault.</summary>
    public Func<TrackedWork, bool> OnWait { get; set; } = _ => false;

    public CrashBackoffs CrashBackoffs { get; } = new(site);

    public IEnumerable<WorkActivity> Activities => activities.Values;

    /// <summary>The jobs and services that the running processes have registered, and that have not run anywhere.</summary>
    public IEnumerable<string> NeverRun => Registered.Except(activities.Keys);

    /// <summary>The registered jobs of which no run has returned.</summary>
    public IEnumerable<string> NeverCompleted => Registered.Where(name =>
        name.StartsWith(JobState.GroupPrefix, StringComparison.Ordinal) && Find(name) is not { Completions: > 0 });

    private IEnumerable<string> Registered => site.Processes.SelectMany(process => process.Application?.Work.Expected ?? []).Distinct();

    private TimeSpan Now => site.Cluster.ProtocolTime;

    public WorkActivity? Find(string name) => activities.GetValueOrDefault(name);

    public void OnStarted(TrackedWork work)
    {
        running.RemoveAll(old => old.Process.HasEnded);
        running.Add(work);
        CrashBackoffs.OnStarted(work);
        activities.TryAdd(work.Id!.Name, new(work.Id));
        activities[work.Id.Name].OnStarted(Now);
    }

    public void OnEnded(TrackedWork work, Exception? failure)
    {
        running.Remove(work);
        if (failure is null) activities[work.Id!.Name].Completions++;
        else if (failure is not OperationCanceledException) activities[work.Id!.Name].Failures++;
    }

    public Task RunRestartableAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop) =>
        restarts.RunAsync(process, service, run, stop);

    public void OnTimerStarted(TrackedWork work, TimeSpan delay)
    {
        restarts.OnTimerStarted(work);
        if (delay > Deadlines.MinDistance) return;      // no fault should wait that long for its target

        foreach (var waiting in FindWaiting(work)) activities[waiting.Id!.Name].ExpectWait(Now + delay);
    }

    public bool Interrupt(TrackedWork work)
    {
        // The host itself waits during its start and its shutdown.
        if (work.Id == TrackedWork.HostedServices && !site.Find(work.Process.Name).IsServing) return false;

        var all = FindWaiting(work);
        foreach (var waiting in all) activities[waiting.Id!.Name].CountWait(Now);
        return all.Exists(waiting => OnWait(waiting));
    }

    public bool ShouldYield() => order.NextBool(0.3);

    public bool RunsElsewhere(TrackedWork work) =>
        running.Exists(other => other.Id == work.Id && other.Process != work.Process && other.Process.IsRunnable);

    /// <summary>Call it before the fault takes effect, because it may end the work.</summary>
    public void OnFault(Incident incident)
    {
        if (incident.Fault == Faults.TargetedAtRaft) return;        // only the faults that it begins hit anything

        var hit = running.Where(work => !work.Process.HasEnded && (incident.Target is null || incident.Target.Name == work.Process.Name));
        foreach (var name in hit.Select(work => work.Id!.Name).Distinct()) activities[name].Faults.Add(incident.Fault.Name);
    }

    public List<WorkSummary> Summarize() => WorkSummary.Sum(
    [
        .. Activities.Select(activity => activity.Summarize()),
        .. NeverRun.Select(name => new WorkActivity(new(name)).Summarize()),
    ]);

    /// <summary>Returns work of the application, with the locks of its process. Hosted services start with their first wait.</summary>
    private List<TrackedWork> FindWaiting(TrackedWork work)
    {
        if (work.Id is null || work.Process.HasEnded) return [];
        if (work.Id == TrackedWork.HostedServices && !running.Contains(work)) OnStarted(work);

        return [work, .. running.Where(held => held.IsHeldByProcess && held.Process == work.Process)];
    }
}

/// <summary>What all runs of the work with one name have done so far.</summary>
internal sealed class WorkActivity(WorkId id)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(3);

    private TimeSpan windowEnd;
    private int runs, waitsInWindow, waitsInWindowBefore;
    private long waits;

    public string Name => id.Name;

    public bool HasLease => id.LeaseLifetime is not null;

    public int Completions { get; set; }

    public int Failures { get; set; }

    public List<string> Faults { get; } = [];

    /// <summary>When it has last done anything, or when its latest timer is due.</summary>
    public TimeSpan BusyUntil { get; private set; }

    /// <summary>How many waits it has had in the last few seconds in which it had any.</summary>
    public int RecentWaits => Math.Max(waitsInWindow, waitsInWindowBefore);

    public void OnStarted(TimeSpan now)
    {
        runs++;
        ExpectWait(now);
    }

    public void ExpectWait(TimeSpan at) => BusyUntil = Durations.Max(BusyUntil, at);

    public void CountWait(TimeSpan now)
    {
        if (now >= windowEnd)
        {
            windowEnd = now + Window;
            waitsInWindowBefore = waitsInWindow;
            waitsInWindow = 0;
        }
        waitsInWindow++;
        waits++;
        ExpectWait(now);
    }

    public WorkSummary Summarize() =>
        new()
        {
            Name = Name,
            Executions = runs,
            Completions = Completions,
            Failures = Failures,
            Awaits = waits,
            Faults = Faults.CountBy(name => name).ToImmutableSortedDictionary(StringComparer.Ordinal),
        };
}
