using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Fires the timers of a state machine while its node is the leader. Runs between the state machine's work items.</summary>
/// <remarks>It stores no timer. Each check asks the latest state, so there is nothing to lose in a failover or a restart.</remarks>
/// <param name="dueTimers">Asks the state machine.</param>
/// <param name="view">The node.</param>
/// <param name="clock">Ends the waits. It does not need the thread pool.</param>
/// <param name="report">Submits an input to the node.</param>
/// <param name="setAlarm">Gets each change of an alarm: its message, or null at its end.</param>
internal sealed class TimerRunner<TState>(
    DueTimers<TState> dueTimers, LocalNodeView view, IScheduler clock, Action<Input> report, Action<AlarmKind, string?> setAlarm)
{
    /// <summary>A restart can lose the time since the last tick. So a timer is late by about an eighth of its remaining time.</summary>
    private const int TicksPerRemainingTime = 8;

    private static readonly TimeSpan MinTickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxTickInterval = TimeSpan.FromMinutes(1);

    /// <summary>The node drops entries for timers during a leadership transfer, or when it has no space at all.</summary>
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest wait with a late timer or a wall-clock timer: nothing signals that a clock or the role has changed.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(1);

    private Action<MonotonicTime> wakeAt = _ => { };
    private Action wake = () => { };
    private MonotonicTime nextWake = MonotonicTime.Never;
    private (LogPosition EntryBefore, MonotonicTime RetryAt) submitted;
    private TimerLateness lateness;
    private string? alarm, hangAlarm;

    /// <summary>The search for the next batch, until that is submitted. While it runs, only its thread uses the due timers.</summary>
    private Lookahead? lookahead;

    /// <summary>Runs a search on another thread, and calls the action after its end.</summary>
    public required Action<Lookahead, Action> StartLookahead { get; init; }

    /// <summary>Adds a work item whenever <see cref="Check"/> must run although nothing was applied. Subscribe only once.</summary>
    public IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work) =>
        Observable.Create<StateMachineWorkItem>(items =>
        {
            var wait = new SerialDisposable();
            wake = () => items.OnNext(new StateMachineWorkItem.CheckTimers());
            wakeAt = time => wait.Disposable = clock.Schedule(time - view.Now, wake);
            return new CompositeDisposable(work.Subscribe(items), wait);
        }).Synchronize();

    /// <summary>Causes a check at once, because the application clock may have run ahead of the clock of the waits.</summary>
    public void Wake() => wake();

    /// <summary>Takes a work item that <see cref="AddWakeUps"/> has added.</summary>
    public void OnWakeUp() => nextWake = MonotonicTime.Never;

    /// <summary>Submits the timers that are due, and waits for the next one.</summary>
    /// <param name="applied">The state machine after the entries that it has applied; null if it has stopped applying.</param>
    public void Check(ReplicatedStateBuilder<TState>? applied)
    {
        var node = view.State;
        var isSearching = lookahead is { HasEnded: false };
        WatchLookahead(isSearching);

        // Before the leader has applied an entry of its term, its state may lack a command that cancels a timer (§6.4).
        if (node.Role is Role.Leader && applied?.Term == node.CurrentTerm)
        {
            if (isSearching) return;

            CheckAsLeader(node, applied);
            if (alarm is not null) WakeBy(view.Now + PollInterval);     // if it is cut off, only a wake-up can end the alarm
            return;
        }

        lateness = default;
        SetAlarm(null);
        if (isSearching) return;

        dueTimers.Reset();
        lookahead = null;
    }

    private void WatchLookahead(bool isSearching)
    {
        var hang = isSearching ? hangAlarm ?? lookahead!.DescribeHang(view.Now) : null;
        if (hang != hangAlarm) setAlarm(AlarmKind.TimerHangs, hang);
        hangAlarm = hang;
        if (isSearching) WakeBy(view.Now + PollInterval);
    }

    private void CheckAsLeader(NodeState node, ReplicatedStateBuilder<TState> applied)
    {
        if (TimerEntries.ArePending(node, applied.LastApplied)) return;     // the next check follows when they are applied

        var now = view.Now;
        if (node.Log.LastIndex < applied.LastApplied)                       // the step has not been published yet
        {
            WakeBy(now + ShortPause);
        }
        else if (lookahead?.Term == node.CurrentTerm)
        {
            Submit(node, new(node.CurrentTerm, applied.LastApplied, lookahead.Commands), now);
            lookahead = null;
        }
        else if (node.Clock.LastTimerEntry == submitted.EntryBefore && now < submitted.RetryAt)
        {
            WakeBy(submitted.RetryAt);
        }
        else
        {
            FireOrWait(node, applied, now);
        }
    }

    private void FireOrWait(NodeState node, ReplicatedStateBuilder<TState> applied, MonotonicTime now)
    {
        lookahead = null;
        var next = dueTimers.GetNext(applied.State, now);
        var allowsWallClock = WallClocks.IsConfirmed(node);
        var overdue = dueTimers.IsNextUnknown ? TimeSpan.MaxValue : TimeSpan.Zero;
        if (!next.IsEmpty)
        {
            var applicationTime = now + view.GetClockOffset();
            var sinceCommand = applicationTime - node.LastCommandTime;

            // Entries that are not applied yet add to the elapsed time, so a command that is appended now gets at least this one.
            var elapsedTime = applied.ElapsedTime + sinceCommand;
            var context = new ApplyContext(applied.FeatureLevel, elapsedTime, node.Log.LastIndex.Next)
            {
                LibraryLevel = applied.LibraryLevel,
                Term = node.CurrentTerm,
                WallClock = new(node.Clock.GetWallClock(applicationTime) * TimeSpan.TicksPerMillisecond, TimeSpan.Zero),
            };
            overdue = TimerLateness.GetOverdueTime(next, context);
            lookahead = dueTimers.FindDue(next, applied.State, context, allowsWallClock, now);
            var tickTime = GetTickTime(next, context, now + -sinceCommand, hasTimeOfTerm: applied.ClockTerm == node.CurrentTerm);
            if (lookahead is not null) WakeBy(now + PollInterval);
            else if (tickTime <= now) Submit(node, new(node.CurrentTerm, applied.LastApplied, Commands: []), now);
            else WakeBy(MonotonicTime.Min(tickTime, GetDueTime(next, context, allowsWallClock, now)));
        }

        WakeBy(dueTimers.GetBackoffEnd(now));
        lateness = node.IsServicePaused ? default : lateness.Observe(overdue, now);     // a pause counts as an outage
        SetAlarm(DescribeProblem(waitsForClocks: next.AtWallClock is not null && !allowsWallClock));
        if (overdue > TimeSpan.Zero) WakeBy(now + PollInterval);
        if (lookahead is not null) StartLookahead(lookahead, wake);     // last, because it takes over the due timers
    }

    private void Submit(NodeState node, Input.TimersDue due, MonotonicTime now)
    {
        submitted = (node.Clock.LastTimerEntry, now + RetryBackoff);
        WakeBy(submitted.RetryAt);
        report(due);
    }

    /// <summary>Returns when the leader must record the time. The first tick of a term is immediate: the term may be short.</summary>
    private static MonotonicTime GetTickTime(RaftTimer<TState> next, ApplyContext context, MonotonicTime lastCommand, bool hasTimeOfTerm)
    {
        if (next.AtElapsedTime is not var (due, _) || due <= context.ElapsedTime)
            return MonotonicTime.Never;
        if (!hasTimeOfTerm) return MonotonicTime.Zero;

        var interval = (due - context.ElapsedTime).Ticks / TicksPerRemainingTime;
        return lastCommand + new TimeSpan(Math.Clamp(interval, MinTickInterval.Ticks, MaxTickInterval.Ticks));
    }

    /// <summary>Returns when the next timer must be checked. One that is due is in backoff, or waits for the other clocks.</summary>
    private static MonotonicTime GetDueTime(RaftTimer<TState> next, ApplyContext context, bool allowsWallClock, MonotonicTime now)
    {
        var wait = MaxTickInterval;
        if (next.AtElapsedTime is var (time, _) && time > context.ElapsedTime)
            wait = Min(wait, time - context.ElapsedTime);
        if (next.AtWallClock is var (date, _))
            wait = Min(Min(wait, PollInterval), date > context.WallClock ? RoundUp(date - context.WallClock)
                : allowsWallClock ? PollInterval
                : RetryBackoff);
        return now + wait;

        static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

        // The wall clock has whole milliseconds.
        static TimeSpan RoundUp(TimeSpan duration) =>
            TimeSpan.FromMilliseconds(Math.Ceiling(Min(duration, PollInterval).TotalMilliseconds));
    }

    private string? DescribeProblem(bool waitsForClocks) =>
        dueTimers.LoopingCommand is { } command ? DescribeLoop(command)
        : lateness.IsAlarming ? DescribeLateness(waitsForClocks)
        : null;

    private static string DescribeLoop(string command) =>
        $"A timer is in a loop: its command {command} sets a timer that is due at once, again and again. So all timers on its clock fire "
        + "1 s late. Correct Apply so that it sets a later time, or remove that item with another command";

    private string DescribeLateness(bool waitsForClocks) =>
        dueTimers.Problem is { } problem ? $"A timer blocks the later ones: {problem}. Correct Apply or GetNextTimer"
        : waitsForClocks ? "Wall-clock timers are late, because no majority of the wall clocks agrees. Correct the clocks"
        : "Timers are late: they fall due faster than they are applied, or the leader cannot append. Look for other alarms, and check "
            + "that the command of a timer removes it";

    private void SetAlarm(string? message)
    {
        if (message != alarm) setAlarm(AlarmKind.TimerStuck, message);
        alarm = message;
    }

    /// <summary>An earlier wait is kept: a needless check costs less than changing the wait after each batch of commands.</summary>
    private void WakeBy(MonotonicTime time)
    {
        if (time >= nextWake) return;

        nextWake = time;
        wakeAt(time);
    }
}
