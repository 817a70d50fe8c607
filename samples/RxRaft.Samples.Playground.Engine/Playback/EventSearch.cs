using System.Diagnostics;

namespace RxRaft.Samples.Playground;

/// <summary>Finds events by their reasons, in small portions between the frames of the page.</summary>
/// <param name="timeline">The timeline.</param>
/// <param name="query">Words that must all occur, in any case, in an event's node, text, reasons or names of reasons.</param>
/// <param name="firstIndex">The first moment to search.</param>
public sealed class EventSearch(ITimeline timeline, string query, int firstIndex = 0)
{
    /// <summary>The number of matches after which a search stops. Another one can begin at <see cref="NextIndex"/>.</summary>
    public const int MaxMatches = 50;

    private readonly string[] words = query.ToUpperInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly List<TimelineEvent> matches = [];

    /// <summary>The matches so far, the earliest first.</summary>
    public IReadOnlyList<TimelineEvent> Matches => matches;

    /// <summary>The first moment that has not been searched.</summary>
    public int NextIndex { get; private set; } = firstIndex;

    /// <summary>Whether it has nothing to do until the timeline grows.</summary>
    public bool IsDone => matches.Count == MaxMatches || NextIndex >= timeline.Count;

    /// <summary>Searches at least one moment, and further ones for some real time.</summary>
    public void Continue(TimeSpan budget)
    {
        if (IsDone) return;

        var start = Stopwatch.GetTimestamp();
        foreach (var candidate in timeline.GetEvents(NextIndex))
        {
            NextIndex++;
            if (IsMatch(candidate)) matches.Add(candidate);
            if (IsDone || Stopwatch.GetElapsedTime(start) >= budget) return;
        }
    }

    private bool IsMatch(TimelineEvent candidate)
    {
        if (EventText.IsRoutine(candidate)) return false;

        var text = candidate.Node + " " + candidate.Text;
        for (var i = 0; i < candidate.Reasons.Count; i++) text += " " + candidate.Reasons[i].GetType().Name + " " + candidate.Reasons[i];
        text = text.ToUpperInvariant();
        return Array.TrueForAll(words, word => text.Contains(word, StringComparison.Ordinal));
    }
}
