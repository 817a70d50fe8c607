namespace RxRaft;

/// <summary>The last five measurements of a duration. Their median ignores a single stall, such as a pause of the process.</summary>
internal sealed class RecentDurations
{
    private const int Count = 5;

    private readonly long[] ticks = new long[Count];
    private int next;

    /// <summary>Missing measurements count as zero, so this is zero before the third one.</summary>
    public TimeSpan Median { get; private set; }

    public void Add(TimeSpan duration)
    {
        ticks[next] = duration.Ticks;
        next = (next + 1) % Count;

        Span<long> sorted = stackalloc long[Count];
        ticks.CopyTo(sorted);
        sorted.Sort();
        Median = new(sorted[Count / 2]);
    }
}
