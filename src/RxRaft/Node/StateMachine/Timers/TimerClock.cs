namespace RxRaft;

/// <summary>One of the two clocks of timers, with all that holds its timers back. Times are in ticks. Not thread-safe.</summary>
/// <param name="isWallClock">True for the wall-clock timers, false for those at an elapsed time.</param>
internal sealed class TimerClock(bool isWallClock)
{
    public TimerKind Kind => isWallClock ? TimerKind.WallClock : TimerKind.ElapsedTime;

    public TimerBackoff Backoff { get; } = new();

    public TimerLoop Loop { get; set; }

    /// <summary>When the next timer has waited for the delay of <see cref="Loop"/>.</summary>
    public MonotonicTime DelayEnd { get; set; }

    /// <summary>Returns when a timer that is held back may fire; <see cref="MonotonicTime.Never"/> if none waits after this time.</summary>
    public MonotonicTime GetBackoffEnd(MonotonicTime now) => MonotonicTime.Min(
        Backoff.RetryAt > now ? Backoff.RetryAt : MonotonicTime.Never,
        DelayEnd > now ? DelayEnd : MonotonicTime.Never);

    /// <summary>Returns the timer of this clock, if there is one.</summary>
    public Option<(long Due, ICommand<TState> Command)> Find<TState>(RaftTimer<TState> next) => isWallClock
        ? next.AtWallClock.ToOption().Map(timer => (timer.Time.UtcTicks, timer.Command))
        : next.AtElapsedTime.ToOption().Map(timer => (timer.ElapsedTime.Ticks, timer.Command));

    /// <summary>Returns when the timer of this clock is due; <see cref="long.MaxValue"/> if there is none.</summary>
    public long GetDue<TState>(RaftTimer<TState> next) => Find(next).Map(timer => timer.Due).IfNone(long.MaxValue);

    public long GetTime(ApplyContext context) => isWallClock ? context.WallClock.UtcTicks : context.ElapsedTime.Ticks;

    public ApplyContext WithTime(ApplyContext context, long time) =>
        isWallClock ? context with { WallClock = new(time, TimeSpan.Zero) } : context with { ElapsedTime = new(time) };

    public void Reset()
    {
        Backoff.Reset();
        (Loop, DelayEnd) = (default, MonotonicTime.Zero);
    }
}
