using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Makes the attempts of an outbox during one lease. Thread-safe.</summary>
/// <remarks>
/// An attempt calls the handler, and then proposes the command that removes the item. It keeps its place until that is applied. So a
/// fail-over repeats few items, and never one whose successor in its group has begun.
/// </remarks>
internal sealed class OutboxRun<T>(NodeRuntime node, Term term, OutboxSettings settings, CancellationToken leaseLost)
{
    /// <summary>The time in which a handler must return after its timeout.</summary>
    private static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(10);

    /// <summary>Each new text of an alarm is logged, and the oldest stuck item changes quickly while a backlog is worked off.</summary>
    private static readonly TimeSpan MinAlarmTextDuration = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Lock alarmGate = new();
    private readonly OutboxQueue<T> queue = new(settings);
    private readonly TaskCompletionSource ended = new();
    private readonly TaskCompletionSource idle = new();
    private (IDisposable Handle, MonotonicTime Time) wakeUp = (Disposable.Empty, MonotonicTime.Never);
    private (string? Text, MonotonicTime Since) alarm;
    private Outbox<T>? outbox;
    private string? selectionProblem;

    /// <summary>Returns the outbox of the latest state.</summary>
    public required Func<Outbox<T>?> GetOutbox { get; init; }

    public required Func<OutboxItem<T>, Term, CancellationToken, Task> Handle { get; init; }

    /// <summary>Proposes the command that removes the item with a key.</summary>
    public required Func<string, Task> ProposeDone { get; init; }

    /// <summary>Gets the key, the number of the attempt, and its failure.</summary>
    public required Action<string, int, Exception> OnFailure { get; init; }

    /// <summary>Gets the text of the alarm when it changes, or null when it ends.</summary>
    public required Action<string?> SetProblem { get; init; }

    /// <summary>Runs the code of the application, and the timers. In real time that is the thread pool.</summary>
    private IScheduler Scheduler => node.Threads.LeaderWork;

    /// <summary>Completes when the lease has ended, and all handlers have returned.</summary>
    public async Task RunAsync()
    {
        using var registration = leaseLost.Register(() =>
        {
            ended.SetResult();
            Advance();
        });
        await idle.Task.ContinueInline();
    }

    /// <summary>Called for the first state and each later one. Most commands do not change the outbox.</summary>
    public void OnStateChanged()
    {
        lock (gate)
            if (!Refresh()) return;
        Advance();
    }

    /// <returns>Whether the outbox has changed.</returns>
    private bool Refresh()
    {
        if (leaseLost.IsCancellationRequested) return false;

        var before = (outbox, selectionProblem);
        try
        {
            (outbox, selectionProblem) = (GetOutbox(), null);
        }
        catch (Exception failure)
        {
            selectionProblem ??= $"An outbox cannot be found in the state: {ApplyReports.Describe(failure)}";
        }

        queue.Update(outbox);
        return (outbox, selectionProblem) != before;
    }

    /// <summary>Starts the attempts for which there is room, and updates the timer and the alarm.</summary>
    private void Advance()
    {
        bool isIdle, hasAlarmChanged;
        lock (gate)
        {
            var (now, isActive) = (node.View.Now, !leaseLost.IsCancellationRequested);
            while (isActive && selectionProblem is null && queue.Take(now) is { } entry) Scheduler.Schedule(() => _ = AttemptAsync(entry));

            isIdle = !isActive && queue.RunningCount == 0;
            var problem = isIdle ? null : selectionProblem ?? queue.Problem;
            hasAlarmChanged = problem != alarm.Text && (problem is null || alarm.Text is null || now >= alarm.Since + MinAlarmTextDuration);
            if (hasAlarmChanged) alarm = (problem, now);

            var nextRetry = isActive && selectionProblem is null ? queue.NextRetryTime : MonotonicTime.Never;
            WakeAt(MonotonicTime.Min(nextRetry, problem == alarm.Text ? MonotonicTime.Never : alarm.Since + MinAlarmTextDuration), now);
        }

        if (hasAlarmChanged) ReportAlarm();
        if (isIdle) idle.TrySetResult();
    }

    /// <remarks>A report may run a step of the node, so it is made outside the main lock. The last one has the latest text.</remarks>
    private void ReportAlarm()
    {
        lock (alarmGate)
        {
            string? text;
            lock (gate) text = alarm.Text;
            SetProblem(text);
        }
    }

    private void WakeAt(MonotonicTime time, MonotonicTime now)
    {
        if (time == wakeUp.Time) return;

        wakeUp.Handle.Dispose();
        wakeUp = (time == MonotonicTime.Never ? Disposable.Empty : Scheduler.Schedule(RoundUp(time - now), OnWakeUp), time);

        // Real timers drop fractions of a millisecond, and would fire again and again until the time is reached.
        static TimeSpan RoundUp(TimeSpan delay) => TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(delay.TotalMilliseconds)));
    }

    private void OnWakeUp()
    {
        lock (gate) wakeUp.Time = MonotonicTime.Zero;       // no later wait has this time, so the timer is set again
        Advance();
    }

    private async Task AttemptAsync(OutboxQueue<T>.Entry entry)
    {
        Exception? failure = null;
        try
        {
            // The attempt has waited for a thread, and the timer that ends the lease may be late.
            if (node.Observers.Leases.IsHeld(term) && !leaseLost.IsCancellationRequested)
            {
                if (!entry.IsHandled) await HandleAsync(entry).ContinueInline();
                entry.IsHandled = true;
                await RemoveAsync(entry.Item.Key).ContinueInline();
            }
        }
        catch (Exception exception)
        {
            failure = exception;
        }

        End(entry, failure);
        Advance();
    }

    private async Task HandleAsync(OutboxQueue<T>.Entry entry)
    {
        var cancellation = new CancellationTokenSource();       // never disposed, because the timer may be running at that moment
        using var registration = leaseLost.Register(() => Cancel(cancellation));
        using var timeout = Scheduler.Schedule(settings.Timeout, () => Cancel(cancellation));
        using var watch = Scheduler.Schedule(settings.Timeout + CancellationGrace, () => OnHung(entry));
        try
        {
            await Handle(entry.Item, term, cancellation.Token).ContinueInline();
        }
        catch (OperationCanceledException cancelled) when (cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"The handler did not finish within {settings.Timeout}", cancelled);
        }
    }

    /// <summary>The proposal continues after the lease: if it reaches the next leader in time, that one need not repeat the work.</summary>
    private async Task RemoveAsync(string key)
    {
        var proposal = ProposeDone(key);
        _ = proposal.ContinueWith(
            static failed => failed.Exception, CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await (await Task.WhenAny(proposal, ended.Task).ContinueInline()).ContinueInline();
    }

    private void End(OutboxQueue<T>.Entry entry, Exception? failure)
    {
        int attempt;
        lock (gate)
        {
            Refresh();
            if (leaseLost.IsCancellationRequested || !queue.IsWaiting(entry))
            {
                queue.Complete(entry);
                return;
            }

            failure ??= new InvalidOperationException("The outbox still has the item: Apply must call Remove for the 'done' command");
            var part = entry.IsHandled ? "its work is done, but its removal fails with" : "its handler throws";
            queue.Fail(entry, $"{part} {ApplyReports.Describe(failure)}", node.View.Now);
            attempt = entry.Failures;
        }

        OnFailure(entry.Item.Key, attempt, failure);
    }

    private void OnHung(OutboxQueue<T>.Entry entry)
    {
        lock (gate)
            if (entry.IsRunning) queue.MarkAsStuck(entry, "hangs: its handler ignores the cancellation. Restart the node");
        Advance();
    }

    private static void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException)
        {
            // A callback of one handler must not keep the others from being cancelled.
        }
    }
}
