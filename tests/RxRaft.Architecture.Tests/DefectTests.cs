using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Architecture;

/// <summary>The list of planted defects matches the sources.</summary>
public sealed class DefectTests
{
    private static readonly Seq<Defect> Defects =
        Defect.ParseList(Repository.Read("tests/verification/RxRaft.Verification/Defects/defects.txt"));

    [Fact]
    public void List_contains_at_least_sixty_defects_in_order() =>
        Assert.Equal(Enumerable.Range(1, Math.Max(60, Defects.Count)), Defects.Map(defect => defect.Number));

    [Fact]
    public void Each_defect_matches_one_line_of_the_sources() => Findings.None(Defects.AsEnumerable().SelectMany(FindMismatch));

    [Fact]
    public void Each_defect_is_listed_once() =>
        Assert.Equal(Defects.Count, Defects.Map(defect => (defect.File, defect.Original, defect.Replacement)).Distinct().Count);

    [Theory]
    [InlineData("a line", "does not contain 'a line'")]
    [InlineData("twice", "contains 'twice' more than once")]
    public void Defect_that_does_not_match_its_file_is_rejected(string original, string message) => Assert.Contains(
        message, Assert.Throws<FormatException>(() => (Defects[0] with { Original = original }).ApplyTo("twice, twice")).Message);

    [Theory]
    [InlineData("1. x\n- y\n", "1. x / - y")]
    [InlineData("1. x\n  f.cs\n- y\n+ z\n? unknown", "1. x /   f.cs / - y / + z / ? unknown")]
    public void Malformed_defect_is_rejected(string text, string lines) =>
        Assert.Contains($"not a defect: '{lines}'", Assert.Throws<FormatException>(() => Defect.ParseList(text)).Message);

    [Fact]
    public void Each_defect_names_one_test_that_exists() => Findings.None(
        from project in Defects.GroupBy(defect => defect.TestProject)
        let sources = string.Concat(Repository.Files("*.cs", $"tests/{project.Key}").Select(file => file.Text))
        from defect in project
        where !Declares(sources, defect.Test)
        select $"{defect}: {project.Key} has no test {defect.Test}");

    private static bool Declares(string sources, string test) => test.Split('.') is [var type, var method]
        && sources.Contains($" class {type}", StringComparison.Ordinal) && sources.Contains($" {method}(", StringComparison.Ordinal);

    private static string[] FindMismatch(Defect defect)
    {
        try
        {
            defect.ApplyTo(Repository.Read(defect.File));
            return [];
        }
        catch (FormatException error)
        {
            return [error.Message];
        }
    }
}
