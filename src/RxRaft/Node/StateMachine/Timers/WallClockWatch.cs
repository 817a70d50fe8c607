namespace RxRaft;

/// <summary>Notices when the wall clock is set. In between, a node derives it from its monotonic clock. Not thread-safe.</summary>
/// <param name="getWallClock">Reads the wall clock.</param>
/// <param name="getNow">Reads the node's application clock.</param>
/// <param name="start">The wall clock when the application clock was zero.</param>
internal sealed class WallClockWatch(Func<DateTimeOffset> getWallClock, Func<MonotonicTime> getNow, TimeSpan start)
{
    /// <summary>NTP corrects smaller errors by changing the speed of both clocks.</summary>
    private static readonly TimeSpan MinChange = TimeSpan.FromMilliseconds(50);

    /// <summary>The current <see cref="ClockState.WallClockStart"/>.</summary>
    public TimeSpan Start => start;

    /// <summary>Reads both clocks.</summary>
    /// <returns>The input for a change; null if there is none.</returns>
    public Input? FindChange()
    {
        // The thread may be paused between the readings.
        var before = getNow();
        var wallClock = new TimeSpan(getWallClock().UtcTicks);
        var (earliest, latest) = (wallClock - getNow().SinceStart, wallClock - before.SinceStart);
        if (start >= earliest - MinChange && start <= latest + MinChange) return null;

        start = earliest;
        return new Input.WallClockChanged(start);
    }
}
