using System.Linq;

namespace RxRaft.Architecture;

/// <summary>The switches of the benchmark <c>ablation</c>, which CI does not run, match the sources.</summary>
public sealed class OptimizationTests
{
    [Fact]
    public void Each_switch_matches_one_place_in_the_sources()
    {
        var blocks = Repository.Read("tests/benchmarks/RxRaft.Benchmarks/optimizations.txt").Trim().Split("\n\n")[1..];
        var edits = blocks.SelectMany(block => block.Split('\n', StringSplitOptions.TrimEntries)[2..].Chunk(3))
            .Select(lines => (File: lines[0], Text: lines[1])).ToList();

        Assert.NotEmpty(edits);
        Findings.None(edits.Where(edit => Repository.Read(edit.File).Split(edit.Text).Length != 2)
            .Select(edit => $"{edit.File} must contain '{edit.Text}' exactly once"));
    }
}
