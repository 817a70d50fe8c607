namespace RxRaft.Browser;

/// <summary>The published code computes in the browser what it computes on the desktop.</summary>
public sealed class DesktopComparisonTests(PublishedSite site) : PageTest(site)
{
    private const string Checks =
        "(await getDotnetRuntime(0).getAssemblyExports('RxRaft.Samples.Playground')).RxRaft.Samples.Playground.RuntimeChecks";

    public static TheoryData<int, int> Runs => new() { { 5 * CampaignSeeds.Count, 0 }, { 3, 15 } };

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task Final_states_are_those_of_the_desktop(int seeds, int seconds)
    {
        // A page has only one thread, so two pages share the seeds.
        await using var profile = await Site.Browser.NewContextAsync();
        var secondPage = await profile.NewPageAsync();
        await secondPage.GotoAsync($"{Site.Url}#lessons");
        await OpenAsync("lessons");
        await secondPage.Locator(".viewer, .page").WaitForAsync();

        await Task.WhenAll(CompareAsync(Page, remainder: 0), CompareAsync(secondPage, remainder: 1));

        async Task CompareAsync(IPage page, int remainder)
        {
            foreach (var chunk in Enumerable.Range(1, seeds).Where(seed => seed % 2 == remainder).Chunk(50))
            {
                var inBrowser = page.EvaluateAsync<string[]>(
                    $"async ([seeds, seconds]) => {{ const all = {Checks}; return seeds.map(seed => all.GetFingerprint(seed, seconds)); }}",
                    new object[] { chunk, seconds });
                var onDesktop = chunk.Select(seed => SelfCheck.GetFingerprint((ulong)seed, seconds)).ToArray();

                Assert.Equal(Enumerable.Zip(chunk, onDesktop), Enumerable.Zip(chunk, await inBrowser));
            }
        }
    }

    [Fact]
    public async Task Nodes_without_a_scheduler_work()
    {
        await OpenAsync("lessons");

        var value = await Page.EvaluateAsync<string>($"async () => await {Checks}.RunNodesAsync()").WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("leader", value);
    }
}
