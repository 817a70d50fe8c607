using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>The upgrade of one state to the highest level of its program.</summary>
/// <param name="Part">The name of its state machine.</param>
/// <param name="Level">That level.</param>
/// <param name="Run">Upgrades the state and drops the result. Returns whether that has a timer. Any thread, one call at a time.</param>
internal sealed record StateUpgrade(string Part, int Level, Func<bool> Run)
{
    public bool IsActive { get; init; }

    public override string ToString() => TextFormat.Invariant($"UpgradeState of {PartLevel.Describe(Part)} to level {Level}");
}

/// <summary>Tries upgrades on the latest states, in the background and one at a time: see <see cref="Upgrades"/>. Thread-safe.</summary>
/// <param name="background">Runs the application's code, which may never return.</param>
/// <param name="timers">Ends the pauses.</param>
/// <param name="now">The node's clock.</param>
/// <param name="report">Submits an input to the node.</param>
internal sealed class UpgradeDryRuns(IScheduler background, IScheduler timers, Func<MonotonicTime> now, Action<Input> report) : IDisposable
{
    /// <summary>A level may be held for days. Meanwhile, the dry runs take at most 5 % of one core.</summary>
    private const int PauseFactor = 19;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2), MinTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly SerialDisposable timer = new();
    private (LogIndex Index, StateUpgrade[] Upgrades)? waiting;
    private MonotonicTime pauseEnd = MonotonicTime.Zero;
    private TimeSpan lastDuration;
    private bool isRunning, isUrgent;

    /// <summary>Replaces the states that wait for a dry run.</summary>
    /// <param name="skipsPause">Whether the leader may be waiting for the result.</param>
    public void Enqueue(LogIndex index, StateUpgrade[] upgrades, bool skipsPause)
    {
        lock (gate)
        {
            var isScheduled = waiting is not null;
            waiting = (index, upgrades);
            isUrgent |= skipsPause;
            if (skipsPause || !isScheduled) ScheduleNext();
        }
    }

    public void Dispose()
    {
        lock (gate) timer.Dispose();
    }

    private void ScheduleNext()
    {
        if (isRunning || waiting is null || timer.IsDisposed) return;

        timer.Disposable = timers.Schedule(isUrgent ? TimeSpan.Zero : Scheduler.Normalize(pauseEnd - now()), Start);
    }

    private void Start()
    {
        lock (gate)
        {
            if (isRunning || waiting is not var (index, upgrades) || timer.IsDisposed) return;

            (waiting, isRunning, isUrgent) = (null, true, false);
            var start = now();
            var timeout = Durations.Max(MinTimeout, 4 * lastDuration);
            var problem = TextFormat.Invariant($"{string.Join(" or ", upgrades)} has not returned for {timeout.TotalSeconds:0} s");
            var timedOut = new Input.UpgradeTried(index, lastDuration, problem);
            timer.Disposable = timers.Schedule(timeout, () => report(timedOut));
            background.Schedule(() => Run(index, upgrades, start));
        }
    }

    private void Run(LogIndex index, StateUpgrade[] upgrades, MonotonicTime start)
    {
        var problem = upgrades.Choose(FindProblem).HeadOrNone();
        var duration = now() - start;
        timer.Disposable = null;
        report(new Input.UpgradeTried(index, duration, problem));
        lock (gate)
        {
            (isRunning, lastDuration) = (false, duration);
            pauseEnd = now() + Durations.Max(MinPause, PauseFactor * duration);
            ScheduleNext();
        }
    }

    private Option<string> FindProblem(StateUpgrade upgrade)
    {
        try
        {
            // A state machine that begins with a timer is in use without any caller.
            if (upgrade.Run() && !upgrade.IsActive) report(new Input.PartRequested(upgrade.Part));
            return None;
        }
        catch (Exception failure)
        {
            return $"{upgrade} throws, or its result cannot be used: {ApplyReports.Describe(failure)}";
        }
    }
}
