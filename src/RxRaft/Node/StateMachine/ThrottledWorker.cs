using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Runs a check of the states beside the commands, one run at a time. Thread-safe.</summary>
/// <param name="background">Runs the work.</param>
/// <param name="timers">Ends the pauses, and measures the work.</param>
/// <remarks>A newer request replaces the one that waits, so slow checks form no queue.</remarks>
internal sealed class ThrottledWorker(IScheduler background, IScheduler timers) : IDisposable
{
    private readonly Lock gate = new();
    private readonly SerialDisposable timer = new();
    private readonly IStopwatch clock = timers.StartStopwatch();
    private IObservable<Action>? waiting;
    private TimeSpan pauseEnd, lastDuration;
    private bool isRunning, isUrgent;

    /// <summary>The pause after a run is this many times as long as that run, which limits its share of CPU time.</summary>
    public int PauseFactor { get; init; }

    public TimeSpan MinPause { get; init; }

    /// <summary>How long a request waits at least, so that it covers what follows it closely.</summary>
    public TimeSpan MinDelay { get; init; }

    /// <summary>The duration of the latest run that has ended.</summary>
    public TimeSpan LastDuration
    {
        get { lock (gate) return lastDuration; }
    }

    /// <summary>Requests a run. Work that throws is a defect.</summary>
    public void Enqueue(Action work, bool skipsPause) => Enqueue(Observable.Return(work), skipsPause);

    /// <param name="prepared">Is subscribed to when the run is due, and then emits the work, once.</param>
    public void Enqueue(IObservable<Action> prepared, bool skipsPause)
    {
        lock (gate)
        {
            var isScheduled = waiting is not null;
            waiting = prepared;
            isUrgent |= skipsPause;
            if (skipsPause || !isScheduled) ScheduleNext();
        }
    }

    /// <summary>Lets runs that do not skip the pause wait at least this long.</summary>
    public void Pause(TimeSpan duration)
    {
        lock (gate)
        {
            pauseEnd = Durations.Max(pauseEnd, clock.Elapsed + duration);
            if (pauseEnd > clock.Elapsed + MinDelay) ScheduleNext();
        }
    }

    /// <summary>Starts no more runs.</summary>
    public void Dispose()
    {
        lock (gate) timer.Dispose();
    }

    private void ScheduleNext()
    {
        if (isRunning || waiting is null || timer.IsDisposed) return;

        timer.Disposable = timers.Schedule(isUrgent ? TimeSpan.Zero : Durations.Max(MinDelay, pauseEnd - clock.Elapsed), Start);
    }

    private void Start()
    {
        IObservable<Action> prepared;
        lock (gate)
        {
            if (isRunning || waiting is null || timer.IsDisposed) return;

            (prepared, waiting, isRunning, isUrgent) = (waiting, null, true, false);
        }

        prepared.Subscribe(work => background.Schedule(() => Run(work)));
    }

    private void Run(Action work)
    {
        var start = clock.Elapsed;
        if (!timer.IsDisposed) work();
        lock (gate)
        {
            (isRunning, lastDuration) = (false, clock.Elapsed - start);
            var pause = Durations.Max(MinPause, PauseFactor * lastDuration);
            pauseEnd = Durations.Max(pauseEnd, clock.Elapsed + pause);
            ScheduleNext();
        }
    }
}
