using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>Runs actions on the observer threads, one at a time and in order. They may be slow, and need no own thread.</summary>
/// <param name="threads">Runs the actions.</param>
/// <param name="timers">Only ends their delays.</param>
internal sealed class SerialScheduler(ObserverScheduler threads, IScheduler timers) : LocalScheduler
{
    private readonly ConcurrentQueue<Action> actions = new();
    private int actionCount;

    public override IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action)
    {
        var work = new SingleAssignmentDisposable();
        actions.Enqueue(() =>
        {
            if (!work.IsDisposed) work.Disposable = action(this, state);
        });
        if (Interlocked.Increment(ref actionCount) == 1) threads.Run(RunActions);
        return work;
    }

    public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action)
    {
        // Real timers drop fractions of a millisecond, and would fire again and again until the time is reached.
        var delay = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(dueTime.TotalMilliseconds)));
        return timers.Schedule(state, delay, (_, current) => Schedule(current, action));
    }

    private void RunActions()
    {
        do
        {
            if (actions.TryDequeue(out var action)) action();
        }
        while (Interlocked.Decrement(ref actionCount) > 0);
    }
}
