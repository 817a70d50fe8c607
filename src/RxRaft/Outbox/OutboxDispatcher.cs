using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs the <see cref="OutboxSchedule{T}"/> of an outbox, and does what it decides. Thread-safe.</summary>
/// <remarks>Every call becomes an event. One observer thread at a time processes the events, and only it uses the other fields.</remarks>
/// <param name="node">The node.</param>
/// <param name="getOutbox">Returns the outbox of the latest state; null if that has none.</param>
/// <param name="settings">The limits.</param>
/// <param name="reports">Shared by the node's outboxes.</param>
internal sealed class OutboxDispatcher<T>(NodeRuntime node, Func<Outbox<T>?> getOutbox, OutboxSettings settings, OutboxReports reports)
{
    private readonly ConcurrentQueue<Action> events = new();
    private int eventCount;
    private OutboxSchedule<T> schedule = new(settings);
    private Option<OutboxAttempts<T>> lease;
    private (IDisposable Handle, MonotonicTime Time) timer = (Disposable.Empty, MonotonicTime.Never);
    private TaskCompletionSource? idle;
    private bool isHandingOver;
    private bool isClosed;

    public DateTimeOffset WallClock =>
        new(node.View.State.Clock.GetWallClock(node.View.Now) * TimeSpan.TicksPerMillisecond, TimeSpan.Zero);

    public void BeginLease(OutboxAttempts<T> attempts) => Post(() => lease = attempts);

    /// <returns>Completes when no attempt runs.</returns>
    public Task EndLeaseAsync() => PostAndWaitUntilIdle(() => lease = None);

    /// <summary>Starts no attempt any more, in any lease.</summary>
    /// <returns>Completes when no attempt runs.</returns>
    public Task CloseAsync() => PostAndWaitUntilIdle(() => isClosed = true);

    /// <summary>Starts no attempt while the value is true.</summary>
    public void SetHandingOver(bool value) => Post(() => isHandingOver = value);

    /// <summary>Called when the state may have another outbox. Each event reads the latest state, so one that waits is enough.</summary>
    public void Refresh()
    {
        if (events.IsEmpty) Enqueue(() => Step(ended: None));
    }

    private Task PostAndWaitUntilIdle(Action change)
    {
        var posted = new TaskCompletionSource<Task>();
        Post(() =>
        {
            change();
            idle ??= new();
            posted.SetResult(idle.Task);
        });
        return posted.Task.Unwrap();
    }

    private void Post(Action change) => Enqueue(() =>
    {
        change();
        Step(ended: None);
    });

    private void Enqueue(Action action)
    {
        events.Enqueue(action);
        if (Interlocked.Increment(ref eventCount) == 1) node.Threads.Observers.Run(ProcessEvents);
    }

    private void ProcessEvents()
    {
        do
        {
            if (events.TryDequeue(out var action)) action();
        }
        while (Interlocked.Decrement(ref eventCount) > 0);
    }

    private void Step(Option<OutboxAttemptEnd> ended)
    {
        var (outbox, problem) = SelectOutbox();
        var mayStart = problem.IsNone && !isClosed && !isHandingOver;
        schedule = schedule.Step(new(node.View.Now, WallClock, outbox, mayStart, ended));

        reports.SetWorking(this, lease.IsSome && (mayStart || !schedule.IsIdle));
        reports.SetAlarm(this, AlarmKind.OutboxStuck, (problem | schedule.Alarm).Case as string);
        if (lease.Case is OutboxAttempts<T> attempts)
            foreach (var attempt in schedule.Started) attempts.Start(attempt, end => Enqueue(() => Step(end)));
        WakeBy(schedule.Deadline);

        if (!schedule.IsIdle || idle is not { } waiting) return;

        idle = null;
        node.Threads.Observers.Run(waiting.SetResult);
    }

    private (Option<Outbox<T>> Outbox, Option<string> Problem) SelectOutbox()
    {
        try
        {
            return (lease.IsSome && getOutbox() is { } outbox ? Some(outbox) : None, None);
        }
        catch (Exception failure)
        {
            return (schedule.Outbox, $"An outbox cannot be found in the state: {ApplyReports.Describe(failure)}");
        }
    }

    /// <remarks>Under load almost every step postpones the deadline. The timer then stays, and is set again when it has fired.</remarks>
    private void WakeBy(MonotonicTime deadline)
    {
        if (deadline >= timer.Time) return;

        // Real timers drop fractions of a millisecond, and would fire again and again until the time is reached.
        var delay = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling((deadline - node.View.Now).TotalMilliseconds)));
        timer.Handle.Dispose();
        timer = (node.Threads.Timers.Schedule(delay, () => Post(() => timer.Time = MonotonicTime.Never)), deadline);
    }
}
