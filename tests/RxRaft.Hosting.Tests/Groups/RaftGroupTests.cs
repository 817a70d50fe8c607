using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.Client;

namespace RxRaft.Hosting;

public sealed class RaftGroupTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly string address = $"{FreePorts.GetEndPoint()}";

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Services_that_were_added_earlier_use_the_group_while_they_start_and_stop()
    {
        using var voter = CreateHost("A", services => services.AddHostedService<Announcer>());
        using var other = CreateHost("b");
        await other.StartAsync();
        Assert.Equal(HealthStatus.Unhealthy, await CheckHealth(other));

        await voter.StartAsync().WaitAsync(TestHosts.MaxWait);
        Assert.Equal(Prelude.Array("started"), await GetClient(other).ReadStateAsync());
        Assert.Equal([HealthStatus.Healthy, HealthStatus.Healthy], [await CheckHealth(voter), await CheckHealth(other)]);
        await voter.StopAsync().WaitAsync(TestHosts.MaxWait);

        using var restarted = CreateHost("a");
        await restarted.StartAsync();
        Assert.Equal(Prelude.Array("started", "stopped"), await GetClient(other).ReadStateAsync());
    }

    [Theory]
    [InlineData("a", 0)]
    [InlineData("b", 5)]
    public void Voter_has_its_own_priority_or_that_of_the_group(string name, int expected)
    {
        var options = new RaftGroupOptions { Cluster = "test", Name = name, DataDirectory = directory.FullName };
        options.Settings = options.Settings with { LeaderPriority = 5 };
        options.AddVoter(1, "a", "127.0.0.1:7001");
        options.AddVoter(2, "b", "127.0.0.1:7002");
        options.Voters["1"].LeaderPriority = 0;

        Assert.Equal(expected, ResolvedGroupOptions.Resolve(options).SuccessToSeq().Head.Node!.Settings.LeaderPriority);
    }

    [Fact]
    public async Task Second_process_with_the_name_of_a_voter_does_not_start()
    {
        using IHost first = CreateHost("a"), second = CreateHost("a");
        await first.StartAsync();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => second.StartAsync());

        Assert.StartsWith("Another process already runs as the voter 'a'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Voter_with_a_host_name_listens_on_all_interfaces_of_both_families()
    {
        using var host = CreateHost("a", changes: ["Voters:1:Address=db:7000", "AllowPlaintext=true"]);

        var node = host.Services.GetRequiredService<RaftGroup>().NodeServices!;

        Assert.Equal("[::]:7000", node.GetRequiredService<IOptions<RaftOptions>>().Value.Listen);
    }

    [Fact]
    public async Task Cancelled_start_does_not_skip_the_check_for_a_second_process()
    {
        using var host = CreateHost("a");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => ((IHostedLifecycleService)host.Services.GetRequiredService<RaftGroup>()).StartingAsync(new(canceled: true)));
    }

    [Theory]
    [InlineData("Voters is empty: name", "Voters:1:Name", "Voters:1:Address")]
    [InlineData("The voters 1 and 2 have the same name, 'a'", "Voters:2:Name=A", "Voters:2:Address=localhost:1")]
    [InlineData("Voters has the key 'x'", "Voters:x:Name=x", "Voters:x:Address=localhost:1")]
    [InlineData("Voters:1:Address is 'db:1': without Tls", "Voters:1:Address=db:1")]
    [InlineData("Voters:1:Port is not a known option", "Voters:1:Port=1")]
    [InlineData("DataDirectory is missing", "DataDirectory")]
    [InlineData("Id, IdFromHostName and Peers are not used", "Id=1")]
    [InlineData("Cluster is ''", "Cluster", "Name=b")]
    public async Task Invalid_option_gets_one_sentence(string error, params string[] changes)
    {
        using var host = CreateHost("a", changes: changes);

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.StartsWith($"RxRaft for lists: {error}", Assert.Single(failure.Failures), StringComparison.Ordinal);
    }

    private static RemoteClient<Arr<string>, string, int> GetClient(IHost host) =>
        host.Services.GetRequiredService<RemoteClient<Arr<string>, string, int>>();

    private static async Task<HealthStatus> CheckHealth(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    /// <param name="changes"><c>Name=value</c>, or only the name to leave an option out.</param>
    private IHost CreateHost(string name, Action<IServiceCollection>? addFirst = null, IEnumerable<string>? changes = null)
    {
        var section = TestOptions.CreateSection(
        [
            ("Cluster", "test"), ("Name", name), ("Voters:1:Name", "a"), ("Voters:1:Address", address),
            ("DataDirectory", directory.FullName),
            ("MinElectionTimeout", "00:00:00.100"), ("Storage:SegmentBytes", "1048576"), ("Health:ReadTimeout", "00:01:00"),
            ("Health:MaxWriteTime", "00:01:00"), ("RequestTimeout", "00:01:00"),
            .. (changes ?? []).Select(change => change.Split('=')).Select(parts => (parts[0], parts.ElementAtOrDefault(1))),
        ]);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        addFirst?.Invoke(builder.Services);
        builder.Services
            .AddRaftGroup<RaftGroupOptions, Arr<string>, string, int>("lists", ListStateMachine.Instance, (node, _) => node.ServeClients())
            .Configure(options => StrictOptionsBinder.Bind(section, options));
        builder.Services.AddHealthChecks().AddRaftGroups();
        return builder.Build();
    }

    private sealed class Announcer(RemoteClient<Arr<string>, string, int> client) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => client.ProposeAsync("started", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => client.ProposeAsync("stopped", cancellationToken);
    }
}
