using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>The clock and the timers of an Rx scheduler as a <see cref="TimeProvider"/>, in UTC.</summary>
/// <remarks>
/// <para>
/// Its clocks show whole milliseconds. <c>Task.Delay</c> drops the fraction of one, so a loop that waits for the rest of a time
/// would otherwise end just before that time, and then spin for ever, because virtual time does not pass meanwhile.
/// </para>
/// <para><c>FakeTimeProvider</c> does not fit: it has its own queue, whose order for equal times depends on its history.</para>
/// </remarks>
internal sealed class SchedulerTimeProvider(IScheduler scheduler) : TimeProvider
{
    private readonly IStopwatch stopwatch = scheduler.StartStopwatch();

    /// <summary>
    /// Keeps the timers of a dead process from the garbage collector. The finalizer of a <see cref="PeriodicTimer"/> ends the wait for its
    /// tick, and would so resume code of that process at a random moment.
    /// </summary>
    private readonly HashSet<SchedulerTimer> timers = [];

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => new(DropFraction(scheduler.Now.UtcTicks), TimeSpan.Zero);

    /// <remarks>Never 0, which code for the real clock often uses for "not started".</remarks>
    public override long GetTimestamp() => TimeSpan.TicksPerDay + DropFraction(stopwatch.Elapsed.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var context = ExecutionContext.Capture();
        var timer = new SchedulerTimer(
            scheduler, timers, context is null ? () => callback(state) : () => ExecutionContext.Run(context, callback.Invoke, state));
        timer.Change(dueTime, period);
        lock (timers) timers.Add(timer);
        return timer;
    }

    private static long DropFraction(long ticks) => ticks - ticks % TimeSpan.TicksPerMillisecond;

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
