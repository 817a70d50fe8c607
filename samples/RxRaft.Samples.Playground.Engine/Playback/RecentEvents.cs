namespace RxRaft.Samples.Playground;

/// <summary>The last events before a position that are not routine. While the position moves forward, it reads only new ones.</summary>
/// <param name="timeline">The timeline.</param>
public sealed class RecentEvents(ITimeline timeline)
{
    private const int MaxEvents = 30;

    /// <summary>The number of moments to read after a jump. A recording has to replay them.</summary>
    private readonly int lookBack = timeline is Simulation ? 5_000 : 200;

    private TimelineEvent[] events = [];
    private int lastIndex = -1;

    /// <summary>Returns the events up to a moment (inclusive), the latest first; the same list as before if nothing is new.</summary>
    public IReadOnlyList<TimelineEvent> GetUpTo(int index)
    {
        if (index == lastIndex) return events;
        if (index < lastIndex || index - lastIndex > lookBack) (events, lastIndex) = ([], Math.Max(-1, index - lookBack));

        var added = timeline.GetEvents(lastIndex + 1).Take(index - lastIndex).Where(item => !EventText.IsRoutine(item)).Reverse().ToList();
        lastIndex = index;
        return added.Count == 0 ? events : events = [.. added.Concat(events).Take(MaxEvents)];
    }
}
