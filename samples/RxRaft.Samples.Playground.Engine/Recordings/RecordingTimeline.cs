namespace RxRaft.Samples.Playground;

/// <summary>The moments of a recording. It knows the node and time of each, and replays the rest on demand.</summary>
internal sealed class RecordingTimeline : ITimeline
{
    private const int MomentsPerPortion = 1_024;

    /// <summary>The steps of each node that a moving slider may replay: about the distance between the states that a run keeps.</summary>
    private const int QuickSteps = 40;

    private readonly List<List<Segment>> lanes;
    private readonly Segment[] segments;                    // of each moment, like the next
    private readonly int[] positions;
    private readonly SortedList<NodeId, RecordedNode> nodes = [];
    private readonly List<Segment> linkChanges = [];
    private readonly FlightEstimator flights;

    /// <summary>Creates a timeline that can be used when <see cref="Merge"/> has ended.</summary>
    public RecordingTimeline(List<List<Segment>> lanes)
    {
        this.lanes = lanes.FindAll(lane => lane.Count > 0);
        var count = lanes.Sum(lane => lane.Sum(segment => segment.Indexes.Length));
        (segments, positions, flights) = (new Segment[count], new int[count], new(nodes));
    }

    public int Count => segments.Length;

    public TimeSpan Duration => GetTime(Count - 1);

    /// <summary>The first moment in which every node has a state.</summary>
    public int FirstIndexWithAllNodes => nodes.Values.Max(node => node.Runs[0].Indexes[0]);

    public Moment this[int index]
    {
        get
        {
            var item = segments[index].GetEvent(positions[index]);
            var cutLinks = Segment.FindLast(linkChanges, index) is var number and >= 0 ? linkChanges[number].CutLinks! : [];

            // The messages come first: they need earlier steps, and the replay from there passes the current ones.
            var messages = flights.GetMessages(index, item.At);
            return new(item, [.. nodes.Values.Select(node => node.GetMoment(index)).OfType<NodeMoment>()], messages, cutLinks);
        }
    }

    /// <summary>Puts the moments of all lanes into one order, in portions. Returns the fraction that is done after each.</summary>
    /// <param name="isInFileOrder">Whether all come from one file, which has the exact order. Otherwise their times decide.</param>
    public IEnumerable<double> Merge(bool isInFileOrder)
    {
        var cursors = lanes.Select(lane => new Cursor(lane, isInFileOrder)).ToArray();
        for (var index = 0; index < Count; index++)
        {
            var next = cursors[0];
            foreach (var cursor in cursors)
                if (cursor.Key < next.Key) next = cursor;

            (segments[index], positions[index]) = (next.Segment, next.Position);
            next.Segment.Indexes[next.Position] = index;
            if (next.Position == 0) AddSegment(next.Segment);
            next.Advance();
            if (index % MomentsPerPortion == 0) yield return (double)index / Count;
        }
    }

    public int FindIndex(TimeSpan time)
    {
        var (low, high) = (0, Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (GetTime(middle) <= time) low = middle;
            else high = middle - 1;
        }

        return low;
    }

    /// <remarks>
    /// Until the recording is prepared, it is a moment just after a saved state of one node. Nodes mostly save their states at the same
    /// times, so the others need little replay there.
    /// </remarks>
    public int FindQuickIndex(int index) => CountStepsToReplay(index) <= QuickSteps * nodes.Count
        ? index
        : nodes.Values.Select(node => node.FindQuickIndex(index)).Prepend(index).MinBy(CountStepsToReplay);

    public IEnumerable<TimelineEvent> GetEvents(int firstIndex)
    {
        for (var index = firstIndex; index < Count; index++) yield return segments[index].GetEvent(positions[index]);
    }

    /// <summary>Returns the number of steps that a moment needs, apart from the last ones of each node.</summary>
    internal int CountStepsToReplay(int index) => nodes.Values.Sum(node => node.CountStepsToReplay(index));

    private TimeSpan GetTime(int index) => segments[index].GetTime(positions[index]);

    private void AddSegment(Segment segment)
    {
        if (segment.CutLinks is not null) linkChanges.Add(segment);
        if (segment.Node is not { } id) return;

        if (segment.Run is not null) nodes.TryAdd(id, new());
        nodes.GetValueOrDefault(id)?.Add(segment);
    }

    /// <summary>The next moment of a lane.</summary>
    private sealed class Cursor
    {
        private readonly List<Segment> lane;
        private readonly bool isInFileOrder;
        private int number;

        public Cursor(List<Segment> lane, bool isInFileOrder)
        {
            (this.lane, this.isInFileOrder, Segment) = (lane, isInFileOrder, lane[0]);
            Key = GetKey();
        }

        public Segment Segment { get; private set; }

        public int Position { get; private set; }

        /// <summary>The lane with the lowest key has the next moment. At its end a lane has the highest.</summary>
        public long Key { get; private set; }

        public void Advance()
        {
            if (++Position == Segment.Indexes.Length && ++number < lane.Count) (Segment, Position) = (lane[number], 0);
            Key = number < lane.Count ? GetKey() : long.MaxValue;
        }

        private long GetKey() => isInFileOrder ? Segment.Run?.GetOffset(Position) ?? Segment.Offset : Segment.GetTime(Position).Ticks;
    }
}
