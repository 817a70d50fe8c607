using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;
using RxRaft.Storage;

namespace RxRaft.Orleans;

[Trait(Category.Name, Category.Integration)]
public sealed class ConfigurationTests : IAsyncDisposable
{
    private readonly LocalCluster cluster = new();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData("RequestTimeout has no limit", "RequestTimeout=-00:00:00.001")]
    [InlineData("StartTimeout is 00:00:00", "StartTimeout=0")]
    [InlineData("StartTimeout is 60.00:00:00", "StartTimeout=60")]
    [InlineData("MaxGrainStateBytes is 600000: set it from 1 to 524288", "MaxGrainStateBytes=600000")]
    public async Task Invalid_option_gets_a_sentence_that_says_what_to_do(string error, params string[] settings)
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => cluster.StartSiloAsync("voter", settings));

        Assert.StartsWith($"RxRaft for Orleans: {error}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remote_client_without_a_request_timeout_is_refused()
    {
        var failure =
            await Assert.ThrowsAsync<OptionsValidationException>(() => cluster.StartSiloAsync("silo", ["RequestTimeout=-00:00:00.001"]));

        Assert.StartsWith("RxRaft for Orleans: RequestTimeout has no limit", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_without_voters_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var raft = builder.Services.AddRaftClient(options => options.Cluster = "orleans");
        using var host = builder.UseOrleans(silo => silo.UseRaftClustering(raft)).Build();

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("Addresses is empty", Assert.Single(failure.Failures), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_silo_with_the_disk_of_a_voter_does_not_start_and_the_first_stays_active()
    {
        var first = await cluster.StartSiloAsync("voter");

        await Assert.ThrowsAsync<StorageUnusableException>(() => cluster.StartSiloAsync("voter"));

        var table = await first.Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
        Assert.Equal(SiloStatus.Active, Assert.Single(table.Members).Item1.Status);
    }

    [Fact]
    public async Task Operators_see_each_silo_with_its_status_and_its_node()
    {
        await cluster.StartSiloAsync("voter");
        var state = await LocalCluster.GetTables(await cluster.StartSiloAsync("silo")).ReadStateAsync();

        var silos = OrleansStateMachine.Instance.Describe(state, default).First();

        Assert.Equal([("silo", "Active", ""), ("voter", "Active", "S1")], silos.Rows.Select(row => (row[1], row[3], row[4])));
    }

    [Fact]
    public async Task Storage_uses_the_serializer_that_is_registered_with_its_name()
    {
        var silo = await cluster.StartSiloAsync("voter", configure: builder => builder
            .AddRaftGrainStorage("binary").Services.AddKeyedSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>("binary"));
        var (storage, grain) = (silo.Services.GetRequiredKeyedService<IGrainStorage>("binary"), GrainId.Create("user", "ada"));

        await storage.WriteStateAsync("number", grain, new GrainState<int>(7));

        var row = await silo.Services.GetRequiredService<TableClient>()
            .ReadAsync(OrleansQueries.Grain, grain.ToKey("voter", "binary/number"), CancellationToken.None);
        Assert.Equal(silo.Services.GetRequiredKeyedService<IGrainStorageSerializer>("binary").Serialize(7).ToArray(), row!.Data);
    }

    [Theory]
    [InlineData("10.3.9", false), InlineData("10.4.0", true), InlineData("10.11.2", true), InlineData("11.4.0", false)]
    public void Only_Orleans_10_from_10_4_is_accepted(string version, bool isAccepted) => Assert.Equal(
        isAccepted ? null
            : $"RxRaft for Orleans: Orleans {version} is not supported: use 10.4 or a later 10.x for all Microsoft.Orleans packages",
        new ClusteringOptionsValidator(new("orleans", TimeSpan.FromSeconds(1), Node: null), new(version))
            .Validate(null, new()).FailureMessage);

    [Fact]
    public async Task Providers_that_the_application_has_added_before_are_kept()
    {
        var silo = await cluster.StartSiloAsync(
            "voter", configure: builder => builder.AddMemoryGrainStorageAsDefault().UseInMemoryReminderService());

        Assert.IsType<MemoryGrainStorage>(silo.Services.GetRequiredKeyedService<IGrainStorage>("Default"));
        Assert.IsNotType<RaftReminderTable>(silo.Services.GetRequiredService<IReminderTable>());
    }

    [Fact]
    public async Task Examples_of_the_package_page_give_a_working_cluster()
    {
        var ports = FreePorts.GetPorts(2);
        var builder = CreateBuilder();
        builder.Services.Configure<EndpointOptions>(options =>
            (options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort) = (IPAddress.Loopback, ports[0], ports[1]));
        AddSilo(builder);
        using var siloHost = builder.Build();
        builder = CreateBuilder();
        // begin-snippet: orleans-example-2
        var raft = builder.Services.AddRaftClient(builder.Configuration.GetSection("RaftClient"));
        builder.UseOrleansClient(client => client.UseRaftClustering(raft));
        // end-snippet
        using var clientHost = builder.Build();

        await Task.WhenAll(siloHost.StartAsync(), clientHost.StartAsync());

        var counter = clientHost.Services.GetRequiredService<IGrainFactory>().GetGrain<Counters.ICounter>("visits");
        Assert.Equal((1, "a"), await counter.IncrementAsync());
        await clientHost.StopAsync();
        await siloHost.StopAsync();

        HostApplicationBuilder CreateBuilder() => Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                "--Orleans:Name=a", "--Raft:Cluster=orleans", "--Raft:Id=1", $"--Raft:Listen={cluster.Address}",
                $"--Raft:Peers:1={cluster.Address}", $"--Raft:DataDirectory={cluster.DataDirectory}", "--Raft:RequestTimeout=00:01:00",
                "--RaftClient:Cluster=orleans", $"--RaftClient:Addresses:0={cluster.Address}", "--RaftClient:RequestTimeout=00:01:00",
            ],
        });
    }

    private static void AddSilo(HostApplicationBuilder builder)
    {
        // begin-snippet: orleans-example
        var settings = builder.Configuration;
        var raft = settings["Raft:DataDirectory"] is null
            ? builder.Services.AddRaftClient(settings.GetSection("RaftClient"))
            : builder.Services.AddRaft(settings.GetSection("Raft"));            // a voter
        builder.UseOrleans(silo => silo.UseRaftClustering(raft));
        // end-snippet
    }
}
