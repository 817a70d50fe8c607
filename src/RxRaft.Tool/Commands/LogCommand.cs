using System.CommandLine;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The command that lists the log entries of a stopped node.</summary>
internal static class LogCommand
{
    private const int DefaultCount = 20, MaxShownBytes = 100;

    public static Command Create()
    {
        var data = CreateDataOption(isRequired: true);
        var from = new Option<ulong?>("--from")
        {
            HelpName = "index",
            Description = $"The first entry. Without it, the last {DefaultCount} are shown.",
            CustomParser = ParseNumber,
        };
        var to = new Option<ulong?>("--to") { HelpName = "index", Description = "The last entry, inclusive.", CustomParser = ParseNumber };
        return new Command("log", "List the log entries in the directory of a stopped node.") { data, from, to }
            .WithAction((input, output, cancellationToken) => input.GetValue(from) > input.GetValue(to)
                ? throw new ToolException(ExitCode.Usage, "--from is above --to: swap them")
                : StatusCommands.Inspect(input.GetRequiredValue(data), output,
                    contents => Print(contents, input.GetValue(from), input.GetValue(to), output, cancellationToken), cancellationToken));
    }

    private static void Print(DataDirectoryContents contents, ulong? from, ulong? to, Output output, CancellationToken cancellationToken)
    {
        var (report, log) = contents;
        var (oldest, last) = (log.Base.Index.Next.Value, Math.Min(to ?? ulong.MaxValue, log.LastIndex.Value));
        var first = Math.Max(oldest, from ?? last + 1 - Math.Min(last, DefaultCount));
        if (first > last && report.IsIntact && (from ?? to) is not null)
            throw new ToolException(ExitCode.Usage, "No entry is in this range: the log "
                + (report.FirstTerm is null ? "is empty" : $"has entries {oldest} to {report.LastIndex}"));

        var (indexWidth, termWidth) = (Math.Max(5, $"{last}".Length), Math.Max(4, $"{report.LastTerm}".Length));
        output.PrintText(FormatRow("INDEX", "TERM", "KIND", "CONTENT"));
        for (var index = first; index <= last; index++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entry = log[new(index)];
            var (kind, content) = Describe(entry);
            output.PrintItem(
                new Row(index, entry.Term.Value, kind, content, (entry.Payload as Payload.Command)?.Bytes),
                FormatRow($"{index}", $"{entry.Term.Value}", kind, content));
        }

        string FormatRow(string index, string term, string kind, string content) =>
            $"{index.PadRight(indexWidth)}  {term.PadRight(termWidth)}  {kind,-13}  {content}".TrimEnd();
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
        Payload.ClaimStream claim => (claim.Forgets ? "forget-stream" : "claim-stream", $"session {claim.Session}"),
        Payload.ClockTick => ("clock-tick", ""),
        Payload.CheckState => ("check-state", ""),
        _ => throw Unreachable.Case(entry.Payload),
    };

    private static string FormatCommand(ReadOnlySpan<byte> bytes)
    {
        var shown = bytes[..Math.Min(bytes.Length, MaxShownBytes)];
        var isText = Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8);
        return (isText ? Encoding.UTF8.GetString(shown) : $"0x{Convert.ToHexStringLower(shown)}")
            + (shown.Length < bytes.Length ? $"... ({bytes.Length} bytes)" : "");
    }

    /// <param name="Bytes">The whole command, as Base64.</param>
    private sealed record Row(
        ulong Index, ulong Term, string Kind, string Content,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ReadOnlyMemory<byte>? Bytes);
}
