using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Writer;

/// <summary>The settings in which the nodes of the writer and of the tests differ.</summary>
/// <param name="Listen">A free port on the loopback interface.</param>
public sealed record ShopNodeOptions(string DataDirectory, IPEndPoint Listen)
{
    public Shop Shop { get; init; } = new() { SuspendsTimers = true };

    public Tickets Tickets { get; init; } = new();

    /// <summary>Gets the items of the outbox. Without it, their handler waits until the node stops, so they stay pending.</summary>
    public Action<OutboxItem<Receipt>>? Deliver { get; init; }

    public Action<RaftOptions>? Configure { get; init; }
}

/// <summary>A user's service with a node, the domain, all built-in state machines, and the endpoints for operators.</summary>
public sealed class ShopNode : IAsyncDisposable
{
    public const string Cluster = "shop";

    private const string OperatorPolicy = "operators";

    private readonly WebApplication app;

    private ShopNode(WebApplication app, IPEndPoint address) => (this.app, Address) = (app, address);

    public IPEndPoint Address { get; }

    public IServiceProvider Services => app.Services;

    public IRaftNode Node => Services.GetRequiredService<IRaftNode>();

    public RaftOperations Operations => Services.GetRequiredService<RaftOperations>();

    public IRaftClient<ShopState> Shop => Services.GetRequiredService<IRaftClient<ShopState>>();

    public IRaftClient<TicketCounter> Tickets => Services.GetRequiredService<IRaftClient<TicketCounter>>();

    public static async Task<ShopNode> StartAsync(ShopNodeOptions options)
    {
        // In Development, a single node would accept a changed contract.
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environments.Production });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        builder.UseRaftEarlyStart();

        // The host would otherwise wait for the settings, and so hide why its node cannot read them.
        builder.Configuration["RaftSettings:Ignore"] = "true";
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Critical);
        builder.Services.AddRouting();
        builder.Services.AddAuthorizationBuilder().AddPolicy(OperatorPolicy, policy => policy.RequireAssertion(_ => true));
        builder.Services.AddSingleton(options);
        builder.Services.AddRaft(raft => Configure(raft, options))
            .AddStateMachine(options.Shop, shop => shop
                .AddOutbox<Receipt, ReceiptHandler>(state => state.Receipts, key => new MarkSent(key)))
            .AddStateMachine(options.Tickets)
            .AddLocks()
            .AddWorkers()
            .AddSettings()
            .AddOrleansTables();

        var app = builder.Build();
        app.MapRaft(new() { OperatorPolicy = OperatorPolicy });
        await app.StartAsync();
        return new(app, options.Listen);
    }

    /// <summary>Calls an endpoint for operators, such as <c>settings/history</c>.</summary>
    public async Task<JsonNode> GetAsync(string endpoint)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var json = await http.GetStringAsync($"{app.Urls.Single()}/raft/{endpoint}");
        return JsonNode.Parse(json)!;
    }

    public async ValueTask DisposeAsync()
    {
        // This ends the waiting handlers, which the node would otherwise drain first.
        app.Lifetime.StopApplication();
        await app.StopAsync();
        await app.DisposeAsync();
    }

    private static void Configure(RaftOptions raft, ShopNodeOptions options)
    {
        raft.Cluster = Cluster;
        raft.Id = 1;
        raft.Listen = $"{options.Listen}";
        raft.Peers["1"] = raft.Listen;
        raft.DataDirectory = options.DataDirectory;
        raft.Storage = raft.Storage with { SegmentBytes = 32 << 10 };
        raft.RequestTimeout = TimeSpan.FromSeconds(30);
        raft.Protocol = raft.Protocol.WithElectionTimeout(TimeSpan.FromMilliseconds(200)) with
        {
            IdempotencyKeyLifetime = TimeSpan.FromDays(1),
        };
        options.Configure?.Invoke(raft);
    }

    private sealed class ReceiptHandler(ShopNodeOptions options, IHostApplicationLifetime host) : IOutboxHandler<Receipt>
    {
        public Task HandleAsync(OutboxItem<Receipt> item, WorkContext context, CancellationToken cancellationToken)
        {
            if (options.Deliver is null) return new TaskCompletionSource().Task.WaitAsync(host.ApplicationStopping);

            options.Deliver(item);
            return Task.CompletedTask;
        }
    }
}
