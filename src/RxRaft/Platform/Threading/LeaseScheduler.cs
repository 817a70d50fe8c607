using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>A scheduler for code that holds a lease of its own, such as a lock, and must notice its end in time. Thread-safe.</summary>
/// <remarks>
/// Its timers run one at a time on a thread of its own, so they are punctual also when the thread pool is busy. Its stopwatches count
/// the time in which the machine is suspended, and on Linux so do its timers. A leader keeps its lease in the same way (§6.4.1).
/// Work that blocks delays all other timers, and an exception that escapes from it ends the process. If a process has more than 32
/// schedulers with the same name, the additional schedulers share the threads of the first 32.
/// </remarks>
[Experimental("RXRAFT002")]
public sealed class LeaseScheduler : LocalScheduler, IDisposable
{
    private readonly SharedLoop thread;

    /// <summary>Creates a scheduler. Its thread starts with the first timer.</summary>
    /// <param name="threadName">The name of the thread in debuggers and stack dumps.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public LeaseScheduler(string threadName)
    {
        ArgumentException.ThrowIfNullOrEmpty(threadName);
        thread = new(threadName, () => new(threadName, BootTimeTimer.TryCreate()));
    }

    /// <inheritdoc/>
    public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action)
    {
        ArgumentNullException.ThrowIfNull(action);
        return thread.Schedule(state, dueTime, (_, current) => action(this, current));
    }

    /// <summary>Starts a monotonic stopwatch that counts the time in which the machine is suspended.</summary>
    public override IStopwatch StartStopwatch() => NodeClock.Start(thread);

    /// <summary>Releases the thread after its current work. Timers that have not fired never do.</summary>
    public void Dispose() => thread.Dispose();
}
