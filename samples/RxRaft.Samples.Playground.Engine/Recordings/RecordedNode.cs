namespace RxRaft.Samples.Playground;

/// <summary>The runs and events of one node in a recording.</summary>
internal sealed class RecordedNode
{
    private readonly List<Segment> segments = [];

    /// <summary>The segments that are runs, in their order.</summary>
    public List<Segment> Runs { get; } = [];

    public void Add(Segment segment)
    {
        segments.Add(segment);
        if (segment.Run is not null) Runs.Add(segment);
    }

    /// <summary>Returns the run with the node's last step at or before a moment; null before the node's journal begins.</summary>
    public Segment? FindRun(int index) => Segment.FindLast(Runs, index) is var number and >= 0 ? Runs[number] : null;

    public NodeMoment? GetMoment(int index)
    {
        if (FindRun(index) is not { } segment) return null;

        var position = segment.FindPosition(index);
        var (step, status) = (segment.Run![position], segments[Segment.FindLast(segments, index)].Status);
        return new(step.Transition.State, status, segment.GetEvent(position), step.StateBefore);
    }

    /// <summary>Returns the number of steps to replay before the last ones, which every moment needs for its messages.</summary>
    public int CountStepsToReplay(int index)
    {
        if (FindRun(index) is not { } segment) return 0;

        var position = GetFirstNeededPosition(segment, index);
        return position - segment.Run!.FindKnownState(position);
    }

    /// <summary>Returns a moment at or before another for which <see cref="CountStepsToReplay"/> is 0.</summary>
    public int FindQuickIndex(int index) => FindRun(index) is { } segment && CountStepsToReplay(index) is var steps and > 0
        ? segment.Indexes[segment.FindPosition(index) - steps]
        : index;

    private static int GetFirstNeededPosition(Segment segment, int index) =>
        Math.Max(0, segment.FindPosition(index) - FlightEstimator.MaxSteps);
}
