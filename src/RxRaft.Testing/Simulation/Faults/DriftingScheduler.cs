using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>A scheduler with a clock that runs faster or slower than that of another scheduler.</summary>
/// <param name="inner">The other scheduler.</param>
/// <param name="rate">
/// Time on this scheduler per time on the other, above 0: with 1.02 this clock is 2 % fast, with 0.1 everything runs in slow
/// motion.
/// </param>
internal sealed class DriftingScheduler(IScheduler inner, double rate)
    : IScheduler, IStopwatchProvider, IServiceProvider
{
    private readonly DateTimeOffset start = inner.Now;

    /// <inheritdoc/>
    public DateTimeOffset Now => start + (inner.Now - start) * rate;

    /// <inheritdoc/>
    public IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action) =>
        inner.Schedule(state, (_, scheduledState) => action(this, scheduledState));

    /// <inheritdoc/>
    public IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        inner.Schedule(state, ToInnerDuration(dueTime), (_, scheduledState) => action(this, scheduledState));

    /// <inheritdoc/>
    public IDisposable Schedule<TState>(
        TState state, DateTimeOffset dueTime, Func<IScheduler, TState, IDisposable> action) =>
        Schedule(state, dueTime - Now, action);

    /// <inheritdoc/>
    public IStopwatch StartStopwatch() => new DriftingStopwatch(inner.StartStopwatch(), rate);

    /// <inheritdoc/>
    public object? GetService(Type serviceType) => serviceType == typeof(IStopwatchProvider) ? this : null;

    private TimeSpan ToInnerDuration(TimeSpan duration) => TimeSpan.FromTicks((long)Math.Ceiling(duration.Ticks / rate));

    private sealed class DriftingStopwatch(IStopwatch inner, double rate) : IStopwatch
    {
        public TimeSpan Elapsed => TimeSpan.FromTicks((long)(inner.Elapsed.Ticks * rate));
    }
}
