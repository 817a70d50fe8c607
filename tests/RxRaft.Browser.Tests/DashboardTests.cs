using System.Collections.Generic;
using System.Net;
using System.Text.RegularExpressions;
using System.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Browser;

public sealed class DashboardTests(PublishedSite site) : PageTest(site)
{
    private readonly Dictionary<NodeId, WebApplication> apps = [];

    [Fact]
    public async Task Page_follows_a_fail_over_and_draws_the_latency()
    {
        var addresses = FreePorts.GetEndPoints(1, 2, 3);
        foreach (var id in addresses.Keys) await (apps[id] = CreateNode(id, addresses)).StartAsync();
        var node = apps[new(1)].Services.GetRequiredService<IRaftNode>();
        await node.GetClient<StringMap>().ProposeAsync(new KeyValueCommand.Put("x", "1"));
        var leader = node.Status.Leader!.Value;
        await Page.GotoAsync(apps.First(app => app.Key != leader).Value.Urls.Single() + "/raft/dashboard");
        await Expect(Page.Locator("#headline")).ToContainTextAsync($"{leader} leads");

        await apps[leader].StopAsync();

        await Expect(Page.Locator("#headline")).ToContainTextAsync(new Regex($@"^(?!{leader})S\d leads"));
        await Expect(Page.Locator($"#members [data-node={leader}]")).ToHaveAttributeAsync("data-role", "unreachable");
        await Expect(Page.Locator("#elections")).ToContainTextAsync("Election won");
        await Expect(Page.Locator("#chart-disk .plot:not([data-empty]) canvas")).ToBeVisibleAsync();
        await AssertAccessibleAsync("dashboard");
    }

    [Fact]
    public async Task Timeline_shows_how_the_occurrences_of_each_job_have_ended()
    {
        var app = apps[new(1)] = CreateNode(new(1), FreePorts.GetEndPoints(1), raft => raft
            .AddJob<Import>("import", "* * * * * *", configure: job => job.MaxAttempts = 1)
            .AddJob<Import>("invoices", "0 3 29 2 *"));
        await app.StartAsync();
        await Page.GotoAsync(app.Urls.Single() + "/raft/dashboard");
        var import = Page.Locator("#jobs [data-job=import]");

        await Expect(import.Locator("rect.completed").First).ToBeVisibleAsync();
        await Expect(import.Locator("rect.given-up title").First).ToContainTextAsync("last failure: FormatException");
        await Expect(import.Locator("rect.skipped").First).ToBeVisibleAsync();

        await app.Services.GetRequiredService<RaftOperations>().PauseJobAsync("invoices", "<ada>");
        await Expect(Page.Locator("#jobs [data-job=invoices] .state")).ToContainTextAsync("paused by <ada>");
        await AssertAccessibleAsync("jobs");
    }

    public override async ValueTask DisposeAsync()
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

    private static WebApplication CreateNode(NodeId id, Dictionary<NodeId, IPEndPoint> addresses, Action<RaftBuilder>? add = null)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "Raft:AllowInMemoryStorage=true",
            "Urls=http://127.0.0.1:0", "Raft:Cluster=test", $"Raft:Id={id.Value}", $"Raft:Listen={addresses[id]}",
            .. addresses.Select(peer => $"Raft:Peers:{peer.Key.Value}={peer.Value}"),
        ]);
        builder.Logging.ClearProviders();
        var raft = builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(KeyValueStateMachine.Instance);
        add?.Invoke(raft);
        builder.Services.AddAuthorizationBuilder().AddPolicy("all", policy => policy.RequireAssertion(_ => true));
        var app = builder.Build();
        app.MapRaftDashboard(new() { DataPolicy = "all" });
        return app;
    }

    /// <summary>Of five runs, one fails, and one is skipped while it runs.</summary>
    private sealed class Import(RaftOperations operations) : IScheduledJob
    {
        private static int runs;

        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => (Interlocked.Increment(ref runs) % 5) switch
        {
            2 => throw new FormatException(),
            3 => operations.SkipJobAsync("import", run.Occurrence, "ada", cancellationToken),
            _ => Task.CompletedTask,
        };
    }
}
