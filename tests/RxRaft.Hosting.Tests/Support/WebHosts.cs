using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Three web applications on Kestrel, each with a node in memory, both health checks and an endless stream.</summary>
/// <param name="addNode">Adds the node to the services, given its configuration section.</param>
internal sealed class WebHosts(Action<IServiceCollection, IConfiguration> addNode) : IAsyncDisposable
{
    private readonly Dictionary<NodeId, IPEndPoint> addresses = FreePorts.GetEndPoints(1, 2, 3);
    private readonly Dictionary<NodeId, WebApplication> apps = [];
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false });

    public IEnumerable<NodeId> Ids => addresses.Keys;

    public WebApplication this[NodeId id] => apps[id];

    public static async Task WaitUntil(Func<bool> condition) => await WaitUntil(() => Task.FromResult(condition()));

    public static async Task WaitUntil(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TestHosts.MaxWait);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!await condition()) await timer.WaitForNextTickAsync(timeout.Token);
    }

    /// <summary>Starts all applications, waits until they are ready, and returns the leader.</summary>
    public async Task<NodeId> StartAll(params string[] options)
    {
        foreach (var id in Ids) await Start(id, options);
        foreach (var id in Ids) await WaitUntilReady(id);
        return Ids.First(IsLeader);
    }

    /// <summary>Starts an application with blank storage, in place of a running one.</summary>
    /// <param name="id">Its node.</param>
    /// <param name="options">Each as <c>Name=value</c>.</param>
    public async Task Start(NodeId id, params string[] options)
    {
        if (apps.Remove(id, out var old)) await old.DisposeAsync();

        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddFakeLogging();
        addNode(builder.Services, new ConfigurationBuilder().AddCommandLine(
        [
            "Cluster=test", "AllowInMemoryStorage=true", $"Id={id.Value}", $"Listen={addresses[id]}", "MinElectionTimeout=00:00:00.4",
            .. addresses.Select(peer => $"Peers:{peer.Key.Value}={peer.Value}"), .. options,
        ]).Build());
        builder.Services.AddRouting().AddHealthChecks().AddRaftLiveness().AddRaftReadiness();

        var app = apps[id] = builder.Build();
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapGet("/events", async context =>
        {
            await context.Response.WriteAsync("data: open\n\n");
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        });
        await app.StartAsync();
    }

    public RaftNode GetNode(NodeId id) => apps[id].Services.GetRequiredService<RaftNode>();

    public bool IsLeader(NodeId id) => GetNode(id).State.Role is Role.Leader;

    public Task<HttpResponseMessage> Get(NodeId id, string path) =>
        client.GetAsync(new Uri(apps[id].Urls.Single() + path), HttpCompletionOption.ResponseHeadersRead);

    /// <summary>Returns the HTTP status codes of both health endpoints.</summary>
    public async Task<(int Live, int Ready)> Probe(NodeId id)
    {
        using var live = await Get(id, "/live");
        using var ready = await Get(id, "/ready");
        return ((int)live.StatusCode, (int)ready.StatusCode);
    }

    public Task WaitUntilReady(NodeId id) => WaitUntil(async () => await Probe(id) == (200, 200));

    public async Task<HealthReportEntry> CheckReadiness(NodeId id) =>
        (await apps[id].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["raft-ready"];

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        foreach (var app in apps.Values) await app.DisposeAsync();
    }
}
