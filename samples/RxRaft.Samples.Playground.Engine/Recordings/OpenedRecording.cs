using System.Diagnostics;

namespace RxRaft.Samples.Playground;

/// <summary>A recording that is ready to be shown. Use it on one thread.</summary>
public sealed class OpenedRecording
{
    private const int MaxWarnings = 20;

    private readonly List<string> fileWarnings;
    private readonly List<IndexedRun> runs;
    private readonly Queue<IndexedRun> unverifiedRuns;

    internal OpenedRecording(string title, ITimeline timeline, int startIndex, List<string> fileWarnings, List<IndexedRun> runs)
    {
        (Title, Timeline, StartIndex) = (title, timeline, startIndex);
        (this.fileWarnings, this.runs, unverifiedRuns) = (fileWarnings, runs, new(runs));
    }

    /// <summary>A heading, such as "Journals of S1, S2, S3".</summary>
    public string Title { get; }

    /// <summary>The moments of all nodes.</summary>
    public ITimeline Timeline { get; }

    /// <summary>The moment to show first: that of the failure, or else an early one that shows all nodes.</summary>
    public int StartIndex { get; }

    /// <summary>What the user should know about the recording, in whole sentences. Replays may add to it.</summary>
    public IReadOnlyList<string> Warnings
    {
        get
        {
            var warnings = new List<string>(fileWarnings);
            foreach (var run in runs)
                if (run.Problem is { } problem)
                    warnings.Add($"{problem}. Later states may be wrong. Use the version of RxRaft that has recorded the file.");
            return warnings.Count <= MaxWarnings
                ? warnings
                : [.. warnings[..MaxWarnings], $"{warnings.Count - MaxWarnings} more warnings."];
        }
    }

    /// <summary>
    /// Replays at least one step, and further ones for some real time. That makes later jumps faster, and checks the replay against
    /// the recording. Returns whether more remains.
    /// </summary>
    public bool Prepare(TimeSpan budget)
    {
        var start = Stopwatch.GetTimestamp();
        while (unverifiedRuns.TryPeek(out var run))
        {
            if (!run.VerifyNextStep()) unverifiedRuns.Dequeue();
            if (Stopwatch.GetElapsedTime(start) >= budget) break;
        }

        return unverifiedRuns.Count > 0;
    }
}
