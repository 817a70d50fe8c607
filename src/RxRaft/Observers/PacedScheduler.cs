using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the batches of one live query, with the pauses that their <see cref="ObservationPace"/> demands. Thread-safe.</summary>
/// <remarks>A batch may ask for the next one, which then waits for its end.</remarks>
internal sealed class PacedScheduler(ObserverScheduler threads, IScheduler timers, Func<MonotonicTime> now) : ObserverScheduler
{
    private ObservationPace pace = new(MonotonicTime.Zero);
    private Action? next;
    private int batchCount;
    private MonotonicTime? pacedUntil;

    public override bool IsConcurrent => true;

    public override void Run(Action action)
    {
        next = action;
        if (Interlocked.Increment(ref batchCount) == 1) PlanNext();
    }

    /// <summary>Exempts the rest of the running batch, because a pause would only delay that work, and save none of it.</summary>
    public void EndPacedWork() => pacedUntil = now();

    private void PlanNext()
    {
        if (pace.GetPause(now()) is { Ticks: > 0 } pause) timers.Schedule(pause, () => threads.Run(RunNext));
        else threads.Run(RunNext);
    }

    private void RunNext()
    {
        var start = now();
        pacedUntil = null;
        next!();
        pace = pace.AfterWork(start, end: pacedUntil ?? now());
        if (Interlocked.Decrement(ref batchCount) > 0) PlanNext();
    }
}
