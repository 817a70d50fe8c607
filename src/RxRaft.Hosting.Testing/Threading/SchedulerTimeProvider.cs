using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>The clock and the timers of an Rx scheduler as a <see cref="TimeProvider"/>, in UTC.</summary>
/// <remarks><c>FakeTimeProvider</c> does not fit: it has its own queue, whose order for equal times depends on its history.</remarks>
internal sealed class SchedulerTimeProvider(IScheduler scheduler) : TimeProvider
{
    private readonly IStopwatch stopwatch = scheduler.StartStopwatch();

    /// <summary>
    /// Keeps the timers of a dead process from the garbage collector. The finalizer of a <see cref="PeriodicTimer"/> ends the wait for its
    /// tick, and would so resume code of that process at a random moment.
    /// </summary>
    private readonly HashSet<SchedulerTimer> timers = [];

    /// <summary>Runs the timeouts of token sources and of <c>WaitAsync</c>, which a jump of the wall clock must not shorten.</summary>
    public IScheduler? Timeouts { get; init; }

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => scheduler.Now.ToUniversalTime();

    /// <remarks>Never 0, which code for the real clock often uses for "not started".</remarks>
    public override long GetTimestamp() => TimeSpan.TicksPerDay + stopwatch.Elapsed.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var context = ExecutionContext.Capture();
        var clock = IsTimeout(state) ? Timeouts ?? scheduler : scheduler;
        var timer = new SchedulerTimer(
            clock, timers, context is null ? () => callback(state) : () => ExecutionContext.Run(context, callback.Invoke, state));
        timer.Change(dueTime, period);
        lock (timers) timers.Add(timer);
        return timer;
    }

    /// <remarks>The task of <c>WaitAsync</c> has no public type. A test notices if a later .NET renames it.</remarks>
    private static bool IsTimeout(object? state) => state is CancellationTokenSource || state?.GetType().Name == "CancellationPromise`1";

    private sealed class SchedulerTimer(IScheduler scheduler, HashSet<SchedulerTimer> timers, Action callback) : ITimer
    {
        private readonly SerialDisposable nextTick = new();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, Timeout.InfiniteTimeSpan);
            ArgumentOutOfRangeException.ThrowIfLessThan(period, Timeout.InfiniteTimeSpan);
            if (nextTick.IsDisposed) return false;

            nextTick.Disposable = dueTime == Timeout.InfiniteTimeSpan ? Disposable.Empty : scheduler.Schedule(dueTime, () =>
            {
                if (period > TimeSpan.Zero) Change(period, period);
                callback();
            });
            return true;
        }

        public void Dispose()
        {
            nextTick.Dispose();
            lock (timers) timers.Remove(this);      // a finalizer may call this
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
