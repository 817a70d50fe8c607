namespace RxRaft.Browser;

/// <summary>The manual's <c>search.js</c> depends on the messages of docfx's search, which a new version of docfx may change.</summary>
public sealed class ManualSearchTests(PublishedSite site) : PageTest(site)
{
    [Theory]
    [InlineData("how do I fence a database", "guides/databases")]
    [InlineData("why is my node not ready", "operations/runbook")]
    [InlineData("Limits:MaxStateBytes", "reference/options")]
    [InlineData("IRaftClient", "reference/api/RxRaft.IRaftClient-1")]
    public async Task Right_page_is_among_the_first_three_results(string query, string path)
    {
        var manual = await Site.GetManualUrlAsync();
        await Page.GotoAsync(manual);
        await WaitUntilAsync(Page, "window.docfx?.searchReady");

        await Page.FillAsync("#search-query", query);
        await WaitUntilAsync(Page, "window.docfx.searchResultReady");

        var found = await Page.Locator(".sr-item .item-title a").EvaluateAllAsync<string[]>("links => links.map(link => link.pathname)");
        Assert.Contains($"/manual/{path}.html", found.Take(3));
    }
}
