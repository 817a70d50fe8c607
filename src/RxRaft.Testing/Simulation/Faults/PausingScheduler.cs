using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>A scheduler that can be paused, like the process of a node during a garbage collection.</summary>
/// <param name="inner">The scheduler of the cluster.</param>
/// <remarks>Time continues during a pause. Actions that become due are deferred, and run after it in their order.</remarks>
internal sealed class PausingScheduler(IScheduler inner) : SchedulerLayer(inner)
{
    private readonly Queue<Action> deferredActions = new();
    private IDisposable resumeTimer = Disposable.Empty;
    private TimeSpan suspendedTime;                         // of all suspends so far, with the whole current one
    private (TimeSpan Total, DateTimeOffset Until) clockStop;

    public bool IsPaused { get; private set; }

    /// <summary>Whether the caller is within one of its actions.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Starts a pause. It replaces a current one.</summary>
    public void Pause(TimeSpan duration)
    {
        IsPaused = true;
        resumeTimer.Dispose();
        resumeTimer = Inner.Schedule(duration, Resume);
    }

    /// <summary>Starts a pause that also delays all running timers by its duration, as the suspend of a machine does.</summary>
    /// <param name="duration">The duration.</param>
    /// <param name="stopsClock">Whether stopwatches stand still, too.</param>
    public void Suspend(TimeSpan duration, bool stopsClock)
    {
        Pause(duration);
        suspendedTime += duration;
        if (stopsClock) clockStop = (StoppedTime + duration, Now + duration);
    }

    /// <summary>Ends a pause without running the deferred actions.</summary>
    public void DiscardDeferredActions()
    {
        IsPaused = false;
        resumeTimer.Dispose();
        deferredActions.Clear();
        clockStop = (StoppedTime, Now);
    }

    public override IStopwatch StartStopwatch() => new StoppableStopwatch(this, Inner.StartStopwatch());

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay) => PassOn(new PausableWork(this, work, delay.HasValue), delay);

    protected override IDisposable EnqueueAt(IWork work, DateTimeOffset dueTime) =>
        Inner.Schedule(work, dueTime, (_, due) => RunOrDefer(due));

    /// <summary>The time for which stopwatches have stood still until now.</summary>
    private TimeSpan StoppedTime => clockStop.Total > TimeSpan.Zero && clockStop.Until > Now
        ? clockStop.Total - (clockStop.Until - Now)
        : clockStop.Total;

    private IDisposable RunOrDefer(IWork work) => IsPaused ? Defer(work) : Run(work);

    private IDisposable Run(IWork work)
    {
        IsRunning = true;
        var scheduled = work.Run();
        IsRunning = false;
        return scheduled;
    }

    private SingleAssignmentDisposable Defer(IWork work)
    {
        var deferred = new SingleAssignmentDisposable();
        deferredActions.Enqueue(() =>
        {
            if (!deferred.IsDisposed) deferred.Disposable = Run(work);
        });
        return deferred;
    }

    private void Resume()
    {
        IsPaused = false;
        while (!IsPaused && deferredActions.TryDequeue(out var action)) action();       // an action may start a new pause
    }

    private sealed class PausableWork(PausingScheduler scheduler, IWork work, bool isTimer) : IWork
    {
        private readonly TimeSpan suspendedBefore = scheduler.suspendedTime;

        public IDisposable Run() => isTimer && scheduler.suspendedTime != suspendedBefore
            ? scheduler.Enqueue(work, scheduler.suspendedTime - suspendedBefore)
            : scheduler.RunOrDefer(work);
    }

    private sealed class StoppableStopwatch(PausingScheduler scheduler, IStopwatch inner) : IStopwatch
    {
        private readonly TimeSpan stoppedBefore = scheduler.StoppedTime;

        public TimeSpan Elapsed => inner.Elapsed - (scheduler.StoppedTime - stoppedBefore);
    }
}
