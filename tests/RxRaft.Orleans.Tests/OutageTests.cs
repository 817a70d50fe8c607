using System.Diagnostics;
using System.Text.RegularExpressions;
using Orleans.Configuration;
using Orleans.Storage;

namespace RxRaft.Orleans;

/// <summary>What a silo does while its cluster is away, and when it comes back with less data.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class OutageTests : IAsyncDisposable
{
    private static readonly string[] ShortRequests = ["RequestTimeout=00:00:01"];

    private readonly LocalCluster cluster = new();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Silo_and_client_that_start_before_the_voter_wait_and_say_so()
    {
        var starts = Task.WhenAll(
            cluster.CreateClient("silo", ShortRequests).StartAsync(), cluster.CreateSilo("silo", ShortRequests).StartAsync());
        await WaitForMessageAsync("Waiting for a quorum of the voters");
        await WaitForMessageAsync("Waiting for a silo with the ClusterId 'silo'");

        await cluster.StartSiloAsync("voter");

        await starts.WaitAsync(Wait.Limit);
    }

    [Fact]
    public async Task Start_without_a_quorum_fails_after_the_time_limit_and_names_the_cause()
    {
        string[] settings = [.. ShortRequests, "StartTimeout=00:00:00.500"];

        foreach (var host in new[] { cluster.CreateSilo("silo", settings), cluster.CreateClient("silo", settings) })
        {
            var failure = await Assert.ThrowsAsync<TimeoutException>(() => host.StartAsync());
            Assert.Contains("start the missing silos, or raise StartTimeout", failure.Message, StringComparison.Ordinal);
            Assert.Contains("no node is connected", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Without_a_quorum_calls_fail_reminders_fire_and_the_heartbeat_resumes_afterwards()
    {
        var voter = await cluster.StartSiloAsync("voter");
        var silo = await cluster.StartSiloAsync("silo", ShortRequests, builder => builder
            .Configure<ClusterMembershipOptions>(options => options.IAmAliveTablePublishTimeout = TimeSpan.FromMilliseconds(500))
            .Configure<ReminderOptions>(options =>
                options.MinimumReminderPeriod = options.RefreshReminderListPeriod = TimeSpan.FromSeconds(1)));
        var table = silo.Services.GetRequiredService<IMembershipTable>();
        var witness = silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IWitness>(1);
        await Wait.ForSuccessAsync(witness.StartReminderAsync);
        await Wait.UntilAsync(async () => await witness.GetLastReminderAsync() != default);

        await voter.StopAsync();
        await Task.WhenAll(new[]
        {
            table.ReadAllAsync(), table.UpdateIAmAliveAsync(MembershipTableTests.CreateEntry(1)),
            silo.Services.GetRequiredService<IReminderTable>().ReadRows(0, 0),
            silo.Services.GetRequiredService<IGrainStorage>().ReadStateAsync("number", witness.GetGrainId(), new GrainState<int>()),
        }.Select(call => Assert.ThrowsAsync<OrleansException>(() => call.WaitAsync(Wait.Limit))));
        var afterFailedRefresh = DateTime.UtcNow.AddSeconds(3);
        await Wait.UntilAsync(async () => await witness.GetLastReminderAsync() > afterFailedRefresh);

        await cluster.StartSiloAsync("voter");
        var restart = DateTime.UtcNow;
        await Wait.UntilAsync(async () => (await table.ReadAllAsync()).Members.Single().Item1.IAmAliveTime > restart);
        Assert.False(cluster.FatalError.IsCompleted);
    }

    [Fact]
    public async Task Silo_stops_without_waiting_for_its_next_request_when_the_cluster_is_a_new_one()
    {
        var voter = await cluster.StartSiloAsync("voter");
        var silo = await cluster.StartSiloAsync("silo", ShortRequests, builder => builder
            .Configure<ClusterMembershipOptions>(options =>
                options.IAmAliveTablePublishTimeout = options.TableRefreshTimeout = TimeSpan.FromDays(1)));

        await voter.StopAsync();
        Directory.Delete(cluster.DataDirectory, recursive: true);
        await cluster.StartSiloAsync("voter");

        Assert.Contains("was replaced", await cluster.FatalError.WaitAsync(Wait.Limit), StringComparison.Ordinal);
        await Assert.ThrowsAsync<OrleansException>(() => silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync());
    }

    [Fact]
    public async Task Silo_of_a_voter_stops_when_its_peer_has_a_new_cluster()
    {
        var peer = await cluster.StartNodeAsync(cluster.SecondOfTwo);
        await cluster.StartSiloAsync("voter", [.. cluster.FirstOfTwo, .. ShortRequests]);

        await peer.StopAsync();
        await cluster.StartNodeAsync(
            [$"Listen={cluster.SecondAddress}", $"Peers:1={cluster.SecondAddress}", $"DataDirectory={cluster.DataDirectory}.new"]);

        Assert.Contains("was replaced", await cluster.FatalError.WaitAsync(Wait.Limit), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_process_with_the_disk_of_a_voter_declares_the_silos_of_that_node_dead()
    {
        var third = FreePorts.GetEndPoint();
        string[] all = [.. cluster.FirstOfTwo, $"Peers:3={third}"];
        var peer = await cluster.StartNodeAsync([.. all, .. cluster.SecondOfTwo]);
        await cluster.StartNodeAsync([.. all, "Id=3", $"Listen={third}", $"DataDirectory={cluster.DataDirectory}.3"]);
        await (await cluster.StartSiloAsync("voter", all)).StopAsync();
        var tables = LocalCluster.GetTables(peer);
        var earlier = MembershipTableTests.CreateEntry(1).ToRow() with { Node = 1 };
        var table = (await tables.ReadStateAsync()).GetTable("voter");
        await tables.ProposeAsync(new OrleansCommand.WriteSilo("voter", earlier, null, table.Version + 1, table.ETag));

        var second = cluster.CreateSilo(
            "voter", [.. all, $"DataDirectory={cluster.DataDirectory}.second", "RequestTimeout=00:00:01", "StartTimeout=00:00:04"]);
        await Assert.ThrowsAsync<TimeoutException>(() => second.StartAsync());
        await second.Services.GetNode().DisposeAsync();
        Assert.Equal(SiloStatus.Active, await GetStatusAsync());

        await cluster.StartSiloAsync("voter", all);
        Assert.Equal(SiloStatus.Dead, await GetStatusAsync());
        Assert.Contains($"{earlier.Address} was an earlier process of the node S1, and is now declared dead", cluster.Messages);

        // Orleans may already have removed the row of a dead silo.
        async Task<SiloStatus> GetStatusAsync() =>
            (await tables.ReadStateAsync()).GetTable("voter").Find(earlier.Address)?.Status ?? SiloStatus.Dead;
    }

    [Fact]
    public async Task Silo_waits_until_all_nodes_have_the_tables_and_says_so()
    {
        var old = await cluster.StartNodeAsync(cluster.SecondOfTwo, hasTables: false);
        var start = cluster.StartSiloAsync("voter", [.. cluster.FirstOfTwo, "RequestTimeout=00:00:03"]);
        await Wait.UntilAsync(() => Task.FromResult(cluster.Messages.Any(message => Regex.IsMatch(message, "^Waiting.*missing at S2"))));

        await old.StopAsync();
        await cluster.StartNodeAsync(cluster.SecondOfTwo);

        await start;
    }

    [Fact]
    public async Task Silo_that_has_stopped_does_not_end_its_process_when_the_cluster_is_a_new_one()
    {
        var stopped = await cluster.StartSiloAsync("voter");
        await stopped.StopAsync();
        Directory.Delete(cluster.DataDirectory, recursive: true);
        await cluster.StartSiloAsync("voter");

        var failure = await Assert.ThrowsAsync<OrleansException>(
            () => stopped.Services.GetRequiredService<IMembershipTable>().ReadAllAsync());

        Assert.Equal(("The silo has stopped", false), (failure.Message, cluster.FatalError.IsCompleted));
    }

    [Fact]
    public async Task Silo_stops_when_the_voters_run_on_old_copies_of_their_files()
    {
        await (await cluster.StartSiloAsync("voter")).StopAsync();
        cluster.CopyDirectory(HostCluster.S1, "copy");
        var voter = await cluster.StartSiloAsync("voter");
        var table = (await cluster.StartSiloAsync("silo", ShortRequests)).Services.GetRequiredService<IMembershipTable>();
        for (var write = 0; write < 20; write++)
            await Wait.ForSuccessAsync(() => table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.UnixEpoch));

        await voter.StopAsync();
        Directory.Delete(cluster.DataDirectory, recursive: true);
        Directory.Move(cluster.GetPath("copy"), cluster.DataDirectory);
        await cluster.StartSiloAsync("voter");

        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => table.ReadAllAsync()) is null
            || cluster.FatalError.IsCompleted);
        Assert.True(cluster.FatalError.IsCompleted, "The silo has read the old table");
        Assert.Contains("has gone back from revision", await cluster.FatalError, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_without_a_quorum_stops_without_the_minutes_of_retries_of_Orleans()
    {
        var voter = await cluster.StartSiloAsync("voter");
        var silo = await cluster.StartSiloAsync("silo", ShortRequests);
        await voter.StopAsync();
        var clock = Stopwatch.StartNew();

        await silo.StopAsync();

        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(80));
        await WaitForMessageAsync("The cluster has no quorum, so this silo stops");
    }

    private Task WaitForMessageAsync(string start) => Wait.UntilAsync(
        () => Task.FromResult(cluster.Messages.Any(message => message.StartsWith(start, StringComparison.Ordinal))), start);
}
