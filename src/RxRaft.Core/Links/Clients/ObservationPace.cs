namespace RxRaft.Links;

/// <summary>Lets an observation under load use at most a fifth of the time for which it has to wait for its connection.</summary>
/// <remarks>Short pauses are added up, because a timer takes at least a millisecond, for which a waiting lock would be idle.</remarks>
internal sealed record ObservationPace(MonotonicTime PauseEnd)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Adds the pause for a value that has taken this time, with its wait.</summary>
    public ObservationPace AfterValue(TimeSpan cost, MonotonicTime now) =>
        new(MonotonicTime.Max(PauseEnd, now) + TimeSpan.FromMilliseconds(Math.Clamp(4 * cost.TotalMilliseconds, 0.25, 500)));

    public TimeSpan GetPause(MonotonicTime now) => PauseEnd - now > ShortestPause ? PauseEnd - now : TimeSpan.Zero;
}
