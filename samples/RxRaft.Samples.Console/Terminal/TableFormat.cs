using Spectre.Console;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>Columns and cells that the tables of both live views share.</summary>
internal static class TableFormat
{
    /// <summary>The explanation of the names of nodes, terms and log entries.</summary>
    public const string Notation = "  S1: server 1   T2: term 2   T2#5: log entry 5, created in term 2";

    private const int MinBarLength = 3;
    private const int MinCountdownWidth = 17;       // if there are two; one alone uses the whole cell
    private const int NameWidth = 8;                // so that the bars of all nodes begin at the same column

    public static Table CreateTable(params ReadOnlySpan<TableColumn> columns)
    {
        var table = new Table { Border = TableBorder.None, ShowRowSeparators = false };
        foreach (var column in columns) table.AddColumn(column);
        return table;
    }

    public static TableColumn CreateColumn(string title, int width) =>
        new TableColumn($"[grey]{title}[/]") { Width = width, NoWrap = true, Padding = new Padding(0, 0, 1, 0) };

    public static string FormatNode(Option<NodeId> node) => node.Match(id => $"{id}", () => "-");

    public static string FormatNode(NodeId node, bool isSelected) =>
        isSelected ? $"[bold invert]> {node} [/]" : $"  {node}";

    /// <summary>Shows as many countdowns as fit into a cell.</summary>
    public static string FormatCountdowns(Seq<Countdown> countdowns, int width)
    {
        var shown = countdowns.Take(Math.Max(1, width / MinCountdownWidth)).Strict();
        return string.Join(' ', shown.Map(countdown => FormatCountdown(countdown, (width + 1) / shown.Count - 1)));
    }

    /// <summary>Returns <c>election ██████░░░░ 187</c>, or <c>███░░ 187</c> where space is short.</summary>
    private static string FormatCountdown(Countdown countdown, int width)
    {
        var number    = Invariant($" {Math.Max(0, countdown.Remaining.TotalMilliseconds),3:0}");
        var name      = countdown.Name.PadRight(NameWidth) + " ";
        var label     = width - number.Length - MinBarLength >= name.Length ? name : "";
        var barLength = width - number.Length - label.Length;
        var filled    = (int)Math.Round(barLength * countdown.RemainingFraction);

        return $"[grey]{label}[/]{new string('█', filled)}[grey]{new string('░', barLength - filled)}[/]{number}";
    }
}
