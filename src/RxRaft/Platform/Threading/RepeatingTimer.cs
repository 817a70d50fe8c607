using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft;

/// <summary>Runs a function again and again, after the pauses that it returns. Does not make up for missed runs.</summary>
/// <remarks>Rx's recursive <c>Schedule</c> allows several pending runs. Tracking them costs more than the checks of an idle node.</remarks>
internal sealed class RepeatingTimer : IDisposable
{
    private readonly Func<TimeSpan?> run;
    private readonly IScheduler scheduler;
    private readonly MultipleAssignmentDisposable nextRun = new();

    /// <param name="scheduler">Runs the function.</param>
    /// <param name="firstPause">The time until the first run.</param>
    /// <param name="run">Returns the time until its next run; null if this was the last one.</param>
    public RepeatingTimer(IScheduler scheduler, TimeSpan firstPause, Func<TimeSpan?> run)
    {
        (this.scheduler, this.run) = (scheduler, run);
        ScheduleRun(firstPause);
    }

    public void Dispose() => nextRun.Dispose();

    private void ScheduleRun(TimeSpan pause) => nextRun.Disposable = scheduler.Schedule(this, pause, static (_, timer) => timer.Run());

    /// <remarks>On another thread, a run may end before its own handle is stored. Then the disposal does not cancel the next one.</remarks>
    private IDisposable Run()
    {
        if (!nextRun.IsDisposed && run() is { } pause) ScheduleRun(pause);
        return Disposable.Empty;
    }
}
