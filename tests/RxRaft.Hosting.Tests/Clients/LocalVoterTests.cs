using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;
using RxRaft.Hosting;
using RxRaft.Hosting.NamedMachines;
using ListClient = RxRaft.TestSupport.PlainClient<LanguageExt.Arr<string>, string, int>;

namespace RxRaft.Client;

/// <summary>In Development and in tests, a client needs no cluster.</summary>
public sealed class LocalVoterTests
{
    [Fact]
    public async Task Singleton_service_runs_and_one_warning_says_that_nothing_is_shared()
    {
        using var host = Create(Environments.Development, AddSingleton);

        await RunSingleton(host);

        var warning = Assert.Single(host.Services.GetFakeLogCollector().GetSnapshot(), log => log.Level >= LogLevel.Warning);
        Assert.StartsWith("The Raft client has no Cluster and no Addresses, and the environment is Development", warning.Message);
        Assert.EndsWith("It shares no lock, work or state with any other process", warning.Message);
    }

    [Fact]
    public async Task Application_is_healthy_as_soon_as_it_has_started()
    {
        using var host = Create(Environments.Development, AddSingleton);
        await host.StartAsync().WaitAsync(MaxWait);

        Assert.Equal(HealthStatus.Healthy, (await Get<HealthCheckService>(host).CheckHealthAsync()).Status);
    }

    /// <remarks>The database of a developer outlives the voter, and its fences reject lower tokens.</remarks>
    [Fact]
    public async Task Next_start_has_a_higher_fencing_token()
    {
        using IHost first = Create(Environments.Development, AddSingleton), second = Create(Environments.Development, AddSingleton);

        Assert.True(await RunSingleton(first) < await RunSingleton(second));
    }

    [Fact]
    public async Task Voter_has_the_state_machines_and_the_queries_of_its_client()
    {
        RaftQuery<Arr<string>, int> count = new("count", items => items.Count), unknown = new("unknown", _ => 0);
        using var host = Create(Environments.Development, (services, section) => services.AddRaftClient(section)
            .AddStateMachine(new ListStateMachine { GivenQueries = [count] }).AddStateMachine(new Notes()));
        var (list, notes) = (Get<ListClient>(host), Get<PlainClient<string, string, string>>(host));

        await list.ProposeAsync("a");
        await notes.ProposeAsync("bc");

        Assert.Equal(1, await list.ReadAsync(count));
        Assert.Equal(RejectionCause.InvalidRequest, (await Assert.ThrowsAsync<RaftRequestException>(() => list.ReadAsync(unknown))).Cause);
        Assert.Equal(2, await notes.ReadAsync(Notes.Length));
    }

    [Fact]
    public async Task Items_of_an_outbox_wait_because_only_real_nodes_have_its_handler()
    {
        using var host = Create(Environments.Development, (services, section) =>
            services.AddRaftClient(section).AddStateMachine(new Post()));
        var client = Get<PlainClient<Outbox<string>, string, int>>(host);

        Assert.Equal(1, await client.ProposeAsync("letter"));
    }

    [Fact]
    public async Task Settings_can_be_changed()
    {
        using var host = Create(Environments.Development, (services, section) => services.AddRaftClient(section).AddSettings());
        await host.StartAsync().WaitAsync(MaxWait);
        var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listener = Get<IConfiguration>(host).GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), state: null);

        await Get<RaftSettings>(host).SetAsync("Shop:Color", "red");

        await reloaded.Task.WaitAsync(MaxWait);
        Assert.Equal("red", Get<IConfiguration>(host)["Shop:Color"]);
    }

    [Fact]
    public async Task Options_that_describe_no_cluster_do_not_hinder_a_local_start()
    {
        using var host = Create(Environments.Development, AddSingleton, ("RequestTimeout", "00:00:20"));

        await RunSingleton(host);
    }

    [Fact]
    public async Task UseInMemoryRaft_replaces_the_cluster_in_any_environment()
    {
        using var host = Create("Testing", Register, ("Cluster", "shop"), ("Addresses:0", "127.0.0.1:1"));

        await RunSingleton(host);

        static void Register(IServiceCollection services, IConfiguration section)
        {
            AddSingleton(services, section);
            services.UseInMemoryRaft();
        }
    }

    [Fact]
    public void Client_with_an_address_gets_no_voter()
    {
        using var host = Create(Environments.Development, AddSingleton, ("Cluster", "shop"), ("Addresses:0", "127.0.0.1:1"));

        var used = host.Services.GetServices<RegisteredClient>().Single().Sender.Options;

        Assert.Equal(("shop", "127.0.0.1:1"), (used.Cluster, used.Addresses.Single()));
    }

    [Theory]
    [InlineData("Production", "Cluster", "only in the environment Development, or in a test after UseInMemoryRaft")]
    [InlineData("Staging", "Cluster", "Addresses is empty")]
    [InlineData("Development", "Cluster", "Addresses is empty")]
    [InlineData("Development", "Tls:CertificatePath", "Tls:Certificate")]
    [InlineData("Development", "Adresses:0", "Adresses is not a known option")]
    public async Task Replicas_never_lead_alone_by_mistake(string environment, string option, string error)
    {
        using var host = Create(environment, AddSingleton, (option, "shop"));

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains(error, refusal.Message);
    }

    private static T Get<T>(IHost host) where T : notnull => host.Services.Resolve<T>();

    private static IHost Create(string environment, Action<IServiceCollection, IConfiguration> register, params (string, string?)[] options)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Logging.AddFakeLogging();
        register(builder.Services, TestOptions.CreateSection(options));
        return builder.Build();
    }

    private static void AddSingleton(IServiceCollection services, IConfiguration section) => services
        .AddSingleton(new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously))
        .AddRaftClient(section).AddSingletonService<TokenReporter>(OnLeaseLost.Exit, "reporter");

    /// <returns>The fencing token of its run.</returns>
    private static async Task<long> RunSingleton(IHost host)
    {
        await host.StartAsync().WaitAsync(MaxWait);
        var token = await Get<TaskCompletionSource<long>>(host).Task.WaitAsync(MaxWait);
        await host.StopAsync();
        return token;
    }

    private sealed class TokenReporter(WorkContext work, TaskCompletionSource<long> token) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromResult(token.TrySetResult(work.FencingToken));
    }

    private sealed class Post : PlainStateMachine<Outbox<string>, string, int>
    {
        public override Outbox<string> InitialState => new("post");

        public override (Outbox<string> State, int Result) Apply(Outbox<string> state, string command, ApplyContext context) =>
            (state.Add(command, context), state.Items.Count + 1);
    }
}
