using Examples.Composing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples;

public sealed class HostingExamples
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Leader_service_runs_in_a_service_that_elects_leaders()
    {
        var store   = new Store();
        var builder = CreateBuilder();

        // begin-snippet: hosting-example
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"))      // elects a leader
            .AddLeaderService<Cleaner>();                                       // runs on the leader only
        builder.Services.AddHealthChecks().AddRaft();
        // end-snippet

        builder.Services.AddSingleton(store);
        using var host = builder.Build();
        await host.StartAsync();
        Assert.True(await store.FirstToken.Task.WaitAsync(Limit) > 0);
        await host.StopAsync();
    }

    [Fact]
    public async Task Leader_service_proposes_to_the_replicated_state_machine()
    {
        var balance = new TaskCompletionSource<long>();
        var builder = CreateBuilder();

        // begin-snippet: readme-run-it
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"))
            .AddStateMachine(new Ledger())
            .AddLeaderService<Payday>();                                        // runs on the leader only
        builder.Services.AddHealthChecks().AddRaft();
        // end-snippet

        builder.Services.AddSingleton(balance);
        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal(70, await balance.Task.WaitAsync(Limit));
        await host.StopAsync();
    }

    [Fact]
    public async Task Endpoints_protect_the_status_and_the_backup()
    {
        var builder = WebApplication.CreateSlimBuilder([.. CreateArguments(), "--urls=http://127.0.0.1:0"]);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));

        // begin-snippet: endpoints-during-start
        builder.UseRaftEarlyStart();
        // end-snippet

        // begin-snippet: endpoints
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireRole("operator"));
        var app = builder.Build();
        app.MapRaft(new() { OperatorPolicy = "operators" });
        // end-snippet

        // begin-snippet: endpoints-requests-that-cluster-cannot-serve
        app.UseRaftProblems();
        // end-snippet

        // begin-snippet: monitoring-dashboard
        app.MapRaftDashboard();       // the page /raft/dashboard
        // end-snippet

        await using var running = app;
        await app.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };
        Assert.Equal(403, (int)(await client.GetAsync("/raft")).StatusCode);
        Assert.Equal(403, (int)(await client.GetAsync("/raft/dashboard")).StatusCode);
        Assert.Equal(403, (int)(await client.GetAsync("/raft/backup")).StatusCode);
    }

    [Fact]
    public async Task Hosted_service_waits_for_the_node_and_proposes()
    {
        var builder = CreateBuilder();
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Bank());
        builder.Services.AddHostedService<Teller>();
        using var host = builder.Build();
        await host.StartAsync();

        await host.Services.GetServices<IHostedService>().OfType<Teller>().Single().ExecuteTask!.WaitAsync(Limit);

        var bank = host.Services.GetRequiredService<IRaftClient<Balances>>();
        Assert.Equal(100, await bank.ReadAsync(Bank.Total));
        await host.StopAsync();
    }

    [Fact]
    public async Task Web_application_without_a_leader_is_live_but_not_ready()
    {
        var builder = WebApplication.CreateSlimBuilder([.. CreateArguments(), "--Raft:Join=true", "--urls=http://127.0.0.1:0"]);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));

        // begin-snippet: monitoring-health-checks
        builder.Services.AddHealthChecks().AddRaftLiveness().AddRaftReadiness();
        await using var app = builder.Build();
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });       // 503: restart the process
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });     // 503: send no requests
        // end-snippet

        await app.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };
        Assert.Equal(200, (int)(await client.GetAsync("/live")).StatusCode);
        Assert.Equal(503, (int)(await client.GetAsync("/ready")).StatusCode);
    }

    /// <summary>A host for a cluster of one node, without an address that another test could have.</summary>
    private static HostApplicationBuilder CreateBuilder() => Host.CreateApplicationBuilder(CreateArguments());

    private static string[] CreateArguments()
    {
        var address = FreeAddresses.Take(1)[0];
        return
        [
            "--Raft:AllowInMemoryStorage=true",
            "--Raft:Cluster=bank", "--Raft:Id=1", $"--Raft:Listen={address}", $"--Raft:Peers:1={address}",
            "--Raft:MinElectionTimeout=00:00:00.150",
        ];
    }

    // begin-snippet: leader-work-example
    public sealed class Cleaner(Store store, WorkContext work) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (!stoppingToken.IsCancellationRequested)
                await store.CleanAsync(work.FencingToken, stoppingToken);
        }
    }
    // end-snippet

    public sealed class Teller(IRaftClient<Balances> bank) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var balance = await bank.ProposeAsync(new Deposit("ada", 100), stoppingToken);      // applied exactly once
            var total   = await bank.ReadAsync(Bank.Total, stoppingToken);                      // linearizable
            Console.WriteLine($"balance {balance} of {total}");
        }
    }

    public sealed class Store
    {
        public TaskCompletionSource<long> FirstToken { get; } = new();

        public async Task CleanAsync(long fencingToken, CancellationToken cancellationToken)
        {
            FirstToken.TrySetResult(fencingToken);
            var cancelled = new TaskCompletionSource();
            await using var registration = cancellationToken.Register(cancelled.SetResult);
            await cancelled.Task;
        }
    }

    private sealed class Payday(IRaftClient<Accounts> ledger, TaskCompletionSource<long> balance) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
            balance.TrySetResult(await ledger.ProposeAsync(new Transfer("ada", "bob", 30), stoppingToken));
    }
}
