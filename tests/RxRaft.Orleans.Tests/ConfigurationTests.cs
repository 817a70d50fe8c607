using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace RxRaft.Orleans;

public sealed class ConfigurationTests : IAsyncLifetime
{
    private readonly LocalGroup group = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => group.DisposeAsync();

    [Theory]
    [InlineData("The voters 1 and 2 have the same name, 'voter'", "Voters:2:Name=voter", "Voters:2:Address=localhost:1")]
    [InlineData("Name is 'other', but the name of the silo counts", "Name=other")]
    [InlineData("RequestTimeout is 0", "RequestTimeout=0")]
    [InlineData("StartTimeout is 00:00:00", "StartTimeout=0")]
    [InlineData("StartTimeout is '60', which would mean days", "StartTimeout=60")]
    [InlineData("MaxGrainStateBytes is 600000: set it from 1 to 524288", "MaxGrainStateBytes=600000")]
    public async Task Invalid_option_gets_a_sentence_that_says_what_to_do(string error, params string[] settings)
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => group.StartSiloAsync("voter", settings));

        Assert.StartsWith($"RxRaft for orleans: {error}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_without_voters_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        using var host = builder.UseOrleans(silo => silo.UseRxRaftClustering()).Build();

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("Voters is empty: name the three or five", Assert.Single(failure.Failures), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_silo_with_the_name_of_a_voter_does_not_start_and_the_first_stays_active()
    {
        var first = await group.StartSiloAsync("voter");

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => group.StartSiloAsync("voter"));

        Assert.StartsWith("Another process already runs as the voter 'voter'", failure.Message, StringComparison.Ordinal);
        var table = await first.Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
        Assert.Equal(SiloStatus.Active, Assert.Single(table.Members).Item1.Status);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Only_the_process_with_the_disk_of_a_voter_declares_silos_with_its_name_dead()
    {
        // As on another machine, while the voter does not answer: the check for a second process finds none.
        var second = group.CreateSilo("voter", [$"Listen={FreePorts.GetEndPoint()}", $"DataDirectory={group.DataDirectory}.second"]);
        foreach (var service in second.Services.GetServices<IHostedService>().OfType<IHostedLifecycleService>())
            await service.StartingAsync(CancellationToken.None);
        await (await group.StartSiloAsync("voter")).StopAsync();
        var table = LocalGroup.CreateProvider<RaftMembershipTable>(await group.StartSiloAsync("voter"), "cluster");
        var earlier = MembershipTableTests.CreateEntry(1);
        earlier.SiloName = "voter";
        Assert.True(await table.InsertRowAsync(earlier, (await table.ReadAllAsync()).Version.Next()));

        await LocalGroup.CreateProvider<RaftMembershipTable>(second, "cluster").InitializeMembershipTableAsync(true);
        Assert.Equal(SiloStatus.Active, (await table.ReadAllAsync()).Members.Single().Item1.Status);

        await table.InitializeMembershipTableAsync(true);
        Assert.Equal(SiloStatus.Dead, (await table.ReadAllAsync()).Members.Single().Item1.Status);
    }

    [Fact]
    public async Task Storage_uses_the_serializer_that_is_registered_with_its_name()
    {
        var silo = await group.StartSiloAsync("voter", configure: builder => builder
            .AddRxRaftGrainStorage("binary").Services.AddKeyedSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>("binary"));
        var (storage, grain) = (silo.Services.GetRequiredKeyedService<IGrainStorage>("binary"), GrainId.Create("user", "ada"));

        await storage.WriteStateAsync("number", grain, new GrainState<int>(7));

        var row = await silo.Services.GetRequiredService<OrleansGroup>()
            .ReadAsync(OrleansQueries.Grain, grain.ToKey("voter", "binary/number"), CancellationToken.None);
        Assert.Equal(silo.Services.GetRequiredKeyedService<IGrainStorageSerializer>("binary").Serialize(7).ToArray(), row!.Data);
    }

    [Theory]
    [InlineData("10.3.9", false), InlineData("10.4.0", true), InlineData("10.11.2", true), InlineData("11.4.0", false)]
    public void Only_Orleans_10_from_10_4_is_accepted(string version, bool isAccepted) => Assert.Equal(
        isAccepted ? null
            : $"RxRaft for orleans: Orleans {version} is not supported: use 10.4 or a later 10.x for all Microsoft.Orleans packages",
        new ClusteringOptionsValidator(siloName: null, new(version)).Validate(null, new()).FailureMessage);

    [Fact]
    public async Task Providers_that_the_application_has_added_before_are_kept()
    {
        var silo = await group.StartSiloAsync(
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
        // example
        builder.UseOrleans(silo => silo.UseRxRaftClustering());
        // end
        using var siloHost = builder.Build();
        builder = CreateBuilder();
        // example
        builder.UseOrleansClient(client => client.UseRxRaftClustering());
        // end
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
                "--Orleans:Name=a", "--RxRaft:Voters:1:Name=a", $"--RxRaft:Voters:1:Address={group.Address}",
                $"--RxRaft:DataDirectory={group.DataDirectory}", "--RxRaft:RequestTimeout=00:01:00",
            ],
        });
    }
}
