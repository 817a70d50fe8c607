namespace RxRaft.Protocol;

/// <summary>Measures the time between commands. Its sum is <see cref="ApplyContext.ElapsedTime"/>.</summary>
/// <remarks>
/// §6.3 suggests that the leader adds its time to each command. Here it adds only the time since the previous command reached its own log,
/// by its monotonic clock. A new leader received that command after the old one had appended it. So no time is counted twice, and the
/// clocks of two nodes are never compared.
/// </remarks>
internal static class ReplicatedClock
{
    /// <summary>Adds the time and the wall clock to the first command among a leader's new entries.</summary>
    public static Payload.Command AddTime(NodeState state, Payload.Command command)
    {
        var now = state.ApplicationTime;
        return now == state.LastCommandTime && EndsWithCommand(state.Log)
            ? command
            : command with { TimeSincePrevious = now - state.LastCommandTime, WallClock = state.Clock.GetWallClock(now) };
    }

    /// <summary>Returns the cluster's wall clock at an application time, in milliseconds since the year 1; 0 if there is none.</summary>
    public static long GetWallClock(this ClockState clock, MonotonicTime now)
    {
        var start = clock.ClusterClockStart.IsSome ? clock.ClusterClockStart : clock.WallClockStart;
        return start.IsSome ? ToWallClock((TimeSpan)start, now) : 0;
    }

    /// <summary>Returns what a wall clock with this start shows at an application time, in whole milliseconds since the year 1.</summary>
    public static long ToWallClock(TimeSpan start, MonotonicTime now) =>
        Math.Clamp((start + now.SinceStart).Ticks / TimeSpan.TicksPerMillisecond, 0, Payload.Command.MaxWallClock);

    /// <summary>Returns the <see cref="NodeState.LastCommandTime"/> after the log has got these entries.</summary>
    public static MonotonicTime GetTimeAfter(NodeState state, LogEntries entries)
    {
        for (var i = 0; i < entries.RunCount; i++)
            if (entries.GetRun(i).First.Payload is Payload.Command or Payload.ClockTick) return state.ApplicationTime;
        return state.LastCommandTime;
    }

    /// <summary>Only a command records the wall clock. A tick, a snapshot and the start also set the time, but do not.</summary>
    private static bool EndsWithCommand(RaftLog log) => log.LastIndex > log.Base.Index && log[log.LastIndex].Payload is Payload.Command;
}
