using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the batches of one live query, with the pauses that their <see cref="ObservationPace"/> demands. Thread-safe.</summary>
/// <remarks>A batch may ask for the next one, which then waits for its end.</remarks>
internal sealed class PacedScheduler(ObserverScheduler threads, Func<MonotonicTime> now) : ObserverScheduler
{
    private ObservationPace pace = new(MonotonicTime.Zero);
    private Action? next;
    private int batchCount;
    private MonotonicTime? pacedUntil;

    /// <summary>Added to the time of each batch, because work takes no virtual time.</summary>
    public TimeSpan SimulatedCost { get; init; }

    public override bool IsConcurrent => true;

    public override IScheduler Timer => threads.Timer;

    public override void Run(Action action)
    {
        next = action;
        if (Interlocked.Increment(ref batchCount) == 1) PlanNext();
    }

    /// <summary>Exempts the rest of the running batch, because a pause would only delay that work, and save none of it.</summary>
    public void EndPacedWork() => pacedUntil = now();

    private void PlanNext()
    {
        if (pace.GetPause(now()) is { Ticks: > 0 } pause) Timer.Schedule(pause, () => threads.Run(RunNext));
        else threads.Run(RunNext);
    }

    private void RunNext()
    {
        var start = now();
        pacedUntil = null;
        next!();
        pace = pace.AfterWork(start, end: (pacedUntil ?? now()) + SimulatedCost);
        if (Interlocked.Decrement(ref batchCount) > 0) PlanNext();
    }
}
