namespace RxRaft;

/// <summary>Exponential backoff with jitter.</summary>
/// <param name="Min">The delay after the first failure.</param>
/// <param name="Max">The longest delay, inclusive.</param>
internal sealed record Backoff(TimeSpan Min, TimeSpan Max)
{
    /// <summary>Doubles the delay with each failure, up to the maximum, and shortens it randomly by up to half.</summary>
    /// <param name="failures">The number of consecutive failures, at least 1.</param>
    /// <param name="random">The source of the jitter.</param>
    public (TimeSpan Delay, Randomness Next) Draw(int failures, Randomness random)
    {
        var doubled = Min.TotalMilliseconds * Math.Pow(2, Math.Min(failures - 1, 40));
        var longest = TimeSpan.FromMilliseconds(Math.Min(doubled, Max.TotalMilliseconds));
        return random.NextBetween(longest / 2, longest);
    }
}
