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
    public void Three_seeds_find_at_least_ten_mistakes()
    {
        var missed = Mistake.All.Where(mistake => !IsFound(mistake, yields: false)).Select(mistake => mistake.Description).ToList();

        Assert.True(Mistake.All.Count - missed.Count >= 10, $"Seeds 1 to 3 miss: {string.Join("; ", missed)}");
    }

    [Theory, MemberData(nameof(WithoutFence))]
    public void Missing_fence_is_found_if_the_database_only_yields(string mistake) => Assert.True(IsFound(Find(mistake), yields: true));

    [Theory, MemberData(nameof(All))]
    public void Right_form_passes(string mistake) => Assert.Empty(Find(mistake).Run(seed: 1, isRight: true).Failures);

    private static Mistake Find(string description) => Mistake.All.Single(mistake => mistake.Description == description);

    private static bool IsFound(Mistake mistake, bool yields) =>
        Seeds.Any(seed => mistake.IsFoundBy(mistake.Run(seed, isRight: false, yields)));
}
