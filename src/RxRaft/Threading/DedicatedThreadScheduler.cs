using System.Diagnostics;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A scheduler that runs all work and timers on one thread of its own, one at a time.</summary>
/// <remarks>
/// The timers of Rx's real schedulers, including EventLoopScheduler, fire on the thread pool, which may be late in a busy process. A leader
/// whose lease ends a second late would still claim it after the lease of another leader has begun.
/// </remarks>
/// <param name="name">The name of the thread.</param>
/// <param name="bootTimer">If given, the thread sleeps on this timer. The scheduler disposes of it.</param>
internal sealed class DedicatedThreadScheduler(string name, BootTimeTimer? bootTimer = null) : LocalScheduler, IDisposable
{
    private readonly object gate = new();
    private readonly SchedulerQueue<TimeSpan> queue = new();
    private readonly Stopwatch stopwatch = Stopwatch.StartNew();
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Thread? thread;
    private TimeSpan asleepUntil = TimeSpan.MinValue;
    private bool disposed;

    /// <inheritdoc/>
    public override IDisposable Schedule<TState>(
        TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        ScheduleAt(state, Elapsed + Scheduler.Normalize(dueTime), action);

    /// <summary>Runs an action when <see cref="Elapsed"/> reaches a time. Unlike a delay, that stays right if the caller pauses.</summary>
    public IDisposable ScheduleAt<TState>(TState state, TimeSpan due, Func<IScheduler, TState, IDisposable> action)
    {
        lock (gate)
        {
            if (disposed) return Disposable.Empty;

            var item = new ScheduledItem<TimeSpan, TState>(this, state, action, due);
            queue.Enqueue(item);
            if (due < asleepUntil) WakeAt(due);             // otherwise the thread wakes in time by itself
            if (thread is null)
            {
                thread = new Thread(Run) { IsBackground = true, Name = name };
                thread.Start();
            }

            return Disposable.Create(() => Cancel(item));
        }
    }

    /// <summary>Runs an action after each pause, until the scheduler is disposed of. Does not make up for missed runs.</summary>
    /// <remarks>A timer of the thread pool would wake three threads for each run, and some of them several times.</remarks>
    /// <returns>This scheduler.</returns>
    public DedicatedThreadScheduler Repeat(TimeSpan pause, Action action)
    {
        this.Schedule(pause, () =>
        {
            action();
            Repeat(pause, action);
        });
        return this;
    }

    /// <summary>Whether delays include the time in which the machine is suspended.</summary>
    public bool CountsSuspendedTime => bootTimer is not null;

    /// <summary>Whether the caller runs on this scheduler's thread.</summary>
    public bool IsCurrentThread => Thread.CurrentThread == thread;

    /// <summary>Completes when the thread has ended after <see cref="Dispose"/>.</summary>
    public Task Completion => completion.Task;

    /// <summary>Ends the thread after its current work item. Drops all queued items.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            if (disposed) return;

            disposed = true;
            if (thread is null) Complete();
            else WakeAt(TimeSpan.Zero);
        }
    }

    /// <summary>The time on this scheduler's clock.</summary>
    public TimeSpan Elapsed => CountsSuspendedTime ? NodeClock.GetTimeSinceBoot() : stopwatch.Elapsed;

    private void WakeAt(TimeSpan due)
    {
        asleepUntil = due;
        if (bootTimer is null) Monitor.Pulse(gate);
        else bootTimer.Set(due);
    }

    private void Cancel(ScheduledItem<TimeSpan> item)
    {
        item.Cancel();
        lock (gate) queue.Remove(item);
    }

    private void Run()
    {
        while (WaitForNextItem() is { } item)
        {
            if (!item.IsCanceled) item.Invoke();
        }

        Complete();
    }

    private void Complete()
    {
        bootTimer?.Dispose();
        completion.TrySetResult();
    }

    /// <summary>Waits until the next item is due, and removes it from the queue. Returns null after <see cref="Dispose"/>.</summary>
    private ScheduledItem<TimeSpan>? WaitForNextItem()
    {
        lock (gate)
        {
            while (!disposed)
            {
                var due = queue.Count == 0 ? TimeSpan.MaxValue : queue.Peek().DueTime;
                var remaining = due - Elapsed;
                if (remaining <= TimeSpan.Zero) return queue.Dequeue();

                SleepUntil(due, remaining);
            }

            return null;
        }
    }

    private void SleepUntil(TimeSpan due, TimeSpan remaining)
    {
        asleepUntil = due;
        if (bootTimer is not null)
        {
            bootTimer.Set(due);
            Monitor.Exit(gate);
            bootTimer.Wait();
            Monitor.Enter(gate);
        }
        else if (due == TimeSpan.MaxValue) Monitor.Wait(gate);
        else Monitor.Wait(gate, TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)));      // or it would wake twice
        asleepUntil = TimeSpan.MinValue;
    }
}
