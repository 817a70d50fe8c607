using System.Collections.Generic;
using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RxRaft.Browser;

public sealed class DashboardTests(PublishedSite site) : PageTest(site)
{
    private readonly Dictionary<NodeId, WebApplication> apps = [];

    [Fact]
    public async Task Page_follows_a_fail_over_and_draws_the_latency()
    {
        var addresses = FreePorts.GetEndPoints(1, 2, 3);
        foreach (var id in addresses.Keys) await (apps[id] = CreateNode(id, addresses)).StartAsync();
        var node = apps[new(1)].Services.GetRequiredService<RaftNode<StringMap, KeyValueCommand, Option<string>>>();
        await node.ProposeAsync(new KeyValueCommand.Put("x", "1"));
        var leader = node.Status.Leader.Single();
        await Page.GotoAsync(apps.First(app => app.Key != leader).Value.Urls.Single() + "/raft/dashboard");
        await Expect(Page.Locator("#headline")).ToContainTextAsync($"{leader} leads");

        await apps[leader].StopAsync();

        await Expect(Page.Locator("#headline")).ToContainTextAsync(new Regex($@"^(?!{leader})S\d leads"));
        await Expect(Page.Locator($"#members [data-node={leader}]")).ToHaveAttributeAsync("data-role", "unreachable");
        await Expect(Page.Locator("#elections")).ToContainTextAsync("Election won");
        await Expect(Page.Locator("#chart-disk .plot:not([data-empty]) canvas")).ToBeVisibleAsync();
        await AssertAccessibleAsync("dashboard");
    }

    public override async Task DisposeAsync()
    {
        try
        {
            await base.DisposeAsync();
        }
        finally
        {
            foreach (var app in apps.Values) await app.DisposeAsync();
        }
    }

    private static WebApplication CreateNode(NodeId id, Dictionary<NodeId, IPEndPoint> addresses)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "Raft:AllowInMemoryStorage=true",
            "Urls=http://127.0.0.1:0", "Raft:Cluster=test", $"Raft:Id={id.Value}", $"Raft:Listen={addresses[id]}",
            .. addresses.Select(peer => $"Raft:Peers:{peer.Key.Value}={peer.Value}"),
        ]);
        builder.Logging.ClearProviders();
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), KeyValueStateMachine.Instance);
        var app = builder.Build();
        app.MapRaftDashboard();
        return app;
    }
}
