using System.CommandLine;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The command that lists the log entries of a stopped node or of a backup.</summary>
internal static class LogCommand
{
    private const int DefaultCount = 20;

    public static Command Create()
    {
        var (data, search) = (CreateDataOption(), CreateSearchOption());
        var backup = new Option<string>("--backup") { HelpName = "file", Description = "Read a backup, or a whole continuous one." };
        var from = new Option<ulong?>("--from")
        {
            HelpName = "index",
            Description = $"The first entry. Without it and without --search, the last {DefaultCount} are shown.",
            CustomParser = ParseNumber,
        };
        var to = new Option<ulong?>("--to") { HelpName = "index", Description = "The last entry, inclusive.", CustomParser = ParseNumber };
        return new Command("log", "List the log entries of a stopped node or of a backup.") { data, backup, search, from, to }
            .WithAction((input, output, cancellationToken) =>
            {
                var selection = new Selection(input.GetValue(from), input.GetValue(to), input.GetValue(search));
                if (selection.From > selection.To) throw new ToolException(ExitCode.Usage, "--from is above --to: swap them");

                switch (input.GetValue(data), input.GetValue(backup))
                {
                    case ({ } directory, null):
                        return StatusCommands.Inspect(directory, output, PrintDirectory, cancellationToken);
                    case (null, { } path) when Directory.Exists(path):
                        return PrintContinuous(BackupCommands.RequireBackup(path), selection, output, cancellationToken);
                    case (null, { } path):
                        using (var file = BackupFile.Open(path))
                            Print(BackupFile.Read(file, path, output.TrackBytes("Reading").Report).Log, isIntact: true);
                        return ExitCode.Success;
                    default:
                        throw new ToolException(ExitCode.Usage, "Give either --data or --backup. For a running cluster, use rxraft feed");
                }

                void PrintDirectory(DataDirectoryContents contents) => Print(contents.Log, contents.Report.IsIntact);

                void Print(RaftLog log, bool isIntact)
                {
                    var (oldest, last) = (log.Base.Index.Next.Value, log.LastIndex.Value);
                    var first = SelectFirst(selection, oldest, last, isIntact, output);
                    new LogPrinter(output, selection.Search, log.Last)
                        .Print([log.EntriesAfter(log.Base.Index)], first, selection.To, cancellationToken);
                }
            });
    }

    /// <summary>Prints one range after the other. After a restore, the indexes repeat.</summary>
    private static ExitCode PrintContinuous(string path, Selection selection, Output output, CancellationToken cancellationToken)
    {
        var onProgress = BackupCommands.TrackReading(output, cancellationToken);
        var (ranges, problems) = BackupSurvey.Of(BackupDirectory.Open(path), onProgress);
        if (ranges is []) throw problems[0];

        if (selection is { From: null, To: null, Search: null }) ranges = [ranges[^1]];
        var (oldest, last) = (ranges.Min(range => range.FirstIndex), ranges.Max(range => range.LastIndex));
        var first = SelectFirst(selection, oldest == 1 ? 1 : oldest + 1, last, isIntact: true, output);
        var widest = new LogPosition(BackupDirectory.Open(path).FindHighestTerm(Term.Zero), new(last));
        var printer = new LogPrinter(output, selection.Search, widest);
        BackupRange? previous = null;
        foreach (var range in ranges)
        {
            var separation = previous is null ? null : VerifyCommand.DescribeBreak(previous, range);
            if (separation is not null) output.Inform($"{separation} {range}.");
            if (previous?.ClusterIdentity != range.ClusterIdentity) printer.BeginHistory(range.ClusterIdentity);

            var overlaps = previous is not null && separation is null;
            using var log = SavedLog.Open(range.Source.Chain, range.Source.Base, onProgress);
            printer.Print(
                log.ReadUpTo(new(range.LastIndex)), overlaps ? Math.Max(first, previous!.LastIndex + 1) : first, selection.To,
                cancellationToken);
            previous = range;
        }

        return problems is [] ? ExitCode.Success : throw problems[0];
    }

    /// <summary>Returns the first index to print, and says what is left out.</summary>
    private static ulong SelectFirst(Selection selection, ulong oldest, ulong lastInLog, bool isIntact, Output output)
    {
        var (from, to, search) = selection;
        var last = Math.Min(to ?? ulong.MaxValue, lastInLog);
        var first = Math.Max(oldest, from ?? (search is null ? last + 1 - Math.Min(last, DefaultCount) : 0));
        if (first > last && isIntact && (from ?? to) is not null)
            throw new ToolException(ExitCode.Usage, "No entry is in this range: the log "
                + (oldest > lastInLog ? "is empty" : $"has entries {oldest} to {lastInLog}"));

        if (from is null && first > oldest) output.Inform($"For earlier entries, add --from {oldest} or --search.");
        if (oldest > 1) output.Inform($"The log begins at entry {oldest}. A snapshot has replaced the entries before it.");
        return first;
    }

    private sealed record Selection(ulong? From, ulong? To, string? Search);
}
