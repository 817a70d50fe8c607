namespace RxRaft.Orleans;

/// <summary>Silos are processes here. After each fault no grain is active twice, no increment is lost, and all reminders fire.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class SurvivalTests(ITestOutputHelper output) : IAsyncDisposable
{
    private SiloCluster cluster = null!;
    private CounterLoad? load;

    public async ValueTask DisposeAsync()
    {
        if (load is not null) await load.DisposeAsync();
        foreach (var name in cluster.Names)       // shown only if the test fails
        {
            foreach (var line in cluster.GetRuns(name).SelectMany(run => run.GetLines().TakeLast(40)))
                output.WriteLine($"{name} {line[..Math.Min(line.Length, 400)]}");
        }

        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Cluster_survives_a_killed_silo_and_its_return()
    {
        await StartAsync(silos: 3);
        var leader = await cluster.GetLeaderAsync();

        cluster.Remove(leader).Kill();
        await CheckAsync();

        cluster.Start(leader);
        await CheckAsync();
    }

    [Fact]
    public async Task Paused_silo_that_was_declared_dead_ends_when_it_continues()
    {
        await StartAsync(silos: 3);
        var paused = cluster.Remove(await cluster.GetLeaderAsync());

        paused.SendSignal(Signals.Stop);
        await CheckAsync();
        paused.SendSignal(Signals.Continue);

        Assert.NotEqual(0, await paused.WaitForExitAsync());
        await CheckAsync();
    }

    [Fact]
    public async Task Silos_join_although_the_leader_is_killed_meanwhile()
    {
        await StartAsync(silos: 3);
        var leader = await cluster.GetLeaderAsync();

        cluster.Start(4, 5, 6);
        await Wait.UntilAsync(async () => (await cluster.Silos[leader].AskAsync("members")).Split(' ').Length > 3);
        cluster.Remove(leader).Kill();

        await CheckAsync();
    }

    [Fact]
    public async Task Ten_silos_that_start_at_once_form_one_cluster()
    {
        await StartAsync(silos: 10, probeSeconds: 30);

        await CheckAsync();
    }

    [Fact]
    public async Task Cluster_returns_with_its_data_at_new_addresses_after_all_silos_were_killed()
    {
        await StartAsync(silos: 4);

        foreach (var silo in cluster.Silos.Values) silo.Kill();
        cluster.Start(1, 2, 3, 4);

        await CheckAsync();
    }

    [Fact]
    public async Task Voters_stop_one_after_the_other_and_return_with_their_data()
    {
        await StartAsync(silos: 3);

        foreach (var silo in cluster.Silos.Values)
        {
            silo.CloseInput();
            Assert.Equal(0, await silo.WaitForExitAsync());
        }

        cluster.Start(1, 2, 3);
        await CheckAsync();
    }

    private async Task StartAsync(int silos, int probeSeconds = 5)
    {
        var probe = TimeSpan.FromSeconds(probeSeconds);
        cluster = new(
            redis: null, $"ProbeTimeout={probe}", $"MinProbeTimeout={probe}", $"MaxProbeTimeout={probe}",
            $"IAmAliveTablePublishTimeout={probe}", "TableRefreshTimeout=00:00:05");
        cluster.Start(Enumerable.Range(1, silos));
        await cluster.WaitForMembersAsync();
        await cluster.StartClientAsync();
        await Task.WhenAll(Witness.GetAll(cluster.Grains).Select(witness => Wait.ForSuccessAsync(witness.StartReminderAsync)));
        load = new(cluster.Grains, counters: 12, isSequential: true);
        await load.WaitForAllAsync();
    }

    private async Task CheckAsync()
    {
        await cluster.WaitForMembersAsync();

        // Orleans removes a duplicate that arises while its directory moves. Those of two separate clusters would stay.
        await Wait.UntilAsync(async () =>
            (await Task.WhenAll(cluster.Silos.Values.Select(silo => silo.AskAsync("activations")))).Distinct().ToList() is [not ""]);

        var now = DateTime.UtcNow;
        await Task.WhenAll(Witness.GetAll(cluster.Grains).Select(witness =>
            Wait.UntilAsync(async () => await witness.GetLastReminderAsync() > now)));

        // A call that has failed may have counted, so values may be left out. But none may be returned twice.
        await load!.WaitForAllAsync();
        foreach (var values in load.Increments.Select(calls => calls.Select(call => call.Value).ToList()))
            Assert.Equal(values.Distinct().Order(), values);
    }
}
