using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>Rules for the text of all sources.</summary>
public sealed class SourceTests
{
    private const int MaxColumns = 140;

    private static readonly (string Pattern, string Why)[] Forbidden =
    [
        (@"#\s*region\b", "shorten the file instead of hiding parts of it"),
        (@"\b(T[O]DO|F[I]XME|H[A]CK)\b", "open work belongs into an issue"),
        (@"\bNot[I]mplementedException\b", "leave out what is not implemented"),
        (@"#\s*pragma\s+warning\s+disable\b", "fix the warning, or turn it off for all files in .editorconfig, with the reason"),
    ];

    private static readonly (string Pattern, string Why)[] ForbiddenOutsideGenerators =
    [
        (@"\bpartial\s+(class|record|struct|interface)\b", "split the concept, not the type"),
    ];

    private static readonly (string Pattern, string Why)[] ForbiddenInTests =
    [
        (@"\bThread\s*\.\s*Sleep\b", "wait for a condition, in virtual time if it takes long"),
        (@"\bTask\s*\.\s*Delay\b(?!\(.*, time\b)", "wait for a condition, or pass the virtual TimeProvider as 'time'"),
        (@"\bSkip\s*=\s*""", "fix the test or delete it"),
    ];

    [Fact]
    public void Sources_are_found() => Assert.True(AllFiles.Count > 20);

    [Fact]
    public void Lines_have_at_most_140_columns() => Findings.None(AllFiles.SelectMany(FindTooWide));

    [Fact]
    public void Sources_contain_nothing_forbidden() => Findings.None(AllFiles
        // This file contains the rules.
        .Where(file => Path.GetFileName(file.Path) is not "SourceTests.cs")
        .SelectMany(file => FindUses(file, Forbidden)));

    [Fact]
    public void Types_are_partial_only_for_source_generators() =>
        Findings.None(AllFiles.Where(file => !IsCompletedByGenerator(file)).SelectMany(file => FindUses(file, ForbiddenOutsideGenerators)));

    /// <summary>The build does not check this, and <c>dotnet format</c> would analyze the whole solution again for it.</summary>
    [Fact]
    public void Usings_are_sorted_with_System_first() =>
        Findings.None(AllFiles.Where(file => !HasSortedUsings(file.Text)).Select(file => $"{file.Path}: run dotnet format"));

    [Theory]
    [InlineData("using System.IO;\nusing System.Linq;\nusing CliWrap;\nusing static A.B;\n", true)]
    [InlineData("using System.Linq;\nusing System.IO;\n", false)]
    [InlineData("using CliWrap;\nusing System.IO;\n", false)]
    public void Order_of_usings_is_recognized(string text, bool isSorted) => Assert.Equal(isSorted, HasSortedUsings(text));

    [Fact]
    public void Projects_are_in_the_solution_and_link_no_sources() => Findings.None(
        from project in Repository.Files("*.csproj", "src", "tests", "samples")
        where !project.Path.StartsWith("src/RxRaft.Templates/serv", StringComparison.Ordinal)      // .ci/template builds these
        let mayLink = project.Path.EndsWith(".RuntimeAsync.csproj", StringComparison.Ordinal)     // it compiles a file in another way
        where !Repository.Read("RxRaft.sln").Contains(project.Path.Replace('/', '\\'), StringComparison.Ordinal)
            || (project.Text.Contains("<Compile Include", StringComparison.Ordinal) && !mayLink)
        select $"{project.Path}: add it to RxRaft.sln, and share code by a project such as RxRaft.TestSupport");

    [Fact]
    public void Tests_neither_sleep_nor_are_skipped() =>
        Findings.None(Repository.Files("*.cs", "tests").SelectMany(file => FindUses(file, ForbiddenInTests)));

    [Theory]
    [InlineData("#reg" + "ion Fields")]
    [InlineData("internal static par" + "tial class A;")]
    [InlineData("// TO" + "DO later")]
    [InlineData("throw new NotImple" + "mentedException();")]
    [InlineData("#pragma warn" + "ing disable CA1000")]
    [InlineData("System.Threading.Thread.Sl" + "eep(1);")]
    [InlineData("await Task.De" + "lay(1);")]
    [InlineData("[Fact(Sk" + "ip = \"flaky\")]")]
    public void Violations_are_found(string line)
    {
        var file = new SourceFile("F.cs", "\n" + line + "\n");

        var uses = FindUses(file, [.. Forbidden, .. ForbiddenOutsideGenerators, .. ForbiddenInTests]);
        Assert.StartsWith("F.cs:2 ", Assert.Single(uses), StringComparison.Ordinal);
        Assert.False(IsCompletedByGenerator(file));
        Assert.True(IsCompletedByGenerator(file with { Text = "    [LoggerMessage" + "(1, LogLevel.Debug, \"it\")]" }));
    }

    [Fact]
    public void Limit_of_columns_is_inclusive()
    {
        Assert.Empty(FindTooWide(CreateFile(MaxColumns)));
        Assert.Equal(["F.cs:1 has 141 columns"], FindTooWide(CreateFile(MaxColumns + 1)));
    }

    private static IReadOnlyList<SourceFile> AllFiles => Repository.Files("*.cs", "src", "tests", "samples");

    private static SourceFile CreateFile(int columns) => new("F.cs", new string('x', columns) + "\n");

    private static bool HasSortedUsings(string text)
    {
        var names = Regex.Matches(text, @"^using ([\w.]+);", RegexOptions.Multiline).Select(match => match.Groups[1].Value).ToList();
        return names.SequenceEqual(
            names.OrderBy(name => name.Split('.')[0] != "System").ThenBy(name => name, StringComparer.OrdinalIgnoreCase));
    }

    private static bool IsCompletedByGenerator(SourceFile file) =>
        Regex.IsMatch(file.Text, @"^\s*\[(LoggerMessage\(|JSImport\(|JSExport\]|JsonSerializable\(|ValueObject<)", RegexOptions.Multiline);

    private static IEnumerable<string> FindTooWide(SourceFile file) =>
        from line in file.Lines
        where line.Line.Length > MaxColumns
        select $"{line.Where} has {line.Line.Length} columns";

    private static IEnumerable<string> FindUses(SourceFile file, (string Pattern, string Why)[] rules) =>
        from line in file.Lines
        from rule in rules
        where Regex.IsMatch(line.Line, rule.Pattern)
        select $"{line.Where} {line.Line.Trim()}: {rule.Why}";
}
