using System.Collections.Concurrent;
using System.Globalization;
using System.IO;
using Deque.AxeCore.Playwright;

namespace RxRaft.Browser;

/// <summary>A test with a fresh browser profile, which fails if the page reports an error. Only one runs at a time.</summary>
[Collection(nameof(PublishedSite))]
public abstract class PageTest(PublishedSite site) : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> errors = new();

    protected PublishedSite Site => site;

    protected IPage Page { get; private set; } = null!;

    protected ILocator Headline => Page.Locator(".cluster h2");

    protected ILocator Slider => Page.GetByRole(AriaRole.Slider);

    protected ILocator Leader => Page.Locator(".raft-node[data-role=leader]");

    protected ILocator ErrorNotice => Page.Locator(".notices .alert-danger");

    public virtual async ValueTask InitializeAsync()
    {
        SetDefaultExpectTimeout(30_000);
        Page = await site.Browser.NewPageAsync(new() { ViewportSize = new() { Width = 1280, Height = 800 } });
        Page.PageError += (_, error) => errors.Enqueue(error);
        Page.Console += (_, message) => { if (message.Type == "error") errors.Enqueue(message.Text); };
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await Page.CloseAsync();
        Assert.True(errors.IsEmpty, string.Join('\n', errors));
    }

    /// <summary>Loads the site anew. With reduced motion, time stands still until the test plays.</summary>
    protected async Task OpenAsync(string fragment = "", ReducedMotion motion = ReducedMotion.Reduce)
    {
        await Page.EmulateMediaAsync(new() { ReducedMotion = motion });
        await Page.GotoAsync("about:blank");
        await Page.GotoAsync($"{site.Url}#{fragment}");
        await Page.Locator(".viewer, .page").WaitForAsync();
    }

    /// <summary>Waits for a JavaScript condition, and returns the milliseconds since the page began to load.</summary>
    /// <remarks>Playwright's own wait needs <c>eval</c>, which the Content-Security-Policy of the pages forbids.</remarks>
    protected static Task<double> WaitUntilAsync(IPage page, string condition) => page.EvaluateAsync<double>(
        $"async () => {{ while (!({condition})) await new Promise(requestAnimationFrame); return performance.now(); }}")
        .WaitAsync(TimeSpan.FromMinutes(1));

    protected ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    protected ILocator Node(string name) => Page.Locator($".raft-node[data-node={name}]");

    protected async Task<int> GetMomentAsync() => int.Parse(await Slider.InputValueAsync(), CultureInfo.InvariantCulture);

    protected Task GoToMomentAsync(int index) => Slider.FillAsync(index.ToString(CultureInfo.InvariantCulture));

    /// <summary>Checks a view in light and dark, on a desktop and a phone. <c>RXRAFT_SCREENSHOTS</c> names a folder for pictures.</summary>
    protected async Task AssertAccessibleAsync(string view)
    {
        foreach (var scheme in new[] { ColorScheme.Light, ColorScheme.Dark })
        {
            foreach (var width in new[] { 390, 1280 })
            {
                await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
                await Expect(Page.Locator("html")).ToHaveAttributeAsync("data-bs-theme", scheme == ColorScheme.Dark ? "dark" : "light");
                await Page.SetViewportSizeAsync(width, 800);
                await WaitUntilAsync(Page, "document.documentElement.scrollWidth <= innerWidth && !document.getAnimations().length");
                if (Environment.GetEnvironmentVariable("RXRAFT_SCREENSHOTS") is { } folder)
                    await Page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{view}-{scheme}-{width}.png"), FullPage = true });

                var violations = (await Page.RunAxe()).Violations.Select(rule => $"{rule.Help}: {rule.Nodes[0].Html}").ToList();
                Assert.True(violations.Count == 0, $"{view}, {scheme}, {width} pixels:\n{string.Join('\n', violations)}");
            }
        }
    }
}
