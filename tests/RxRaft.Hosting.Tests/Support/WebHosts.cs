using System.Linq;
using System.Net.Http;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Three web applications on Kestrel, each with a node in memory, both health checks and an endless stream.</summary>
internal sealed class WebHosts : HostCluster
{
    private readonly Action<IServiceCollection, IConfiguration> addNode;
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false });

    /// <param name="addNode">Adds the node to the services, given its configuration section.</param>
    public WebHosts(Action<IServiceCollection, IConfiguration> addNode) : base(count: 3)
    {
        this.addNode = addNode;
        Options["MinElectionTimeout"] = "00:00:00.4";
    }

    /// <summary>Starts all applications, and waits until they are ready.</summary>
    public override async Task StartAll(params string[] options)
    {
        await base.StartAll(options);
        foreach (var id in Ids) await WaitUntilReady(id);
    }

    public Task<HttpResponseMessage> Get(NodeId id, string path) =>
        client.GetAsync(new Uri(((WebApplication)GetHost(id)).Urls.Single() + path), HttpCompletionOption.ResponseHeadersRead);

    /// <summary>Returns the HTTP status codes of both health endpoints.</summary>
    public async Task<(int Live, int Ready)> Probe(NodeId id)
    {
        using var live = await Get(id, "/live");
        using var ready = await Get(id, "/ready");
        return ((int)live.StatusCode, (int)ready.StatusCode);
    }

    public Task WaitUntilReady(NodeId id) => WaitUntil(async () => await Probe(id) == (200, 200));

    public async Task<HealthReportEntry> CheckReadiness(NodeId id) =>
        (await GetService<HealthCheckService>(id).CheckHealthAsync()).Entries["raft-ready"];

    public override ValueTask DisposeAsync()
    {
        client.Dispose();
        return base.DisposeAsync();
    }

    protected override IHost CreateHost(string[] arguments)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { Args = arguments });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddFakeLogging();
        addNode(builder.Services, builder.Configuration.GetSection("Raft"));
        builder.Services.AddRouting().AddHealthChecks().AddRaftLiveness().AddRaftReadiness();

        var app = builder.Build();
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapGet("/events", async context =>
        {
            await context.Response.WriteAsync("data: open\n\n");
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        });
        return app;
    }
}
