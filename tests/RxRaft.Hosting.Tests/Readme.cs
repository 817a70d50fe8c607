using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Hosting;

/// <summary>The tables of the pages in src/operations, which tests compare with the code.</summary>
internal static class Readme
{
    /// <summary>The rows of the table of instruments: `name` | unit.</summary>
    public static IEnumerable<string> Instruments() =>
        Regex.Matches(MonitoringPage, @"^\| (`rxraft\.[a-z_.]+` \| \S+) \|",
            RegexOptions.Multiline).Select(row => row.Groups[1].Value).Order(StringComparer.Ordinal);

    /// <summary>The rows of the table of options: their names.</summary>
    public static IEnumerable<string> Options() =>
        Regex.Matches(ReadPage("settings.md").Split("## Limits")[0], @"^\| ((?:`[A-Z][A-Za-z]+`(?:, )?)+) \|",
            RegexOptions.Multiline).SelectMany(row => Regex.Matches(row.Groups[1].Value, "[A-Za-z]+").Select(name => name.Value));

    /// <summary>The text of the page that lists the instruments.</summary>
    public static string MonitoringPage => ReadPage("monitoring.md");

    private static string ReadPage(string name) => File.ReadAllText(Path.Combine(Root, "src", "operations", name));

    private static string Root
    {
        get
        {
            var folder = AppContext.BaseDirectory;
            while (!File.Exists(Path.Combine(folder, "RxRaft.sln"))) folder = Path.GetDirectoryName(folder)!;
            return folder;
        }
    }
}
