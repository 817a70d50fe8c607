using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>The scheduler that services inject. Unlike that of RxRaft's own code, it follows a wall clock that the test moves.</summary>
/// <param name="process">The process.</param>
/// <param name="getWallClockOffset">Returns by how much the wall clock is ahead of that of the process.</param>
internal sealed class ServiceScheduler(VirtualProcess process, Func<TimeSpan> getWallClockOffset) : SchedulerLayer(process.Scheduler)
{
    /// <summary>Above usual timeouts, such as the 100 s of an <c>HttpClient</c>. A clock jump must not fail a running request.</summary>
    public static readonly TimeSpan MaxShortWait = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan MinSleep = TimeSpan.FromSeconds(3);

    private readonly List<LongWait> longWaits = [];

    public override DateTimeOffset Now => Inner.Now + getWallClockOffset();

    /// <summary>The waits that <see cref="ShortenLongWaits"/> would shorten.</summary>
    public List<(TrackedWork Work, TimeSpan Remaining)> GetLongWaits()
    {
        lock (longWaits) return longWaits.FindAll(IsSleep).ConvertAll(wait => (wait.Work, wait.Remaining));
    }

    /// <remarks>Without this, Rx would use a stopwatch, and add the time that was skipped to the next period.</remarks>
    public override IDisposable SchedulePeriodic<TState>(TState state, TimeSpan period, Func<TState, TState> action) =>
        this.Schedule(state, period, (current, scheduleNext) => scheduleNext(action(current), period));

    /// <summary>Waits that are over end at once, in the order in which they were due.</summary>
    public void ShortenLongWaits(TimeSpan duration)
    {
        lock (longWaits)
            foreach (var wait in longWaits.Where(IsSleep).OrderBy(wait => wait.Remaining)) wait.Shorten(duration);
    }

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay)
    {
        var waiting = process.CurrentWork;
        if (delay is not { } length) return waiting.Scheduler.Schedule(work, static (_, due) => due.Run());
        if (length <= MaxShortWait)
        {
            if (Inner.Now + length > waiting.LastTimerDueAt) waiting.LastTimerDueAt = Inner.Now + length;
            process.Observer?.OnTimerStarted(waiting, length);
            return waiting.Scheduler.Schedule(work, length, static (_, due) => due.Run());
        }

        var wait = new LongWait(longWaits, waiting, length, work.Run);
        lock (longWaits) longWaits.Add(wait);
        wait.Shorten(TimeSpan.Zero);
        return wait;
    }

    /// <summary>A swarm jumps without being asked, so it spares the long waits of work that is awake: they are its timeouts.</summary>
    /// <remarks>All hosted services count as one piece of work. So one that never sleeps only delays the others.</remarks>
    private bool IsSleep(LongWait wait) => process.Observer is null
        || (wait.Age > MinSleep && wait.Work.LastTimerDueAt < Inner.Now)
        || (wait.Age > MaxShortWait && wait.Work == process.HostedServices);

    private sealed class LongWait(List<LongWait> all, TrackedWork work, TimeSpan length, Func<IDisposable> action) : IDisposable
    {
        private readonly IStopwatch stopwatch = work.Scheduler.StartStopwatch();
        private readonly SerialDisposable timer = new();

        public TrackedWork Work => work;

        public TimeSpan Age => stopwatch.Elapsed;

        public TimeSpan Remaining => length - stopwatch.Elapsed;

        public void Shorten(TimeSpan duration)
        {
            length -= duration;
            timer.Disposable = work.Scheduler.Schedule(this, Durations.Max(Remaining, TimeSpan.Zero), (_, wait) => wait.Run());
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
