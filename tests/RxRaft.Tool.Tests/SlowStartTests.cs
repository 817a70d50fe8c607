using System.Net;
using System.Net.Http;
using System.Threading;
using FeatureFlags;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Tool;

/// <summary>Operators reach a node while a hosted service keeps its application from starting.</summary>
public sealed class SlowStartTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait(Category.Name, Category.Slow)]
    public async Task Only_the_endpoints_for_operators_answer_until_all_services_have_started(bool isGroup)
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
        if (isGroup) AddGroup(new Flags());
        else builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Flags());
        builder.Services.AddHostedService(_ => service).AddAuthorizationBuilder().AddPolicy("all", all => all.RequireAssertion(_ => true));
        await using var app = builder.Build();
        app.MapGroup("/admin").MapRaft(new() { OperatorPolicy = "all" });
        app.MapGet("/own", () => "own");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var start = app.StartAsync();
        await Replicas.WaitUntil(async () => (await Run("status")).Output.Contains("no leader", StringComparison.Ordinal));
        (await Run("snapshot")).Fails(ExitCode.Refused, "Rejected");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync($"{url}/own")).StatusCode);

        service.Quorum.SetResult();
        await start;
        Assert.Equal("own", await http.GetStringAsync($"{url}/own"));
        await app.StopAsync();
        directory.Delete(recursive: true);

        Task<ToolRun> Run(string command) => ToolRun.Run(command, "--url", $"{url}/admin/raft");

        void AddGroup<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> machine) => builder.Services
            .AddRaftGroup<RaftGroupOptions, TState, TCommand, TResult>("flags", machine, (node, _) => node.ServeClients())
            .Configure(options => options.ReadFrom(new ConfigurationBuilder().AddCommandLine(
            [
                "Cluster=flags", "Name=a", $"DataDirectory={directory.FullName}", "Voters:1:Name=a", "Voters:2:Name=b",
                $"Voters:1:Address=127.0.0.1:{ports[1]}", $"Voters:2:Address=127.0.0.1:{ports[2]}",
            ]).Build()));
    }

    private sealed class WaitingService : IHostedService
    {
        public TaskCompletionSource Quorum { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken) => Quorum.Task.WaitAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
