namespace RxRaft;

/// <summary>Exponential backoff.</summary>
/// <param name="Min">The delay after the first failure.</param>
/// <param name="Max">The longest delay, inclusive.</param>
internal sealed record Backoff(TimeSpan Min, TimeSpan Max)
{
    /// <summary>After so many doublings, even one tick exceeds every <see cref="TimeSpan"/>.</summary>
    private const int MaxDoublings = 63;

    /// <summary>Doubles the delay with each failure, up to the maximum.</summary>
    /// <param name="failures">The number of consecutive failures. Less than 1 counts as 1.</param>
    public TimeSpan GetDelay(int failures)
    {
        var doubled = (Int128)Min.Ticks << Math.Clamp(failures - 1, 0, MaxDoublings);
        return doubled < Max.Ticks ? new((long)doubled) : Max;
    }

    /// <summary>Returns the delay that follows another one, for a state that keeps no count of failures.</summary>
    public TimeSpan GetDelayAfter(TimeSpan previous) => Durations.Min(2 * previous, Max);

    /// <summary>Shortens the delay randomly by up to half.</summary>
    /// <param name="failures">The number of consecutive failures.</param>
    /// <param name="random">The source of the jitter.</param>
    public (TimeSpan Delay, Randomness Next) Draw(int failures, Randomness random)
    {
        var longest = GetDelay(failures);
        return random.NextBetween(longest / 2, longest);
    }
}
