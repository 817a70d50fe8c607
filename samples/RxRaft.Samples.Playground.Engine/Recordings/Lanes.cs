namespace RxRaft.Samples.Playground;

/// <summary>Arranges the contents of files in lanes: lists of segments that follow each other. The timeline merges the lanes.</summary>
internal static class Lanes
{
    private const int MaxTextLength = 2_000;

    /// <summary>Journals that were copied from a running cluster end at slightly different times. That is no event.</summary>
    private static readonly TimeSpan MaxCopyTime = TimeSpan.FromSeconds(1);

    /// <summary>Limits times from crafted files, so that sums do not overflow. It is beyond all dates.</summary>
    private static readonly long MaxTicks = DateTimeOffset.MaxValue.Ticks;

    /// <summary>Returns a lane for each node of a simulation, and one for its other events.</summary>
    public static List<List<Segment>> FromCluster(JournalIndex file) =>
    [
        .. file.Runs.GroupBy(run => run.Node).Select(runs =>
            runs.Select((run, number) => new Segment(run.Node, run) { Text = number == 0 ? "Started" : "Restarted" }).ToList()),
        [.. file.Events.Select(item => CreateSegment(item, file))],
    ];

    /// <summary>Returns a lane for each node, from the files of its journal. Time zero is the earliest moment of all.</summary>
    public static List<List<Segment>> FromJournals(List<JournalIndex> files, List<string> warnings)
    {
        var nodes = files.GroupBy(file => file.Runs[0].Node).OrderBy(group => group.Key)
            .Select(group => Sort([.. group], warnings)).ToList();
        var zero = nodes.Min(runs => GetClockStart(runs[0]) + runs[0].GetTime(0));
        var lanes = nodes.ConvertAll(runs => CreateLane(runs, zero, warnings));
        var end = lanes.Max(lane => lane[^1].EndTime);
        foreach (var lane in lanes)
            if (lane[^1].Run is not null && end - lane[^1].EndTime > MaxCopyTime)
                lane.Add(CreateEnd(lane[^1], "The journal ends here: the process was killed, or later files are missing"));
        return lanes;
    }

    /// <summary>Cuts a text from a file to a length that a page can show.</summary>
    public static string Shorten(string text, int length) => text.Length <= length ? text : text[..length] + "…";

    private static Segment CreateSegment(JournalEvent item, JournalIndex file) => new(item.Node)
    {
        Time = item.At,
        Offset = item.Offset,
        Text = Shorten(item.Kind == JournalEventKind.Failed ? $"Failed. {file.Failure}" : item.Text, MaxTextLength),
        IsFailure = item.Kind == JournalEventKind.Failed,
        CutLinks = item.Kind == JournalEventKind.LinksChanged ? item.CutLinks.ToArray() : null,
        Status = item.Kind switch
        {
            JournalEventKind.Stopped => ProcessStatus.Down,
            JournalEventKind.Paused => ProcessStatus.Paused,
            _ => ProcessStatus.Running,
        },
    };

    /// <summary>Sorts the files of a node, and leaves out copies. The numbers in their names hold even if the clock was set back.</summary>
    private static List<IndexedRun> Sort(List<JournalIndex> files, List<string> warnings)
    {
        const int NumberLength = 16;
        var areNumbered = files.DistinctBy(file => file.Name.Length > NumberLength ? file.Name[..^NumberLength] : file.Name).Count() == 1;
        var distinct = files.OrderByDescending(file => file.BytesRead)
            .DistinctBy(file => (file.Runs[0].WrittenAt, file.Runs[0].ClockStart, file.Runs[0].FirstStep)).ToList();
        warnings.AddRange(files.Except(distinct).Select(file => $"{file.Name} was skipped: it is a copy of another file."));
        return [.. distinct.OrderBy(file => areNumbered ? default : file.Runs[0].WrittenAt)
            .ThenBy(file => file.Name, StringComparer.Ordinal).Select(file => file.Runs[0])];
    }

    private static TimeSpan GetClockStart(IndexedRun run) => new(Math.Clamp(run.ClockStart.Ticks, -MaxTicks / 4, MaxTicks));

    private static List<Segment> CreateLane(List<IndexedRun> runs, TimeSpan zero, List<string> warnings)
    {
        var (lane, previous) = (new List<Segment>(), default(IndexedRun));
        foreach (var run in runs)
        {
            if (run.IsNodeStart && lane is [.., { Run: not null } last])
                lane.Add(CreateEnd(last, "The journal ends without a stop: the process was killed, or later files are missing"));

            // The wall clock may have been set back, but the files of a node still follow each other.
            var earliest = lane.Count == 0 ? long.MinValue : Math.Min((lane[^1].EndTime - run.GetTime(0)).Ticks, MaxTicks);
            var segment = new Segment(run.Node, run)
            {
                Time = new(Math.Max((GetClockStart(run) - zero).Ticks, earliest)),
                Text = DescribeStart(run, previous, warnings),
            };
            lane.Add(segment);
            if (run.HasHalted || run.HasStopped) lane.Add(CreateEnd(segment, run.HasHalted ? "Halted" : "Stopped"));
            previous = run;
        }

        return lane;
    }

    private static Segment CreateEnd(Segment run, string text) =>
        new(run.Node) { Time = run.EndTime, Text = text, Status = ProcessStatus.Down };

    private static string DescribeStart(IndexedRun run, IndexedRun? previous, List<string> warnings)
    {
        if (run.IsNodeStart) return previous is null ? "Started" : "Restarted";
        if (previous is null) return $"The journal begins after step {run.FirstStep}: earlier files were deleted, or not chosen";

        var lastStep = previous.FirstStep + (ulong)(previous.Count - 1);
        if (run.FirstStep == lastStep && !previous.HasStopped) return "The next file of the journal begins";

        var gap = run.FirstStep == lastStep + run.DroppedSteps
            ? $"{run.DroppedSteps} steps were not recorded, because there were too many"
            : "Steps are missing, because a file is missing or incomplete";
        warnings.Add($"{run.Node} before step {run.FirstStep + 1}: {gap}.");
        return gap;
    }
}
