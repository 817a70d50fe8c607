using System.Reactive.Concurrency;

namespace RxRaft.Samples.Playground;

/// <summary>Virtual time, in ticks of 100 ns, that can advance by single actions.</summary>
/// <remarks>As with Rx's <c>TestScheduler</c>, an action runs at least one tick after it was scheduled.</remarks>
internal sealed class SteppingScheduler : VirtualTimeScheduler<long, long>
{
    /// <summary>Raised after each action of <see cref="RunNext"/>.</summary>
    public event Action? ActionCompleted;

    /// <summary>The number of actions that <see cref="RunNext"/> has run at the current tick.</summary>
    public int ActionsAtClock { get; private set; }

    /// <summary>Whether an action of the current tick has not run yet.</summary>
    public bool HasDueAction => GetNext()?.DueTime <= Clock;

    /// <summary>Runs the next action if it is due by a time (inclusive). Otherwise advances to that time, and returns false.</summary>
    public bool RunNext(long limit)
    {
        var next = GetNext();
        var time = Math.Min(next?.DueTime ?? limit, limit);
        if (time > Clock) (Clock, ActionsAtClock) = (time, 0);
        if (next is null || next.DueTime > limit) return false;

        ActionsAtClock++;
        next.Invoke();
        ActionCompleted?.Invoke();
        return true;
    }

    public override IDisposable ScheduleAbsolute<TState>(TState state, long dueTime, Func<IScheduler, TState, IDisposable> action) =>
        base.ScheduleAbsolute(state, Math.Max(dueTime, Clock + 1), action);

    protected override long Add(long absolute, long relative) => absolute + relative;

    protected override DateTimeOffset ToDateTimeOffset(long absolute) => new(absolute, TimeSpan.Zero);

    protected override long ToRelative(TimeSpan timeSpan) => timeSpan.Ticks;
}
