using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>Prints log entries as the rows of a table. It reads the earlier entries too, for the times and the proposers.</summary>
internal sealed class LogPrinter
{
    private readonly Output output;
    private readonly string? search;
    private readonly int indexWidth, termWidth;
    private readonly Dictionary<SessionId, string> proposers = [];
    private string? history;

    /// <param name="search">Null for all entries.</param>
    /// <param name="widest">The highest term and index.</param>
    public LogPrinter(Output output, string? search, LogPosition widest)
    {
        (this.output, this.search) = (output, search);
        (indexWidth, termWidth) = (Math.Max(5, $"{widest.Index.Value}".Length), Math.Max(4, $"{widest.Term.Value}".Length));
        output.PrintText(FormatRow("INDEX", "TERM", "TIME", "BY", "KIND", "CONTENT"));
    }

    /// <summary>Notes that the next entries are of another cluster, whose sessions have the same ids.</summary>
    public void BeginHistory(ClusterIdentity cluster)
    {
        history = $"{cluster}";
        proposers.Clear();
    }

    /// <param name="blocks">Consecutive entries.</param>
    /// <param name="first">The first index to print.</param>
    /// <param name="last">The last one; null for all.</param>
    public void Print(IEnumerable<LogEntries> blocks, ulong first, ulong? last, CancellationToken cancellationToken)
    {
        DateTimeOffset? clock = null;
        foreach (var entry in blocks.SelectMany(entries => entries).TakeWhile(entry => entry.Index.Value <= (last ?? ulong.MaxValue)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            clock = BackupTimes.Find(entry) ?? clock;       // a command stores its time only if that differs from the previous one
            if (entry.Payload is Payload.OpenSession { Proposer: not "" } open) proposers[open.GetSessionId(entry.Index)] = open.Proposer;
            if (entry.Index.Value >= first) PrintIfMatching(entry, clock);
        }
    }

    private void PrintIfMatching(LogEntry entry, DateTimeOffset? clock)
    {
        var ((kind, content), command) = (Describe(entry), entry.Payload as Payload.Command);
        if (!Matches(content, search) && !(command is not null && Matches(Encoding.UTF8.GetString(command.Bytes.Span), search))) return;

        var time = command is not null && clock is { } known ? BackupTimes.Format(known) : null;
        var (index, term, proposer) = (entry.Index.Value, entry.Term.Value, FindProposer(entry.Payload));
        output.PrintItem(
            new Row(index, term, time, kind, content, command?.Bytes, proposer, history),
            FormatRow($"{index}", $"{term}", time ?? "-", proposer ?? "-", kind, content));
    }

    private string? FindProposer(Payload payload) =>
        payload is Payload.OpenSession { Proposer: not "" } open ? open.Proposer
        : payload is not Payload.Command { Request: var request } ? null
        : request.HasSession ? proposers.GetValueOrDefault(request.Session) ?? $"{request.Session}"
        : "timer";

    private string FormatRow(string index, string term, string time, string proposer, string kind, string content) =>
        $"{index.PadRight(indexWidth)}  {term.PadRight(termWidth)}  {time,-24}  {proposer,-12}  {kind,-13}  {content}".TrimEnd();

    private static (string Kind, string Content) Describe(LogEntry entry) => entry.Payload switch
    {
        Payload.Command { Request.Session.MachineNumber: > 0 and var number } command =>
            ($"machine {number}", FormatCommand(command.Bytes.Span)),
        Payload.Command command => ("command", FormatCommand(command.Bytes.Span)),
        Payload.Configure(var members) when members.Metadata.RestoreIndex == entry.Index => ("restore", $"{members}"),
        Payload.Configure(var members) when members.Metadata.ErasureIndex == entry.Index => ("erasure", ""),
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

    /// <param name="Time">Null unless the entry is a command whose time is in the log.</param>
    /// <param name="Bytes">The stored command, as Base64.</param>
    /// <param name="By">The node or client of the session of a command; the id of that session if the log lacks its start.</param>
    /// <param name="ClusterIdentity">Only in a continuous backup, where the indexes repeat after a restore.</param>
    private sealed record Row(
        ulong Index, ulong Term, string? Time, string Kind, string Content,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ReadOnlyMemory<byte>? Bytes,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? By,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ClusterIdentity);
}
