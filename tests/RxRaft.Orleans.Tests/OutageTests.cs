using System.Diagnostics;
using Orleans.Configuration;
using Orleans.Storage;

namespace RxRaft.Orleans;

/// <summary>What a silo that is no voter does while its group is away, and when it comes back with less data.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class OutageTests : IAsyncLifetime
{
    private static readonly string[] ShortRequests = ["RequestTimeout=00:00:01"];

    private readonly LocalGroup group = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => group.DisposeAsync();

    [Fact]
    public async Task Silo_and_client_that_start_before_the_voter_wait_and_say_so()
    {
        var starts = Task.WhenAll(
            group.CreateClient("silo", ShortRequests).StartAsync(), group.CreateSilo("silo", ShortRequests).StartAsync());
        await WaitForMessageAsync("Waiting for a quorum of the voters");
        await WaitForMessageAsync("Waiting for a silo with the ClusterId 'silo'");

        await group.StartSiloAsync("voter");

        await starts.WaitAsync(Wait.Limit);
    }

    [Fact]
    public async Task Start_without_a_quorum_fails_after_the_time_limit_and_names_the_cause()
    {
        string[] settings = [.. ShortRequests, "StartTimeout=00:00:00.500"];

        foreach (var host in new[] { group.CreateSilo("silo", settings), group.CreateClient("silo", settings) })
        {
            var failure = await Assert.ThrowsAsync<TimeoutException>(() => host.StartAsync());
            Assert.Contains("start the missing silos, or raise StartTimeout", failure.Message, StringComparison.Ordinal);
            Assert.Contains("no node is connected", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Without_a_quorum_calls_fail_reminders_fire_and_the_heartbeat_resumes_afterwards()
    {
        var voter = await group.StartSiloAsync("voter");
        var silo = await group.StartSiloAsync("silo", ShortRequests, builder => builder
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

        await group.StartSiloAsync("voter");
        var restart = DateTime.UtcNow;
        await Wait.UntilAsync(async () => (await table.ReadAllAsync()).Members.Single().Item1.IAmAliveTime > restart);
        Assert.False(group.FatalError.IsCompleted);
    }

    [Fact]
    public async Task Silo_stops_without_waiting_for_its_next_request_when_the_group_is_a_new_one()
    {
        var voter = await group.StartSiloAsync("voter");
        var silo = await group.StartSiloAsync("silo", ShortRequests, builder => builder
            .Configure<ClusterMembershipOptions>(options =>
                options.IAmAliveTablePublishTimeout = options.TableRefreshTimeout = TimeSpan.FromDays(1)));

        await voter.StopAsync();
        Directory.Delete(group.DataDirectory, recursive: true);
        await group.StartSiloAsync("voter");

        Assert.Contains("was replaced", await group.FatalError.WaitAsync(Wait.Limit), StringComparison.Ordinal);
        await Assert.ThrowsAsync<OrleansException>(() => silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync());
    }

    [Fact]
    public async Task Silo_that_has_stopped_does_not_end_its_process_when_the_group_is_a_new_one()
    {
        var stopped = await group.StartSiloAsync("voter");
        await stopped.StopAsync();
        Directory.Delete(group.DataDirectory, recursive: true);
        await group.StartSiloAsync("voter");

        var failure = await Assert.ThrowsAsync<OrleansException>(
            () => stopped.Services.GetRequiredService<IMembershipTable>().ReadAllAsync());

        Assert.Equal(("The silo has stopped", false), (failure.Message, group.FatalError.IsCompleted));
    }

    [Fact]
    public async Task Silo_stops_when_the_voters_run_on_old_copies_of_their_files()
    {
        await (await group.StartSiloAsync("voter")).StopAsync();
        var copy = Directory.CreateDirectory($"{group.DataDirectory}.copy").FullName;
        foreach (var file in Directory.GetFiles(group.DataDirectory)) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        var voter = await group.StartSiloAsync("voter");
        var table = (await group.StartSiloAsync("silo", ShortRequests)).Services.GetRequiredService<IMembershipTable>();
        for (var write = 0; write < 20; write++)
            await Wait.ForSuccessAsync(() => table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.UnixEpoch));

        await voter.StopAsync();
        Directory.Delete(group.DataDirectory, recursive: true);
        Directory.Move(copy, group.DataDirectory);
        await group.StartSiloAsync("voter");

        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => table.ReadAllAsync()) is null || group.FatalError.IsCompleted);
        Assert.True(group.FatalError.IsCompleted, "The silo has read the old table");
        Assert.Contains("has gone back from revision", await group.FatalError, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_without_a_quorum_stops_without_the_minutes_of_retries_of_Orleans()
    {
        var voter = await group.StartSiloAsync("voter");
        var silo = await group.StartSiloAsync("silo", ShortRequests);
        await voter.StopAsync();
        var clock = Stopwatch.StartNew();

        await silo.StopAsync();

        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(80));
        await WaitForMessageAsync("The group has no quorum, so this silo stops");
    }

    private Task WaitForMessageAsync(string start) =>
        Wait.UntilAsync(() => Task.FromResult(group.Messages.Any(message => message.StartsWith(start, StringComparison.Ordinal))), start);
}
