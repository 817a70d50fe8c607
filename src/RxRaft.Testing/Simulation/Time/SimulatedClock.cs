using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>The protocol clock or the application clock of a simulated machine: see <see cref="NodeState.ApplicationTime"/>.</summary>
/// <remarks>
/// Both drift alike. During a skip, the protocol clock stands still, and the application clock does not drift. Drift would give
/// a node a wrong date, because nodes do not compare their clocks during a skip.
/// </remarks>
internal sealed class SimulatedClock : SchedulerLayer
{
    /// <summary>An application timer is not scheduled again for each skip until it is this near.</summary>
    /// <remarks>A virtual-time scheduler keeps a cancelled action until it is due, so many distant timers would fill the memory.</remarks>
    private static readonly TimeSpan NearDistance = TimeSpan.FromHours(1);

    private readonly TimeSkips skips;
    private readonly double rate;
    private readonly bool isProtocolClock;
    private readonly DateTimeOffset start;
    private readonly TimeSpan skippedBeforeStart;
    private readonly IStopwatch stopwatch;

    private SimulatedClock(IScheduler inner, TimeSkips skips, double rate, bool isProtocolClock) : base(inner)
    {
        (this.skips, this.rate, this.isProtocolClock) = (skips, rate, isProtocolClock);
        (start, skippedBeforeStart) = (inner.Now, skips.SkippedTime);
        stopwatch = StartStopwatch();
    }

    public override DateTimeOffset Now => start + ToOwnTime(Inner.Now - start, skippedBeforeStart);

    /// <param name="inner">Has the true time.</param>
    /// <param name="skips">Those of the cluster.</param>
    /// <param name="rate">Time on this clock per true time, above 0: with 1.02 it is 2 % fast.</param>
    public static SimulatedClock ForProtocol(IScheduler inner, TimeSkips skips, double rate) =>
        new(inner, skips, rate, isProtocolClock: true);

    /// <inheritdoc cref="ForProtocol"/>
    public static SimulatedClock ForApplication(IScheduler inner, TimeSkips skips, double rate) =>
        new(inner, skips, rate, isProtocolClock: false);

    public override IStopwatch StartStopwatch() => new Stopwatch(this, Inner.StartStopwatch(), skips.SkippedTime);

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay)
    {
        if (isProtocolClock) skips.OnProtocolWork();
        if (delay is not { } length) return PassOn(isProtocolClock ? new ProtocolWork(this, work) : work, delay: null);

        var timer = new Timer(this, work, length);
        skips.Add(timer);
        return timer;
    }

    /// <param name="trueTime">The true time since some moment.</param>
    /// <param name="skippedBefore">The skipped time at that moment.</param>
    private TimeSpan ToOwnTime(TimeSpan trueTime, TimeSpan skippedBefore)
    {
        var skipped = skips.SkippedTime - skippedBefore;
        var simulated = TimeSpan.FromTicks((long)((trueTime - skipped).Ticks * rate));
        return isProtocolClock ? simulated : simulated + skipped;
    }

    private IDisposable Run(IWork work)
    {
        skips.IsInProtocolAction = isProtocolClock;
        try
        {
            return work.Run();
        }
        finally
        {
            skips.IsInProtocolAction = false;
        }
    }

    private sealed class ProtocolWork(SimulatedClock clock, IWork work) : IWork
    {
        public IDisposable Run() => clock.Run(work);
    }

    private sealed class Stopwatch(SimulatedClock clock, IStopwatch inner, TimeSpan skippedBefore) : IStopwatch
    {
        public TimeSpan Elapsed => clock.ToOwnTime(inner.Elapsed, skippedBefore);
    }

    private sealed class Timer : IWork, ISkippableTimer, IDisposable
    {
        private readonly SimulatedClock clock;
        private readonly TimeSpan start, length;
        private readonly SerialDisposable scheduled = new();
        private volatile IWork? work;       // a finalizer may dispose of the timer
        private bool isDistant;

        public Timer(SimulatedClock clock, IWork work, TimeSpan length)
        {
            (this.clock, this.work, this.length, start) = (clock, work, length, clock.stopwatch.Elapsed);
            Schedule(length);
        }

        public bool IsPending => work is not null;

        public bool IsOnProtocolClock => clock.isProtocolClock;

        public TimeSpan Remaining => length - (clock.stopwatch.Elapsed - start);

        public void Reschedule()
        {
            if (!isDistant) Schedule(Remaining);
        }

        public IDisposable Run()
        {
            if (isDistant && IsPending)
            {
                Schedule(Remaining);
                return Disposable.Empty;
            }

            var due = work;
            work = null;
            return due is null ? Disposable.Empty : clock.Run(due);
        }

        public void Dispose()
        {
            work = null;
            scheduled.Dispose();
        }

        private void Schedule(TimeSpan remaining)
        {
            isDistant = !clock.isProtocolClock && remaining > NearDistance;
            scheduled.Disposable =
                isDistant ? clock.PassOn(this, (remaining - NearDistance / 2) / Math.Max(1, clock.rate))
                : !clock.skips.IsSkipping ? clock.PassOn(this, TimeSpan.FromTicks((long)Math.Ceiling(remaining.Ticks / clock.rate)))
                : clock.isProtocolClock ? null
                : clock.PassOn(this, remaining);
        }
    }
}
