using System.Net;
using System.Net.Http;
using System.Threading;
using FeatureFlags;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Tool;

/// <summary>Operators reach a node while a hosted service keeps its application from starting.</summary>
public sealed class SlowStartTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Only_the_endpoints_for_operators_answer_until_all_services_have_started()
    {
        var (ports, service) = (FreePorts.GetPorts(3), new WaitingService());
        var directory = Directory.CreateTempSubdirectory("rxraft-");
        var url = $"http://127.0.0.1:{ports[0]}";
        var builder = WebApplication.CreateBuilder(
        [
            $"Urls={url}", "hostBuilder:reloadConfigOnChange=false", "Logging:Console:LogLevel:Default=None", "Raft:Cluster=flags",
            "Raft:Id=1", $"Raft:Listen=127.0.0.1:{ports[1]}", $"Raft:DataDirectory={directory.FullName}",
            $"Raft:Peers:1=127.0.0.1:{ports[1]}", $"Raft:Peers:2=127.0.0.1:{ports[2]}",
        ]);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new FlagStore());
        builder.Services.AddHostedService(_ => service).AddAuthorizationBuilder().AddPolicy("all", all => all.RequireAssertion(_ => true));
        await using var app = builder.UseRaftEarlyStart().Build();
        app.MapGroup("/admin").MapRaft(new() { OperatorPolicy = "all" });
        app.MapGet("/own/{*rest}", () => "own");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var start = app.StartAsync();
        await WaitUntil(async () => (await Run("status")).Output.Contains("no leader", StringComparison.Ordinal));
        (await Run("snapshot")).Fails(ExitCode.Refused, "Rejected");
        foreach (var path in new[] { "own", "own/raft/1", "unknown" })
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync($"{url}/{path}")).StatusCode);

        service.Quorum.SetResult();
        await start;
        Assert.Equal("own", await http.GetStringAsync($"{url}/own"));
        await app.StopAsync();
        directory.Delete(recursive: true);

        Task<ToolRun> Run(string command) => ToolRun.Run(command, "--url", $"{url}/admin/raft");
    }

    [Fact]
    public async Task Early_requests_pass_the_middleware_and_the_policies_also_before_the_node_starts()
    {
        var (ports, service) = (FreePorts.GetPorts(2), new WaitingService { DelaysNode = true });
        var url = $"http://127.0.0.1:{ports[0]}";
        var builder = WebApplication.CreateSlimBuilder(
        [
            $"Urls={url}", "hostBuilder:reloadConfigOnChange=false", "Logging:Console:LogLevel:Default=None", "Raft:Cluster=flags",
            "Raft:Id=1", $"Raft:Listen=127.0.0.1:{ports[1]}", $"Raft:Peers:1=127.0.0.1:{ports[1]}", "Raft:AllowInMemoryStorage=true",
        ]).UseRaftEarlyStart();
        builder.Services.AddHostedService(_ => service).AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new FlagStore());
        builder.Services.AddAuthorizationBuilder().AddPolicy("nobody", nobody => nobody.RequireAssertion(_ => false))
            .AddPolicy("anybody", anybody => anybody.RequireAssertion(_ => true));
        await using var app = builder.Build();
        app.Use((context, next) => context.Request.QueryString.HasValue ? Results.StatusCode(418).ExecuteAsync(context) : next(context));
        app.MapRaft(new() { OperatorPolicy = "nobody", StatusPolicy = "anybody" });
        app.MapRaftDashboard();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var start = app.StartAsync();
        await service.Started.Task;

        foreach (var (path, status) in new[] { ("", 503), ("/dashboard", 503), ("/backup", 403), ("?blocked", 418) })
            Assert.Equal((path, status), (path, (int)(await http.GetAsync($"{url}/raft{path}")).StatusCode));
        service.Quorum.SetResult();
        await start;
        await app.StopAsync();
    }

    [Fact]
    public async Task Silo_whose_endpoints_would_wait_for_a_quorum_is_refused()
    {
        var builder = WebApplication.CreateSlimBuilder(["hostBuilder:reloadConfigOnChange=false"]);
        builder.Services.AddKeyedSingleton<RaftStateMachine>("orleans-silo", new FlagStore()).AddRaft(_ => { });
        await using var app = builder.Build();

        Assert.Contains("builder.UseRaftEarlyStart()", Assert.Throws<InvalidOperationException>(() => app.MapRaft()).Message);
    }

    private sealed class WaitingService : IHostedLifecycleService
    {
        public bool DelaysNode { get; init; }

        public TaskCompletionSource Quorum { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartingAsync(CancellationToken cancellationToken) => DelaysNode ? StartAsync(cancellationToken) : Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Started.TrySetResult();
            return Quorum.Task.WaitAsync(cancellationToken);
        }

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
