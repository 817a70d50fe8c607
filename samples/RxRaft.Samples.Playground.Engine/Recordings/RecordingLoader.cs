using System.Diagnostics;
using System.Threading.Tasks;

namespace RxRaft.Samples.Playground;

/// <summary>Opens the journals of nodes, or the journal of a simulated cluster such as a failed swarm test.</summary>
public static class RecordingLoader
{
    /// <summary>The most bytes of all files together: one full journal of the default size. They stay in the browser's memory.</summary>
    public const int MaxBytes = 256 << 20;

    private const int MaxNodes = 64;
    private const int BytesPerPortion = 32 << 10;
    private const int MaxNamedFiles = 3;
    private const int MaxTitleLength = 100;
    private const int MaxFailureLength = 400;

    /// <summary>The most steps that a jump may have to replay. Large states are saved seldom; such a journal is replayed at once.</summary>
    private const int MaxStepsPerJump = 5_000;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Reads the index of the files. Steps are replayed later, when they are needed.</summary>
    /// <param name="files">In any order. Those that cannot be used are skipped with a warning.</param>
    /// <param name="reportProgress">Awaited about every 50 ms with a fraction from 0 to 1. It can throw to cancel.</param>
    /// <exception cref="RecordingException">No file can be used, or there is too much.</exception>
    public static async Task<OpenedRecording> OpenAsync(IReadOnlyList<RecordingFile> files, Func<double, Task> reportProgress)
    {
        if (files.Sum(file => (long)file.Content.Length) > MaxBytes)
            throw new RecordingException($"These files have more than {MaxBytes >> 20} MiB, so choose only the newest ones.");

        var lastReport = Stopwatch.GetTimestamp();
        var indexes = files.Select(file => new JournalIndex(file.Name, file.Content)).ToList();
        await RunAsync(ReadIndexes(indexes, files.Sum(file => file.Content.Length)), 0, 0.8);

        var warnings = new List<string>();
        var chosen = ChooseFiles(indexes, warnings);
        var runs = chosen.SelectMany(file => file.Runs).ToList();
        var nodes = runs.Select(run => run.Node).Distinct().Order().ToList();
        if (nodes.Count > MaxNodes)
            throw new RecordingException($"These files have {nodes.Count} nodes, but at most {MaxNodes} can be shown.");

        var cluster = chosen.Find(file => file.IsCluster);
        var lanes = cluster is null ? Lanes.FromJournals(chosen, warnings) : Lanes.FromCluster(cluster);
        var timeline = new RecordingTimeline(lanes);
        var slowRuns = runs.FindAll(HasLongJumps);
        await RunAsync(timeline.Merge(isInFileOrder: cluster is not null), 0.8, slowRuns.Count == 0 ? 1 : 0.81);
        await RunAsync(Replay(slowRuns), 0.81, 1);

        var title = cluster?.Title ?? $"{(nodes.Count == 1 ? "Journal" : "Journals")} of {string.Join(", ", nodes)}";
        var failure = lanes.SelectMany(lane => lane).FirstOrDefault(segment => segment.IsFailure);
        var startIndex = failure?.Indexes[0] ?? (cluster?.Failure is null ? timeline.FirstIndexWithAllNodes : timeline.Count - 1);
        return new(Lanes.Shorten(title, MaxTitleLength), timeline, startIndex, warnings, runs);

        async Task RunAsync(IEnumerable<double> work, double from, double to)
        {
            foreach (var fraction in work)
            {
                if (Stopwatch.GetElapsedTime(lastReport) < ReportInterval) continue;

                await reportProgress(from + (to - from) * fraction);
                lastReport = Stopwatch.GetTimestamp();
            }
        }
    }

    private static IEnumerable<double> ReadIndexes(List<JournalIndex> files, double totalBytes)
    {
        var finishedBytes = 0;
        foreach (var file in files)
        {
            while (file.ReadRecords(BytesPerPortion)) yield return (finishedBytes + file.BytesRead) / totalBytes;
            finishedBytes += file.BytesRead;
        }
    }

    private static bool HasLongJumps(IndexedRun run)
    {
        for (var position = run.Count - 1; position > MaxStepsPerJump; position = run.FindKnownState(position) - 1)
            if (position - run.FindKnownState(position) > MaxStepsPerJump) return true;
        return false;
    }

    private static IEnumerable<double> Replay(List<IndexedRun> runs)
    {
        var (done, total) = (0.0, runs.Sum(run => run.Count));
        foreach (var run in runs)
            while (run.VerifyNextStep()) yield return ++done / total;
    }

    /// <summary>Asks only the checkpoints, which need no replay. The first one of a new node does not know its cluster yet.</summary>
    private static int CountClusters(List<JournalIndex> files) => files
        .Select(file => file.Runs[0][0].Transition.State.Identity.Info.Cluster)
        .Where(cluster => cluster != ClusterIdentity.None).Distinct().Count();

    /// <summary>Returns the files to show: all journals of nodes, or else one simulation. Adds what the user should know.</summary>
    private static List<JournalIndex> ChooseFiles(List<JournalIndex> files, List<string> warnings)
    {
        var usable = files.FindAll(file => file.Runs.Count > 0);
        if (usable.Count == 0)
            throw new RecordingException(
                files.Find(file => file.IsJournal) is { } journal ? $"{journal.Problem}."
                : $"{(files is [var only] ? only.Problem : "None of the files is a journal of RxRaft")}: "
                    + "choose the files of a node's journal, or the file of a failed swarm test.");

        var chosen = usable.TrueForAll(file => file.IsCluster) ? usable[..1] : usable.FindAll(file => !file.IsCluster);
        if (chosen[0].Failure is { } failure) warnings.Add($"This run has failed. {Lanes.Shorten(failure, MaxFailureLength)}");
        if (chosen[0].IsVariant)
            warnings.Add("This run used a variant of the algorithm. The states are those of the run, but reasons and sent messages "
                + "are those of the released algorithm.");
        warnings.AddRange(chosen.Where(file => file.Problem is not null).Select(file => $"{file.Problem}. The part before is shown."));
        warnings.AddRange(files.Where(file => file.IsJournal && file.Runs.Count == 0).Select(file => $"{file.Problem}. It was skipped."));
        if (!chosen[0].IsCluster && CountClusters(chosen) is var clusters and > 1)
            warnings.Add($"These journals are from {clusters} different clusters, but are shown as one. Open each cluster's files alone.");
        AddSkipped([.. usable.Except(chosen)], "a simulation must be opened alone");

        // Each folder of a journal has the empty file "lock".
        AddSkipped(files.FindAll(file => !file.IsJournal && file.Name.Split('/')[^1] != "lock"), "not a journal");
        return chosen;

        void AddSkipped(List<JournalIndex> skipped, string cause)
        {
            var more = skipped.Count > MaxNamedFiles ? $" and {skipped.Count - MaxNamedFiles} more" : "";
            if (skipped.Count > 0)
                warnings.Add($"Skipped {string.Join(", ", skipped.Take(MaxNamedFiles).Select(file => file.Name))}{more}: {cause}.");
        }
    }
}
