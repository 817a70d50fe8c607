namespace RxRaft.Samples.Playground;

/// <summary>A part of a recording: a run of a node with a moment for each of its positions, or a single other event.</summary>
/// <param name="node">The node, or null for an event of the whole cluster.</param>
/// <param name="run">The run, or null for an event.</param>
internal sealed class Segment(NodeId? node, IndexedRun? run = null)
{
    public NodeId? Node => node;

    public IndexedRun? Run => run;

    /// <summary>The time of the event, or the time of the timeline at which the clock of the run shows zero.</summary>
    public TimeSpan Time { get; init; }

    /// <summary>The offset of an event in a cluster journal.</summary>
    public int Offset { get; init; }

    /// <summary>The text of the first moment.</summary>
    public required string Text { get; init; }

    /// <summary>The status of the node from the first moment on.</summary>
    public ProcessStatus Status { get; init; }

    /// <summary>The links that are cut from this event on; null if it does not change them.</summary>
    public IReadOnlyList<(NodeId From, NodeId To)>? CutLinks { get; init; }

    public bool IsFailure { get; init; }

    /// <summary>The index of the moment of each position, ascending. The timeline fills it.</summary>
    public int[] Indexes { get; } = new int[run?.Count ?? 1];

    public TimeSpan EndTime => GetTime(Indexes.Length - 1);

    /// <summary>Returns the number of the last segment in a list that begins at or before a moment; -1 if there is none.</summary>
    public static int FindLast(List<Segment> segments, int index)
    {
        var (low, high) = (-1, segments.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (segments[middle].Indexes[0] <= index) low = middle;
            else high = middle - 1;
        }

        return low;
    }

    public TimeSpan GetTime(int position) => run is null ? Time : Time + run.GetTime(position);

    /// <summary>Returns the last position at or before a moment; -1 if there is none.</summary>
    public int FindPosition(int index) => Array.BinarySearch(Indexes, index) is var found && found >= 0 ? found : ~found - 1;

    public TimelineEvent GetEvent(int position)
    {
        if (run is null || position == 0) return new(Indexes[0], GetTime(0), node) { Text = Text };

        var step = run[position];
        return new(Indexes[position], GetTime(position), node)
        {
            Input = step.Input,
            Reasons = step.Transition.Reasons,
            Text = step.Failure is null ? null : $"The step fails: {step.Failure}",
        };
    }
}
