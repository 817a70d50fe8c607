namespace RxRaft.Links;

/// <summary>The backoff of a remote client before it repeats a request or a subscription. A new route ends it.</summary>
internal static class RetryPace
{
    public static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(250));

    /// <param name="failures">The number of attempts that have failed, at least 1.</param>
    /// <param name="routeAge">The attempt may have failed because of the change that led to this route. Then the backoff is short.</param>
    /// <param name="timeLeft">The time until the deadline of the request.</param>
    /// <param name="random">The source of the jitter.</param>
    public static TimeSpan GetBackoff(int failures, TimeSpan routeAge, TimeSpan timeLeft, Randomness random)
    {
        var backoff = Durations.Min(Backoff.Draw(failures, random).Delay, Durations.Min(routeAge, timeLeft));
        return Durations.Max(backoff, TimeSpan.FromMilliseconds(1));
    }
}
