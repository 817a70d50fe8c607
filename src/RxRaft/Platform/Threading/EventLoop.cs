using System.Collections.Generic;
using System.Diagnostics;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using Item = System.Reactive.Concurrency.ScheduledItem<(System.TimeSpan Time, long Number)>;

namespace RxRaft;

/// <summary>A scheduler that runs all work and timers on one thread of its own, which starts with the first of them.</summary>
/// <remarks>
/// The timers of Rx's real schedulers, including EventLoopScheduler, fire on the thread pool, and so do the asynchronous sockets of .NET.
/// An application that blocks its pool would lose its connections, and a leader would claim its lease after the end.
/// </remarks>
/// <param name="name">The name of the thread.</param>
/// <param name="sleeper">Where the thread waits; by default for a signal. The loop disposes of it.</param>
internal sealed class EventLoop(string name, ISleeper? sleeper = null) : LocalScheduler, IEventLoop
{
    private static readonly TimeSpan Awake = TimeSpan.MinValue, MaxSleep = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(2);
    private static readonly IStopwatch ProcessClock = NodeClock.Start(ImmediateScheduler.Instance);

    private readonly Lock gate = new();
    private readonly SortedSet<Item> queue = [];        // Rx's SchedulerQueue searches all items to cancel one
    private readonly Stopwatch stopwatch = Stopwatch.StartNew();
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long scheduledCount;
    private Thread? thread;
    private TimeSpan asleepUntil = Awake;
    private volatile bool isDisposed;

    public ISleeper Sleeper { get; } = sleeper ?? new SignalSleeper();

    /// <summary>Gets the exceptions of the work. Without it they end the process.</summary>
    public Action<Exception>? OnFailure { get; init; }

    public MonotonicTime Time => new(ProcessClock.Elapsed);

    /// <summary>The time on the clock of this loop's timers.</summary>
    public TimeSpan Elapsed => CountsSuspendedTime ? NodeClock.GetTimeSinceBoot() : stopwatch.Elapsed;

    /// <summary>Whether delays include the time in which the machine is suspended.</summary>
    public bool CountsSuspendedTime => Sleeper is BootTimeTimer;

    public bool IsCurrentThread => Thread.CurrentThread == thread;

    public Task Completion => completion.Task;

    public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        ScheduleAt(state, Elapsed + Scheduler.Normalize(dueTime), action);

    /// <summary>Runs an action when <see cref="Elapsed"/> reaches a time. Unlike a delay, that stays right if the caller pauses.</summary>
    public IDisposable ScheduleAt<TState>(TState state, TimeSpan due, Func<IScheduler, TState, IDisposable> action)
    {
        lock (gate)
        {
            if (isDisposed) return Disposable.Empty;
            if (thread is null) Start();

            var item = new ScheduledItem<(TimeSpan, long), TState>(this, state, action, (due, scheduledCount++));
            queue.Add(item);
            WakeAt(due);
            return Disposable.Create(() => Cancel(item));
        }
    }

    /// <summary>Starts the thread now. Throws the exception of the operating system if it cannot create one.</summary>
    public void Start()
    {
        lock (gate)
        {
            var created = new Thread(Run) { IsBackground = true, Name = name };
            created.UnsafeStart();          // without the caller's execution context
            thread = created;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (isDisposed) return;

            isDisposed = true;
            if (thread is null) Complete();
            else WakeAt(TimeSpan.Zero);
        }
    }

    private void WakeAt(TimeSpan due)
    {
        if (due >= asleepUntil) return;     // the thread wakes in time by itself

        asleepUntil = due;
        Sleeper.WakeAt(due);
    }

    private void Cancel(Item item)
    {
        item.Cancel();
        lock (gate) queue.Remove(item);
    }

    private void Run()
    {
        while (PrepareSleep() is { } duration)
        {
            Sleeper.Sleep(duration);
            lock (gate) asleepUntil = Awake;
            try
            {
                RunTurn();
            }
            catch (Exception failure) when (OnFailure is not null)
            {
                OnFailure(failure);
            }
        }

        Complete();
    }

    /// <summary>Leaves further work for the next turn, so that sockets and timers cannot starve each other.</summary>
    private void RunTurn()
    {
        var sliceEnd = stopwatch.Elapsed + TimeSlice;
        while (!isDisposed && stopwatch.Elapsed < sliceEnd && Sleeper.TakeReadyWork() is { } work) work();

        var start = Elapsed;
        while (TakeItemDueAt(start) is { } item) item.Invoke();
    }

    private Item? TakeItemDueAt(TimeSpan time)
    {
        lock (gate) return !isDisposed && queue.Min is { } first && first.DueTime.Time <= time && queue.Remove(first) ? first : null;
    }

    /// <returns>The longest time to sleep; null if the thread ends.</returns>
    private TimeSpan? PrepareSleep()
    {
        lock (gate)
        {
            if (isDisposed) return null;

            var now = Elapsed;
            var due = Durations.Min(queue.Min?.DueTime.Time ?? TimeSpan.MaxValue, now + MaxSleep);
            if (due <= now) return TimeSpan.Zero;

            asleepUntil = due;
            Sleeper.Prepare(due);
            return TimeSpan.FromMilliseconds(Math.Ceiling((due - now).TotalMilliseconds));      // or it would wake twice
        }
    }

    private void Complete()
    {
        Sleeper.Dispose();
        completion.TrySetResult();
    }
}

/// <summary>Periodic work on an <see cref="IEventLoop"/>.</summary>
internal static class EventLoopExtensions
{
    /// <summary>Runs an action after each pause, until the loop is disposed of. Does not make up for missed runs.</summary>
    /// <returns>The loop.</returns>
    public static TLoop Repeat<TLoop>(this TLoop loop, TimeSpan pause, Action action) where TLoop : IEventLoop
    {
        loop.Schedule(pause, () =>
        {
            action();
            loop.Repeat(pause, action);
        });
        return loop;
    }
}
