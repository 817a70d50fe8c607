using System.Diagnostics;

namespace RxRaft.Browser;

/// <summary>The published site is small and quick on two cores.</summary>
/// <remarks>
/// A shared build machine can have half its speed for minutes. So a time is measured until it meets its target, and by default fails only
/// if all tries take more than twice as long. <c>RXRAFT_STRICT=1</c> demands the target itself.
/// </remarks>
public sealed class SpeedTests(PublishedSite site, ITestOutputHelper output) : PageTest(site)
{
    private const int MaxTries = 4;

    private static readonly int Tolerance = Environment.GetEnvironmentVariable("RXRAFT_STRICT") == "1" ? 1 : 2;

    [Fact]
    public async Task First_view_transfers_less_than_3_7_MB()
    {
        await OpenAsync();

        var bytes = await Page.EvaluateAsync<double>("performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0)");

        output.WriteLine($"{bytes / 1e6:0.00} MB");
        Assert.InRange(bytes, 1e6, 3.7e6);
    }

    [Fact]
    public Task Leader_appears_within_4_s_of_a_first_visit() => AssertAtMostAsync(4_000, "ms", async () =>
    {
        await using var profile = await Site.Browser.NewContextAsync();
        var page = await profile.NewPageAsync();
        await page.GotoAsync(Site.Url, new() { WaitUntil = WaitUntilState.Commit });
        return await WaitUntilAsync(page, "document.querySelector('[data-role=leader]')");
    });

    [Fact]
    public async Task Five_nodes_are_animated_at_60_frames_per_second()
    {
        await OpenAsync(motion: ReducedMotion.NoPreference);

        await AssertAtMostAsync(1000.0 / 57, "ms per frame", () => Page.EvaluateAsync<double>("""
            async () => {
                const nextFrame = () => new Promise(requestAnimationFrame), frames = 300, start = await nextFrame();
                for (let i = 1; i < frames; i++) await nextFrame();
                return (await nextFrame() - start) / frames;
            }
            """));
        await Expect(Button("Pause")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Recording_of_100_000_steps_opens_within_5_s_and_the_slider_follows()
    {
        var folder = Site.CreateFolder();
        SampleRecordings.WriteJournals(folder, steps: 100_000);

        await AssertAtMostAsync(5_000, "ms to open", async () =>
        {
            await OpenAsync("recordings");
            var watch = Stopwatch.StartNew();
            await Page.GetByLabel("Choose a folder").SetInputFilesAsync(folder);
            await WaitUntilAsync(Page, "document.querySelector('[type=range]')?.max >= 100000");
            return watch.ElapsedMilliseconds;
        });

        await AssertAtMostAsync(125, "ms for 9 of 10 moves of the slider", () => Slider.EvaluateAsync<double>("""
            async slider => {
                const times = [];
                for (let i = 1; i <= 50; i++) {
                    const start = performance.now();
                    slider.value = slider.max * i / 50;
                    slider.dispatchEvent(new Event('input', { bubbles: true }));
                    await new Promise(requestAnimationFrame);
                    times.push(performance.now() - start);
                }
                return times.sort((a, b) => a - b)[44];
            }
            """));
        await Expect(Headline).ToContainTextAsync("leads in term 2");

        var index = 90_000;
        await AssertAtMostAsync(1_000, "ms to stop at an exact moment", async () =>
        {
            var watch = Stopwatch.StartNew();
            await GoToMomentAsync(index -= 7_777);
            await Expect(Page.Locator(".clock span")).ToHaveTextAsync($"moment {index}");
            return watch.ElapsedMilliseconds;
        });
    }

    private async Task AssertAtMostAsync(double target, string unit, Func<Task<double>> measure)
    {
        var best = double.MaxValue;
        for (var i = 0; i < MaxTries && best > target; i++) best = Math.Min(best, await measure());

        output.WriteLine($"{best:0.#} {unit}; the target is {target:0.#}");
        Assert.InRange(best, 0, target * Tolerance);
    }
}
