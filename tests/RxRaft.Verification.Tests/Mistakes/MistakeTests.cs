using System.IO;
using System.Linq;
using RxRaft.Verification.Mistakes;

namespace RxRaft.Tests;

/// <summary>The three seeds of the template find the usual mistakes. The nightly run tries many more seeds on the right forms.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class MistakeTests
{
    private static readonly ulong[] Seeds = [1, 2, 3];

    public static TheoryData<string> All => [.. Mistake.All.Select(mistake => mistake.Description)];

    public static TheoryData<string> WithoutFence => [.. Pollers.WithoutFence.Select(mistake => mistake.Description)];

    [Fact]
    public void Three_seeds_find_at_least_ten_mistakes_and_the_guide_says_which()
    {
        var guide = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "swarm.md"));

        var found = Mistake.All.Where(mistake => IsFound(mistake, yields: false)).ToList();

        Assert.InRange(found.Count, 10, Mistake.All.Count);
        Assert.All(Mistake.All, mistake =>
            Assert.Contains($"| {mistake.Description} | {(found.Contains(mistake) ? "yes" : "no")} |", guide, StringComparison.Ordinal));
    }

    [Theory, MemberData(nameof(WithoutFence))]
    public void Missing_fence_is_found_if_the_database_only_yields(string mistake) => Assert.True(IsFound(Find(mistake), yields: true));

    [Theory, MemberData(nameof(All))]
    public void Right_form_passes(string mistake) => Assert.Empty(Find(mistake).Run(seed: 1, isRight: true).Failures);

    private static Mistake Find(string description) => Mistake.All.Single(mistake => mistake.Description == description);

    private static bool IsFound(Mistake mistake, bool yields) =>
        Seeds.Any(seed => mistake.IsFoundBy(mistake.Run(seed, isRight: false, yields)));
}
