namespace RxRaft;

/// <summary>How late a leader's timers are, whatever the cause is. The default is a leader without an overdue timer.</summary>
/// <param name="OverdueSince">Since when the leader has had an overdue timer at every check.</param>
/// <param name="IsAlarming">Whether the next timer is too late. Only the leader's own delay counts, and not an outage before it.</param>
internal readonly record struct TimerLateness(Option<MonotonicTime> OverdueSince, bool IsAlarming)
{
    /// <summary>A problem that lasts for this time is an alarm.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>Returns for how long the older of the next timers has been due; zero if none is.</summary>
    public static TimeSpan GetOverdueTime<TState>(RaftTimer<TState> next, ApplyContext context)
    {
        // A timer may have any time, such as TimeSpan.MinValue for "at once".
        var elapsedTime = next.AtElapsedTime is var (due, _) ? Durations.Max(due, -Limit) : context.ElapsedTime;
        var date = next.AtWallClock?.Time ?? context.WallClock;
        return Durations.Max(TimeSpan.Zero, Durations.Max(context.ElapsedTime - elapsedTime, context.WallClock - date));
    }

    /// <summary>Returns the lateness after a check that has found the next timer overdue by this time.</summary>
    public TimerLateness Observe(TimeSpan overdue, MonotonicTime now)
    {
        if (overdue == TimeSpan.Zero) return default;

        var since = OverdueSince.IfNone(now);
        return new(since, IsAlarming: overdue >= Limit && now - since >= Limit);
    }
}
