using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>A scheduler with a clock that runs faster or slower than that of another scheduler.</summary>
/// <param name="inner">The other scheduler.</param>
/// <param name="rate">
/// Time on this scheduler per time on the other, above 0: with 1.02 this clock is 2 % fast, with 0.1 everything runs in slow
/// motion.
/// </param>
internal sealed class DriftingScheduler(IScheduler inner, double rate) : SchedulerLayer(inner)
{
    private readonly DateTimeOffset start = inner.Now;

    /// <inheritdoc/>
    public override DateTimeOffset Now => start + (Inner.Now - start) * rate;

    /// <inheritdoc/>
    public override IStopwatch StartStopwatch() => new DriftingStopwatch(Inner.StartStopwatch(), rate);

    protected override IDisposable Enqueue(IWork work, TimeSpan? delay) =>
        PassOn(work, delay is { } duration ? ToInnerDuration(duration) : null);

    private TimeSpan ToInnerDuration(TimeSpan duration) => TimeSpan.FromTicks((long)Math.Ceiling(duration.Ticks / rate));

    private sealed class DriftingStopwatch(IStopwatch inner, double rate) : IStopwatch
    {
        public TimeSpan Elapsed => TimeSpan.FromTicks((long)(inner.Elapsed.Ticks * rate));
    }
}
