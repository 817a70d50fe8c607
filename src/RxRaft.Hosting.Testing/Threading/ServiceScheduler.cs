using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>The scheduler that services inject. Unlike that of RxRaft's own code, it follows a wall clock that the test moves.</summary>
/// <param name="inner">That of the process.</param>
/// <param name="getWallClockOffset">Returns by how much the wall clock is ahead of that of the process.</param>
internal sealed class ServiceScheduler(IScheduler inner, Func<TimeSpan> getWallClockOffset) : SchedulerLayer(inner)
{
    /// <summary>Above usual timeouts, such as the 100 s of an <c>HttpClient</c>. A clock jump must not fail a running request.</summary>
    private static readonly TimeSpan MaxShortWait = TimeSpan.FromMinutes(2);

    private readonly List<LongWait> longWaits = [];

    public override DateTimeOffset Now => Inner.Now + getWallClockOffset();

    /// <remarks>Without this, Rx would use a stopwatch, and add the time that was skipped to the next period.</remarks>
    public override IDisposable SchedulePeriodic<TState>(TState state, TimeSpan period, Func<TState, TState> action) =>
        this.Schedule(state, period, (current, scheduleNext) => scheduleNext(action(current), period));

    /// <summary>Waits that are over end at once, in the order in which they were due.</summary>
    public void ShortenLongWaits(TimeSpan duration)
    {
        lock (longWaits)
            foreach (var wait in longWaits.OrderBy(wait => wait.Remaining)) wait.Shorten(duration);
    }

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay)
    {
        if (delay is not { } length || length <= MaxShortWait) return PassOn(work, delay);

        var wait = new LongWait(longWaits, Inner, length, work.Run);
        lock (longWaits) longWaits.Add(wait);
        wait.Shorten(TimeSpan.Zero);
        return wait;
    }

    private sealed class LongWait(List<LongWait> all, IScheduler scheduler, TimeSpan length, Func<IDisposable> action) : IDisposable
    {
        private readonly IStopwatch stopwatch = scheduler.StartStopwatch();
        private readonly SerialDisposable timer = new();

        public TimeSpan Remaining => length - stopwatch.Elapsed;

        public void Shorten(TimeSpan duration)
        {
            length -= duration;
            timer.Disposable = scheduler.Schedule(this, Durations.Max(Remaining, TimeSpan.Zero), (_, wait) => wait.Run());
        }

        public void Dispose()
        {
            timer.Dispose();
            lock (all) all.Remove(this);        // a finalizer may call this
        }

        private IDisposable Run()
        {
            lock (all) all.Remove(this);
            return action();
        }
    }
}
