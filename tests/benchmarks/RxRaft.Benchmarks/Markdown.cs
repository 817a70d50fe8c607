using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Benchmarks;

internal static class Markdown
{
    public static string FormatTable(string[] header, IEnumerable<string[]> rows)
    {
        string[] lines = [FormatRow(header), $"|{string.Concat(header.Select(_ => "---|"))}", .. rows.Select(FormatRow)];
        return string.Join('\n', lines);

        static string FormatRow(string[] cells) => $"| {string.Join(" | ", cells)} |";
    }

    /// <summary>Replaces the text between the comments <c>measured: NAME</c> and <c>end</c> of a page.</summary>
    public static void ReplaceSection(string path, string name, string text)
    {
        var (start, end) = ($"<!-- measured: {name} -->", "<!-- end -->");
        if (File.ReadAllText(path).Split(start) is not [var before, var rest] || rest.Split(end, count: 2) is not [_, var after])
            throw new InvalidOperationException($"{path} must contain '{start}' once, and '{end}' after it");

        File.WriteAllText(path, $"{before}{start}\n\n{text.Trim()}\n\n{end}{after}");
    }
}
