namespace RxRaft.Testing;

/// <summary>Begins faults at waits of the application's work, one fault after another.</summary>
/// <remarks>
/// A mistake lies between two awaits, and a fault at a random time would hardly ever meet a wait of 5 ms. So the wait is chosen by count,
/// as in PCT (Burckhardt et al., <i>A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs</i>, 2010). A pause or an
/// isolation mostly ends at an await of the next owner, which is also chosen by count.
/// </remarks>
internal sealed class TargetedFaults(SwarmRun run)
{
    /// <summary>A wait is chosen among at least this many, which covers a turn of a short loop.</summary>
    private const int MinWaits = 8;

    /// <summary>How much likelier work under a lease is targeted than requests or other services.</summary>
    private const double LeaseWeight = 4;

    /// <summary>Work that has neither waits nor timers for this long is no target. It may be done.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(6), MaxCountdownTime = TimeSpan.FromSeconds(150);
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(0.5), MaxPlayTime = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan JobPollInterval = TimeSpan.FromSeconds(1);

    private readonly Queue<PlannedFault> waiting = new();
    private Countdown? countdown;
    private Incident? current;
    private TimeSpan nextJobPoll;
    private int attempts;       // to aim the next fault

    /// <summary>A process that wakes up gets a moment to do its harm before the next fault.</summary>
    private bool IsReady => current is null || current.EndedAt < run.Now - Gap;

    private WorkLog Work => run.Site.Work;

    /// <summary>Advances the time until the faults are over, or no work is left to target.</summary>
    public void Play(IEnumerable<PlannedFault> plan)
    {
        Start(plan);
        var firstWorkBy = run.Now + (run.Site.Swarm.ReachesDeadlines ? FailoverTime : TimeSpan.FromMinutes(1));
        run.WaitUntil(() => IsReady && (waiting.Count == 0 || (run.Now > firstWorkBy && !Work.Activities.Any(IsLive))), MaxPlayTime);
        Stop();
    }

    public void Start(IEnumerable<PlannedFault> plan)
    {
        foreach (var planned in plan) waiting.Enqueue(planned);
        Work.OnWait = OnWait;
    }

    /// <summary>Drops the faults that have not begun.</summary>
    public void Stop()
    {
        waiting.Clear();
        attempts = 0;
        if (current is not { IsActive: true }) countdown = null;
    }

    public void Tick()
    {
        if (!run.Site.Swarm.ReachesDeadlines && run.Now >= nextJobPoll) ExpectJobs();
        if (countdown?.IsObsolete() == true) countdown = null;
        if (countdown is null && IsReady && waiting.TryPeek(out var next)) Aim(next);
    }

    private bool IsLive(WorkActivity activity) => run.Now < activity.BusyUntil + IdleTime;

    /// <summary>A job has no timer between occurrences. If the simulation does not go to the next one, it would count as done.</summary>
    private void ExpectJobs()
    {
        nextJobPoll = run.Now + JobPollInterval;
        foreach (var (job, distance, _) in run.Deadlines.FindWaitingJobs().Where(job => job.Distance <= Deadlines.MinDistance))
            Work.Find(job)?.ExpectWait(run.Now + distance);
    }

    private bool OnWait(TrackedWork work)
    {
        if (countdown is not { } counting || counting.IsObsolete() || !counting.Counts(work)) return false;
        if (counting.Remaining-- > 0) return false;

        countdown = null;
        counting.Act(work);
        return true;
    }

    private void Aim(PlannedFault planned)
    {
        var random = new SeededRandom(planned.Seed);
        var position = random.NextBetween(0, 1) / Math.Pow(4, attempts);      // slow work may not have got that far
        if (Work.Activities.Where(IsLive).ToList() is not [_, ..] live) return;

        var target = PlannedFault.Draw(random.Fork(), live, activity => activity.HasLease ? LeaseWeight : 1);
        attempts++;
        var end = run.Now + MaxCountdownTime;
        countdown = new(
            Counts: work => work.Id!.Name == target.Name && !run.Schedule.IsSuspended,
            Act: work => Begin(waiting.Dequeue(), work, target, random),
            IsObsolete: () => !IsLive(target) || run.Now > end)
        {
            Remaining = (int)(position * Math.Max(MinWaits, target.RecentWaits)),
        };
    }

    private void Begin(PlannedFault planned, TrackedWork work, WorkActivity activity, SeededRandom random)
    {
        attempts = 0;
        current = run.Schedule.BeginAt(planned, run.Site.Find(work.Process.Name), $", at an await in {work.Id}");
        var isSilenced = planned.Fault == Faults.Pause || planned.Fault == Faults.Isolation;
        if (current is not { } incident || !isSilenced || work.Id!.LeaseLifetime is not { } lifetime) return;

        // The next owner may sleep before it does anything.
        incident.Duration = 1.2 * lifetime + run.Site.Slowness * FailoverTime;
        var end = run.Now + incident.Duration + MaxCountdownTime;
        var earliest = run.Now + lifetime / 2;      // a semaphore has other holders all the time
        incident.IsProlonged = () => run.Now < end && run.Now <= activity.BusyUntil && Work.RunsElsewhere(work);
        countdown = new(
            Counts: other => other.Id == work.Id && other.Process != work.Process && run.Now >= earliest,
            Act: _ => incident.End(),
            IsObsolete: () => !incident.IsActive)
        {
            Remaining = random.NextBool(0.5) ? random.NextInt(MinWaits) : MinWaits + random.NextInt(MinWaits + activity.RecentWaits),
        };
    }

    /// <summary>Lets a number of waits pass, and acts at the next one.</summary>
    private sealed record Countdown(Func<TrackedWork, bool> Counts, Action<TrackedWork> Act, Func<bool> IsObsolete)
    {
        public int Remaining { get; set; }
    }
}
