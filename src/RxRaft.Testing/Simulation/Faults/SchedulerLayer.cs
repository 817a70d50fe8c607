using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>A scheduler that changes when or how the actions of another scheduler run.</summary>
/// <remarks>
/// An action passes up to four layers. Through <see cref="IScheduler"/>, each would cost a closure and a generic virtual call, and be
/// compiled again for every type of state. So layers give each other an <see cref="IWork"/>.
/// </remarks>
internal abstract class SchedulerLayer(IScheduler inner) : IVirtualScheduler, ISchedulerPeriodic, IStopwatchProvider, IServiceProvider
{
    private readonly SchedulerLayer? innerLayer = inner as SchedulerLayer;

    /// <summary>An action with its state.</summary>
    protected interface IWork
    {
        /// <returns>Cancels the work that it has scheduled.</returns>
        IDisposable Run();
    }

    public virtual DateTimeOffset Now => inner.Now;

    protected IScheduler Inner => inner;

    public IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action) =>
        Enqueue(new Work<TState>(this, state, action), delay: null);

    public IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        Enqueue(new Work<TState>(this, state, action), dueTime);

    public IDisposable Schedule<TState>(TState state, DateTimeOffset dueTime, Func<IScheduler, TState, IDisposable> action) =>
        EnqueueAt(new Work<TState>(this, state, action), dueTime);

    /// <remarks>
    /// Without this, System.Reactive 7.0.0 keeps the timer in a static event until it is disposed. A killed process disposes nothing, so
    /// its whole simulation would stay in memory (tests/findings/rx-interval-keeps-virtual-scheduler-alive.sh).
    /// </remarks>
    public virtual IDisposable SchedulePeriodic<TState>(TState state, TimeSpan period, Func<TState, TState> action)
    {
        var (clock, nextDue) = (StartStopwatch(), period);
        return this.Schedule(period, repeat =>
        {
            nextDue += period;
            state = action(state);
            repeat(Scheduler.Normalize(nextDue - clock.Elapsed));
        });
    }

    public virtual IStopwatch StartStopwatch() => inner.StartStopwatch();

    public object? GetService(Type serviceType) => serviceType.IsInstanceOfType(this) ? this : null;

    /// <param name="delay">Null for work without a timer.</param>
    protected abstract IDisposable Enqueue(IWork work, TimeSpan? delay);

    protected virtual IDisposable EnqueueAt(IWork work, DateTimeOffset dueTime) => Enqueue(work, dueTime - Now);

    /// <summary>Gives work to the inner scheduler.</summary>
    protected IDisposable PassOn(IWork work, TimeSpan? delay) =>
        innerLayer is not null ? innerLayer.Enqueue(work, delay)
        : delay is { } dueTime ? inner.Schedule(work, dueTime, static (_, due) => due.Run())
        : inner.Schedule(work, static (_, due) => due.Run());

    private sealed class Work<TState>(IScheduler scheduler, TState state, Func<IScheduler, TState, IDisposable> action) : IWork
    {
        public IDisposable Run() => action(scheduler, state);
    }
}
