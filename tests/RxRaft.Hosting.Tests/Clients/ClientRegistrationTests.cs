using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace RxRaft.Client;

public sealed class ClientRegistrationTests
{
    private static readonly (string, string?)[] Valid = [("Cluster", "test"), ("Addresses:0", "127.0.0.1:1")];

    [Theory]
    [InlineData("Cluster", null, "Cluster is '': A cluster name must have")]
    [InlineData("Addresses:0", null, "Addresses is empty")]
    [InlineData("Addresses", "localhost:1", "Addresses is 'localhost:1': it must be a list")]
    [InlineData("Addresses:1:Host", "db", "Addresses:1 has subsections")]
    [InlineData("Addresses:0", "db:1", "The address 'db:1' is invalid: without Tls")]
    [InlineData("Peers:1", "localhost:1", "Peers is not a known option")]
    [InlineData("RequestTimeout", "1", "RequestTimeout is '1', which would mean days")]
    [InlineData("SilenceTimeout", "0", "SilenceTimeout is 00:00:00")]
    [InlineData("Tls:Certificate", "no.pem", "Tls:Certificate can be set only in code")]
    [InlineData("Tls:CertificatePath", "no.pem", "Tls:CertificatePath is 'no.pem': the file does not exist")]
    public async Task Invalid_option_fails_the_start_and_names_its_client(string name, string? value, string error)
    {
        var other = new ConfigurationBuilder().AddCommandLine(["Other:Cluster=other", "Other:Addresses:0=127.0.0.1:2"]).Build();
        using var host = ClientContract.CreateHost(services => services
            .AddRaftClient(other.GetSection("Other")).AddStateMachine(KeyValueStateMachine.Instance).Services
            .AddRaftClient(TestOptions.CreateSection([.. Valid, (name, value)])).AddStateMachine(ListStateMachine.Instance));

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.StartsWith($"Raft client in the section 'Raft': {error}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_and_client_for_one_state_machine_are_refused()
    {
        var services = new ServiceCollection().AddRaft(_ => { }).AddStateMachine(ListStateMachine.Instance).Services;

        var failure = Assert.Throws<InvalidOperationException>(
            () => services.AddRaftClient(_ => { }).AddStateMachine(ListStateMachine.Instance));

        Assert.Contains("add each state machine once, to a node or to a client", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Binder_of_the_framework_reads_the_cluster() =>
        Assert.Equal("test", TestOptions.CreateSection(Valid).Get<RaftClientOptions>()!.Cluster);

    [Fact]
    public void Binder_of_the_framework_does_not_drop_files_for_TLS_silently()
    {
        var section = TestOptions.CreateSection([.. Valid, ("Tls:CertificatePath", "client.pem")]);

        // The binder creates options without a certificate, which the client refuses.
        var failure = Record.Exception(() => RaftClient.Connect(section.Get<RaftClientOptions>()!, ListStateMachine.Instance));

        Assert.Contains("Tls", failure?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_before_the_start_of_the_host_starts_the_node_once()
    {
        await using var hosts = HostCluster.Create(1, ListNodes.Register);
        var client = hosts.GetService<PlainClient<Arr<string>, string, int>>();

        Assert.Equal(1, await client.ProposeAsync("early"));
        await hosts.First.StartAsync();
        Assert.Equal(2, await client.ProposeAsync("late"));
    }

    [Fact]
    public async Task Request_before_the_start_gets_the_same_failure_as_the_host()
    {
        using var host = ClientContract.CreateHost(services =>
            services.AddRaft(TestOptions.CreateSection(TestOptions.Required)).AddStateMachine(ListStateMachine.Instance));
        var client = host.Services.GetPlainClient<Arr<string>, string, int>();

        var failure = await Assert.ThrowsAsync<ArgumentException>(() => client.ProposeAsync("early"));

        Assert.Contains("DataDirectory is missing", failure.Message, StringComparison.Ordinal);
        Assert.Same(failure, await Record.ExceptionAsync(() => host.StartAsync()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Service_that_was_added_earlier_uses_the_node_while_it_starts_and_stops(bool isConcurrent)
    {
        using var host = ClientContract.CreateHost(services => services
            .Configure<HostOptions>(options => options.ServicesStartConcurrently = options.ServicesStopConcurrently = isConcurrent)
            .AddSingleton<Announcer>().AddHostedService(provider => provider.GetRequiredService<Announcer>())
            .AddRaft(CreateNodeSection($"{FreePorts.GetEndPoint()}")).AddStateMachine(ListStateMachine.Instance));

        await host.StartAsync();
        await host.StopAsync();

        Assert.Equal(Prelude.Array("started", "stopped"), host.Services.GetRequiredService<Announcer>().LastState);
    }

    [Fact]
    public async Task Process_without_a_node_is_always_live_and_is_ready_when_it_knows_a_leader()
    {
        var address = $"{FreePorts.GetEndPoint()}";
        var section = TestOptions.CreateSection(("Cluster", "test"), ("Addresses:0", address), ("RequestTimeout", "00:01:00"));
        using var client = ClientContract.CreateHost(services =>
            services.AddRaftClient(section).AddStateMachine(ListStateMachine.Instance).Services.AddHealthChecks().AddRaftLiveness()
                .AddRaftReadiness(HealthStatus.Unhealthy));
        using var node = ClientContract.CreateHost(services =>
            services.AddRaft(CreateNodeSection(address)).AddStateMachine(ListStateMachine.Instance).ServeClients());
        var health = client.Services.GetRequiredService<HealthCheckService>();

        var alone = (await health.CheckHealthAsync()).Entries;
        await node.StartAsync();
        await client.Services.GetPlainClient<Arr<string>, string, int>().ProposeAsync("a");

        Assert.Equal((HealthStatus.Healthy, HealthStatus.Unhealthy), (alone["raft-live"].Status, alone["raft-ready"].Status));
        Assert.StartsWith("test: no leader is known", alone["raft-ready"].Description, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
    }

    private static IConfiguration CreateNodeSection(string address) => TestOptions.CreateSection(
        ("Cluster", "test"), ("Id", "1"), ("Listen", address), ("Peers:1", address), ("AllowInMemoryStorage", "true"),
        ("MinElectionTimeout", "00:00:00.100"), ("RequestTimeout", "00:01:00"));

    private sealed class Announcer(IRaftClient<Arr<string>> client) : IHostedService
    {
        public Arr<string> LastState { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) =>
            client.ProposeAsync(ListStateMachine.Instance.Wrap("started"), cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await client.ProposeAsync(ListStateMachine.Instance.Wrap("stopped"), cancellationToken);
            LastState = await client.ReadStateAsync(cancellationToken);
        }
    }
}
