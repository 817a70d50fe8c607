using System.CommandLine;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The command that lists the log entries of a stopped node or of a backup.</summary>
internal static class LogCommand
{
    private const int DefaultCount = 20;

    public static Command Create()
    {
        var (data, search) = (CreateDataOption(), CreateSearchOption());
        var backup = new Option<string>("--backup") { HelpName = "file", Description = "Read a backup." };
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
                    case (null, { } path):
                        using (var file = BackupFile.Open(path))
                            Print(BackupFile.Read(file, path, output.TrackBytes("Reading").Report).Log, isIntact: true);
                        return ExitCode.Success;
                    default:
                        throw new ToolException(ExitCode.Usage, "Give either --data or --backup. For a running cluster, use rxraft feed");
                }

                void PrintDirectory(DataDirectoryContents contents) => Print(contents.Log, contents.Report.IsIntact);

                void Print(RaftLog log, bool isIntact) => PrintEntries(log, isIntact, selection, output, cancellationToken);
            });
    }

    private static void PrintEntries(RaftLog log, bool isIntact, Selection selection, Output output, CancellationToken cancellationToken)
    {
        var (from, to, search) = selection;
        var (oldest, last) = (log.Base.Index.Next.Value, Math.Min(to ?? ulong.MaxValue, log.LastIndex.Value));
        var first = Math.Max(oldest, from ?? (search is null ? last + 1 - Math.Min(last, DefaultCount) : 0));
        if (first > last && isIntact && (from ?? to) is not null)
            throw new ToolException(ExitCode.Usage, "No entry is in this range: the log "
                + (oldest > log.LastIndex.Value ? "is empty" : $"has entries {oldest} to {log.LastIndex.Value}"));

        if (from is null && first > oldest) output.Inform($"For earlier entries, add --from {oldest} or --search.");
        if (oldest > 1) output.Inform($"The log begins at entry {oldest}. A snapshot has replaced the entries before it.");
        var (indexWidth, termWidth) = (Math.Max(5, $"{last}".Length), Math.Max(4, $"{log.Last.Term.Value}".Length));
        output.PrintText(FormatRow("INDEX", "TERM", "TIME", "KIND", "CONTENT"));
        var clock = FindLastTime(log, before: first);
        for (var index = first; index <= last; index++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entry = log[new(index)];
            var ((kind, content), command) = (Describe(entry), entry.Payload as Payload.Command);
            if (command is { WallClock: not 0 }) clock = command.WallClock;
            if (!Matches(content, search) && !(command is not null && Matches(Encoding.UTF8.GetString(command.Bytes.Span), search)))
                continue;

            var time = command is null || clock == 0 ? null : StoredText.FormatTime(clock * TimeSpan.TicksPerMillisecond);
            output.PrintItem(
                new Row(index, entry.Term.Value, time, kind, content, command?.Bytes),
                FormatRow($"{index}", $"{entry.Term.Value}", time ?? "-", kind, content));
        }

        string FormatRow(string index, string term, string time, string kind, string content) =>
            $"{index.PadRight(indexWidth)}  {term.PadRight(termWidth)}  {time,-24}  {kind,-13}  {content}".TrimEnd();
    }

    /// <summary>Returns the last time that a command before an index has stored; 0 if only the snapshot has it.</summary>
    /// <remarks>A command stores its time only if that differs from the time of the previous command.</remarks>
    private static long FindLastTime(RaftLog log, ulong before)
    {
        for (var index = Math.Min(before - 1, log.LastIndex.Value); index > log.Base.Index.Value; index--)
            if (log[new(index)].Payload is Payload.Command { WallClock: not 0 and var clock }) return clock;
        return 0;
    }

    private static (string Kind, string Content) Describe(LogEntry entry) => entry.Payload switch
    {
        Payload.Command { Request.Session.MachineNumber: > 0 and var number } command =>
            ($"machine {number}", FormatCommand(command.Bytes.Span)),
        Payload.Command command => ("command", FormatCommand(command.Bytes.Span)),
        Payload.Configure(var members) when members.Metadata.RestoreIndex == entry.Index => ("restore", $"{members}"),
        Payload.Configure(var members) => ("configuration", $"{members}, feature level {members.Metadata.FeatureLevel}"
            + string.Concat(members.Metadata.StateMachines.Select(
                (machine, i) => $", machine {i + 1} is {machine.Name} at level {machine.FeatureLevel}"))),
        Payload.Noop => ("noop", ""),
        Payload.OpenSession open => ("open-session", open.IsOrdered ? "ordered" : ""),
        Payload.ClaimStream { ClosesSession: true } claim => ("close-session", $"session {claim.Session}"),
        Payload.ClaimStream claim => (claim.Forgets ? "forget-stream" : "claim-stream", $"session {claim.Session}"),
        Payload.ClockTick => ("clock-tick", ""),
        Payload.CheckState => ("check-state", ""),
    };

    private static string FormatCommand(ReadOnlySpan<byte> bytes) =>
        StoredText.TryParse(bytes, out var json) && json is not null ? json.ToJsonString(StoredText.Readable)
        : Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8) ? Encoding.UTF8.GetString(bytes)
        : $"0x{Convert.ToHexStringLower(bytes)}";

    private sealed record Selection(ulong? From, ulong? To, string? Search);

    /// <param name="Time">Null unless the entry is a command whose time is in the log.</param>
    /// <param name="Bytes">The stored command, as Base64.</param>
    private sealed record Row(
        ulong Index, ulong Term, string? Time, string Kind, string Content,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ReadOnlyMemory<byte>? Bytes);
}
