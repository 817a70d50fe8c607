using System.Text.RegularExpressions;

namespace RxRaft.Documentation;

/// <summary>A Markdown page of this repository.</summary>
/// <param name="Path">From the root, with slashes.</param>
internal sealed record Page(string Path, string Text)
{
    public static readonly string Root = TestSupport.SourceTree.Root;

    /// <summary>All pages, except what builds and tools leave behind.</summary>
    public static IReadOnlyList<Page> All { get; } = [.. ReadFiles("*.md").OrderBy(page => page.Path, StringComparer.Ordinal)];

    /// <summary>The sources of the examples.</summary>
    public static IReadOnlyList<Page> ExampleFiles { get; } =
        [.. ReadFiles("*.cs").Where(file => file.Path.Split('/')[0] is "tests" or "samples")];

    /// <summary>The heading in the first line.</summary>
    public string Title => Text.Split('\n')[0].TrimStart('#', ' ');

    /// <summary>The C# blocks, each with its indentation and line breaks.</summary>
    public IEnumerable<string> CSharpBlocks =>
        Regex.Matches(Text, @"```(?:cs|csharp)\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value);

    /// <summary>The targets of all links, inline code and code blocks left out.</summary>
    public IEnumerable<string> Links =>
        Regex.Matches(Regex.Replace(Text, @"```.*?```|`[^`\n]*`", "", RegexOptions.Singleline), @"\]\(([^)\s]+)\)")
            .Select(link => link.Groups[1].Value);

    /// <summary>The anchors that the headings have on the usual Git hosts.</summary>
    public IEnumerable<string> Anchors =>
        Regex.Matches(Text, @"^#+ (.*)$", RegexOptions.Multiline)
            .Select(heading => Regex.Replace(heading.Groups[1].Value.ToLowerInvariant(), @"[^\w\- ]", "").Trim().Replace(' ', '-'));

    /// <summary>The page or file that a relative link leads to, from the root.</summary>
    public string Resolve(string link) =>
        System.IO.Path.GetRelativePath("/", System.IO.Path.GetFullPath(
            System.IO.Path.Combine("/", System.IO.Path.GetDirectoryName(Path) ?? "", link))).Replace('\\', '/');

    /// <summary>Whether the repository has a file or folder of this path.</summary>
    public static bool Exists(string path) => System.IO.Path.Exists(System.IO.Path.Combine(Root, path));

    private static IEnumerable<Page> ReadFiles(string pattern) =>
        from file in Directory.EnumerateFiles(Root, pattern, SearchOption.AllDirectories)
        let path = System.IO.Path.GetRelativePath(Root, file).Replace('\\', '/')
        where !Regex.IsMatch(path, "(^|/)(bin|obj|\\.git|artifacts|StrykerOutput|nightly-[^/]*)/")
        select new Page(path, File.ReadAllText(file));
}
