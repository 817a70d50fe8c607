using System.Text.RegularExpressions;

namespace RxRaft.Documentation;

/// <summary>Pages are true: their examples compile and run, and their links lead somewhere.</summary>
public sealed class PageTests
{
    /// <summary>All pages but the steps of the tutorial, which <c>.ci/tutorial</c> compiles and runs.</summary>
    private static readonly Page[] PagesWithTests = [.. Page.All.Where(page => page.Path != "src/docs/start/README.md")];

    private static readonly Page[] Manual = [.. Page.All.Where(page => page.Path.StartsWith("src/docs/", StringComparison.Ordinal))];

    [Fact]
    public void Every_CSharp_example_is_compiled_and_run_by_a_test()
    {
        var compiled = Page.ExampleFiles.SelectMany(FindExamples).ToHashSet();

        var unknown = from page in PagesWithTests
                      from block in page.CSharpBlocks
                      where !compiled.Contains(Normalize(block))
                      select $"{page.Path} differs from the tests; .ci/snippets copies their examples:\n{block}";

        AssertNone(unknown);
    }

    [Fact]
    public void Every_example_is_on_a_page()
    {
        var shown = Page.All.SelectMany(page => page.CSharpBlocks).Select(Normalize).ToHashSet();

        AssertNone(Page.ExampleFiles.SelectMany(FindExamples).Where(example => !shown.Contains(example)));
    }

    /// <remarks>An example that shows its usings needs no others but those of every new project.</remarks>
    [Fact]
    public void Examples_need_only_the_usings_that_they_show()
    {
        var checkedBlocks = 0;
        foreach (var block in PagesWithTests.SelectMany(page => page.CSharpBlocks).Where(block => FindUsings(block).Any()))
        {
            var file = Page.ExampleFiles.First(file => FindExamples(file).Contains(Normalize(block)));
            Assert.Equal(FindUsings(block), FindUsings(file.Text));
            checkedBlocks++;
        }

        Assert.True(checkedBlocks >= 2);
    }

    [Fact]
    public void Every_relative_link_leads_to_a_file_and_heading()
    {
        var broken = from page in Page.All
                     from link in page.Links
                     where !Regex.IsMatch(link, "^[a-z]+:")
                     where !IsValid(page, link)
                     select $"{page.Path}: {link}";

        AssertNone(broken);
    }

    /// <remarks>Relative links lead nowhere on a package feed. Packing makes those absolute that begin at the root.</remarks>
    [Fact]
    public void Package_pages_link_to_the_manual_by_way_of_the_root()
    {
        var packagePages = Page.All.Where(page => page.Path.EndsWith("/PACKAGE.md", StringComparison.Ordinal)).ToList();

        Assert.Equal(13, packagePages.Count);
        Assert.All(packagePages, page => Assert.Contains("](../../src/docs/", page.Text, StringComparison.Ordinal));
        AssertNone(packagePages.SelectMany(page => page.Links).Where(link => !Regex.IsMatch(link, @"^(https://|\.\./\.\./)")));
    }

    [Fact]
    public void Every_page_of_the_manual_is_in_a_table_of_contents() => AssertNone(
        from page in Manual
        let contents = Path.Combine(Page.Root, page.Resolve("toc.yml"))
        where Path.GetFileName(page.Path) != "index.md"
        where !File.ReadAllText(contents).Contains($"href: {Path.GetFileName(page.Path)}", StringComparison.Ordinal)
        select page.Path);

    [Fact]
    public void No_cell_of_a_table_in_the_manual_has_more_than_200_characters() => AssertNone(
        from page in Manual
        from row in page.Text.Split('\n').Where(line => line.StartsWith('|'))
        from cell in Regex.Replace(row, @"\]\([^)]*\)|[\[`*]", "").Split('|')
        where cell.Trim().Length > 200
        select $"{page.Path}: {cell}");

    [Fact]
    public void Every_test_in_the_list_of_safeguards_is_in_its_linked_file()
    {
        var page  = Page.All.Single(page => page.Path == "tests/safeguards.md");
        var links = Regex.Matches(page.Text, @"\[`(\w+)`\]\(([^)]+\.cs)\)");

        Assert.NotEmpty(links);
        AssertNone(
            from link in links
            let name = link.Groups[1].Value
            let path = page.Resolve(link.Groups[2].Value)
            where !Page.ExampleFiles.Any(file => file.Path == path && file.Text.Contains($" {name}(", StringComparison.Ordinal))
            select $"{path}: {name}");
    }

    [Fact]
    public void Every_nightly_check_has_a_row_for_its_result_and_no_other_has()
    {
        var script = File.ReadAllText(Path.Combine(Page.Root, ".ci", "nightly"));
        var platforms = Find(script, "^for platform in (.*?);").Single().Split(' ').Select(name => $"platform-{name}");
        var table = Page.All.Single(page => page.Path == "tests/verification/README.md").Text.Split("<!--")[1];

        Assert.Equal(platforms.Concat(Find(script, @"^(?:run|check) (\S+)")), Find(table, @"^\| `(.+?)`"));

        static IEnumerable<string> Find(string text, string pattern) =>
            Regex.Matches(text, pattern, RegexOptions.Multiline).Select(match => match.Groups[1].Value);
    }

    [Fact]
    public void No_page_has_the_markers_of_a_merge_conflict() =>
        AssertNone(Page.All.Where(page => Regex.IsMatch(page.Text, "^(<{7}|>{7}) ", RegexOptions.Multiline)).Select(page => page.Path));

    private static void AssertNone(IEnumerable<string> problems) => Assert.True(!problems.Any(), string.Join('\n', problems));

    /// <remarks>The brackets keep MarkdownSnippets from taking this pattern for a marker.</remarks>
    private static IEnumerable<string> FindExamples(Page file) =>
        Regex.Matches(file.Text, @"^ *// begin[-]snippet: \S+\n(.*?)^ *// end[-]snippet$", RegexOptions.Singleline | RegexOptions.Multiline)
            .Select(example => Normalize(example.Groups[1].Value));

    /// <summary>Without usings, indentation and empty lines.</summary>
    private static string Normalize(string code) =>
        string.Join('\n', code.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0 && !IsUsing(line)));

    private static IEnumerable<string> FindUsings(string code) =>
        code.Split('\n').TakeWhile(line => line.Length == 0 || IsUsing(line)).Where(IsUsing);

    private static bool IsUsing(string line) => Regex.IsMatch(line, @"^using [\w.]+;$");

    private static bool IsValid(Page page, string link)
    {
        var parts  = link.Split('#');
        var target = parts[0].Length == 0 ? page.Path : page.Resolve(parts[0]);
        return Page.Exists(target)
            && (parts.Length == 1 || Page.All.FirstOrDefault(other => other.Path == target)?.Anchors.Contains(parts[1]) == true);
    }
}
