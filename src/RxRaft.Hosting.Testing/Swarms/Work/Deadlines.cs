using RxRaft.Coordination;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Advances a simulation to the next job, timer or end of a wait, so that a short simulation covers many days.</summary>
/// <remarks>
/// The requests pause until the application is idle, and then the cluster skips its idle time. An application that is never idle cannot be
/// simulated for days. Its wall clocks are set ahead instead, which is a fault, and reaches only the deadlines on the wall clock.
/// </remarks>
internal sealed class Deadlines(SwarmRun run)
{
    /// <summary>A simulation reaches nearer timers and waits by itself.</summary>
    public static readonly TimeSpan MinDistance = TimeSpan.FromMinutes(2);

    /// <summary>Work gets this long before the simulation goes to the next deadline.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Shorter than outside a swarm, because the limits of a simulation do not count the skipped time.</summary>
    private static readonly TimeSpan MinQuietTime = TimeSpan.FromSeconds(2);

    /// <summary>The requests pause for at most this long. After a timeout, they do not pause again for a minute.</summary>
    private static readonly TimeSpan QuiesceTimeout = TimeSpan.FromSeconds(4), QuiesceBackoff = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinJobDistance = TimeSpan.FromSeconds(15), PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A simulation reaches the next 29 February. Anything later stands for "never".</summary>
    private static readonly TimeSpan MaxDistance = TimeSpan.FromDays(4 * 366), MaxTotal = TimeSpan.FromDays(90 * 365);

    /// <summary>Limits the cost of the application's own periodic timers, which all fire during a skip.</summary>
    private const int MaxTimersPerSkip = 2_000;

    private readonly Dictionary<string, TimeSpan> servedAt = [];
    private List<string> failing = [];
    private TimeSpan nextPoll, nextQuiesce, quiesceEnd;

    public static TimeSpan MaxTimePerGoal => Interval + QuiesceTimeout + PollInterval;

    public bool IsSuspended { get; set; }

    /// <summary>Whether the simulation is about to end. It then always advances to jobs that fail or have never completed.</summary>
    public bool IsRunEnding { get; set; }

    private Site Site => run.Site;

    private SimulatedCluster Cluster => Site.Cluster;

    public void Tick()
    {
        if (run.Now < nextPoll && !Site.IsQuiescing) return;

        nextPoll = run.Now + PollInterval;
        var goal = IsSuspended ? null : ChooseGoal();
        Site.IsQuiescing = goal is not null && !TryReach(goal);
    }

    /// <summary>Returns the jobs that wait for their next occurrence, as far as the leader knows.</summary>
    public IEnumerable<Goal> FindWaitingJobs() => FindJobs()
        .Where(job => IsWaiting(job.Value)).Select(job => new Goal(job.Key, job.Value.DueAt - Cluster.WallClock, IsOnWallClock: true));

    private RaftNode? FindLeader() => Site.Leader is { IsPaused: false } leader ? leader.RunningNode : null;

    private List<KeyValuePair<string, JobState>> FindJobs() =>
        [.. FindLeader()?.Machines.Find<WorkerTable>()?.LatestState.State.Jobs.AsEnumerable() ?? []];

    /// <remarks>The backoff after crashes is the time in which the processes restart, so the simulation must not leave it out.</remarks>
    private bool IsWaiting(JobState job) => !job.IsRunning && !job.IsDue && !(job.Failures?.HeldUntil > Cluster.WallClock);

    private Goal? ChooseGoal()
    {
        if (FindLeader() is not { } leader) return null;

        var jobs = FindJobs();
        var isJobRunning = jobs.Exists(job => !IsWaiting(job.Value));
        failing = [.. jobs.Where(job => job.Value.IsFailing).Select(job => job.Key)];
        var waits = Cluster.Skips.ApplicationTimers.Select(remaining => new Goal("a timer of a service", remaining, IsOnWallClock: false));
        var goals = FindWaitingJobs().Where(job => job.Distance > MinJobDistance)
            .Concat(FindTimers(leader).Concat(waits).Where(goal => goal.Distance > MinDistance))
            .Where(goal => goal.Distance <= MaxDistance && (IsAllowed(goal, isJobRunning) || IsNeeded(goal)));

        // They take turns, or a job for each minute would hide the nightly one.
        return goals.MinBy(goal => (servedAt.GetValueOrDefault(goal.Name), goal.Distance));
    }

    private static IEnumerable<Goal> FindTimers(RaftNode leader) =>
        from timer in StateMachineTimers.Find(leader)
        where timer.StateMachine is not WorkerStateMachine
        let name = timer.StateMachine.ProtocolName == StateMachineLevel.Main ? "" : $" of '{timer.StateMachine.Name}'"
        let clock = timer.IsOnWallClock ? "the wall clock" : "the elapsed time"
        select new Goal($"a timer{name} on {clock}", timer.Distance, timer.IsOnWallClock);

    /// <remarks>Setting the clocks for anything else would make a running job overdue. Only a skip reaches the other goals.</remarks>
    private bool IsAllowed(Goal goal, bool isJobRunning) =>
        Site.Swarm.ReachesDeadlines && Cluster.WallClock - VirtualTime.FirstDay < MaxTotal
        && (goal.IsOnWallClock ? !isJobRunning : run.Now >= nextQuiesce);

    private bool IsNeeded(Goal goal) => IsRunEnding && (Site.Work.NeverCompleted.Contains(goal.Name) || failing.Contains(goal.Name));

    /// <returns>False if the application should first get more time to become idle.</returns>
    private bool TryReach(Goal goal)
    {
        if (!Site.IsQuiescing) quiesceEnd = run.Now + QuiesceTimeout;

        var date = Cluster.WallClock + goal.Distance - IdleDetector.Margin;
        if (run.Now >= nextQuiesce && !run.HasStaging)
        {
            var isQuiet = Cluster.Skips.QuietTime >= MinQuietTime;
            if (!isQuiet && run.Now < quiesceEnd) return false;

            if (!isQuiet) nextQuiesce = run.Now + QuiesceBackoff;
            else if (Cluster.Idle.TrySkip(IdleDetector.Margin)) Skip(goal, date);
            else if (run.Now < quiesceEnd && Site.ActiveIncidents is []) return false;     // a message may be on its way
        }

        if (goal.IsOnWallClock && date - Cluster.WallClock > Interval) SetWallClocks(goal, date);
        servedAt[goal.Name] = run.Now;
        nextPoll = run.Now + Interval;
        return true;
    }

    /// <summary>Advances the time up to a date, or until the cluster has work.</summary>
    private void Skip(Goal goal, DateTimeOffset date)
    {
        var (start, count) = (Cluster.WallClock, 0);
        for (; count < MaxTimersPerSkip && Cluster.Skips.IsSkipping && Cluster.WallClock < date; count++)
        {
            Cluster.RunToNextAction(limit: date - Cluster.WallClock);
            run.CheckSafety(Site.Swarm.Definition.Invariants);
        }

        Cluster.Idle.EndSkip();
        if (count == MaxTimersPerSkip && goal.IsOnWallClock) nextQuiesce = run.Now + QuiesceBackoff;
        Site.Trace.AddDetail(TextFormat.Invariant($"{(Cluster.WallClock - start).TotalHours:0.#} idle hours pass before {goal.Name}"));
    }

    private void SetWallClocks(Goal goal, DateTimeOffset date)
    {
        Site.Trace.AddDetail($"all wall clocks are set ahead for {goal.Name}");
        Cluster.Hosts!.Settle();
        Cluster.WallClockOffset += date - Cluster.WallClock;

        // A node that noticed the change before the others would raise WallClockDisagrees for a second.
        foreach (var process in Site.Members) process.Application?.Post(_ => process.RunningNode?.Runtime.CheckWallClock());
    }

    public sealed record Goal(string Name, TimeSpan Distance, bool IsOnWallClock);
}
