namespace RxRaft.Links;

/// <summary>Throttles an observed query to a third of the time, but pauses for at most 500 ms. Under load it skips states.</summary>
/// <remarks>Short pauses are added up, because a timer takes at least a millisecond, for which a waiting lock would be idle.</remarks>
internal sealed record ObservationPace(MonotonicTime PauseEnd)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Adds the pause for one piece of work: twice its time, from 0.25 ms to 500 ms.</summary>
    public ObservationPace AfterWork(MonotonicTime start, MonotonicTime end)
    {
        var cost = end - start;
        var pause = TimeSpan.FromMilliseconds(Math.Clamp(2 * cost.TotalMilliseconds, 0.25, 500));
        return new(MonotonicTime.Max(PauseEnd, start) + cost + pause);
    }

    public TimeSpan GetPause(MonotonicTime now) => PauseEnd - now > ShortestPause ? PauseEnd - now : TimeSpan.Zero;
}
