using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading.Tasks;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.DistributedLock;

/// <summary>Real hosts with TCP and files. Nothing here depends on how fast the machine is.</summary>
public sealed class HostingTests
{
    [Fact]
    public void Each_module_may_add_the_locks_but_not_with_different_options()
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { }).AddLocks().AddLocks(new()).AddLocks().AddLocks(new());

        Assert.Single(raft.Services, service => service.ServiceType == typeof(RaftLockProvider));
        Assert.Throws<InvalidOperationException>(() => raft.AddLocks(new() { Lifetime = TimeSpan.FromSeconds(42) }));
    }

    [Fact]
    [Trait(Category.Name, Category.Integration)]
    public async Task Holder_and_waiter_outside_the_group_outlive_a_restart_of_each_voter()
    {
        await using var hosts = new LockHosts(voters: 3);
        await hosts.StartAll();
        var other = await hosts.StartClient();
        await using var withoutHost = hosts.Connect(TimeSpan.FromHours(1));
        var first = await withoutHost.CreateLock("a").AcquireAsync(MaxWait);
        var waiter = other.Services.GetRequiredService<RaftLockProvider>().CreateLock("a").AcquireAsync(MaxWait * 2).AsTask();

        foreach (var id in hosts.Ids)
        {
            await hosts.ShutDown(id);
            await hosts.Start(id);
            Assert.Null(await withoutHost.CreateLock("a").TryAcquireAsync());
        }

        Assert.False(waiter.IsCompleted || first.HandleLostToken.IsCancellationRequested);
        await first.DisposeAsync();
        await using (var second = await waiter) Assert.True(second.FencingToken > first.FencingToken);
        await Task.WhenAll(hosts.Ids.Select(hosts.ShutDown));
    }

    [Fact]
    public async Task Leader_frees_the_lock_of_a_silent_holder()
    {
        await using var hosts = new LockHosts(voters: 1);
        var host = await hosts.Start(S1);
        var silent = hosts.Connect(TimeSpan.FromSeconds(2));
        var first = await silent.CreateLock("a").AcquireAsync(MaxWait);

        await silent.DisposeAsync();

        await using var second = await host.Services.GetRequiredService<RaftLockProvider>().CreateLock("a").AcquireAsync(MaxWait);
        Assert.True(first.HandleLostToken.IsCancellationRequested);
        await first.DisposeAsync();
    }

    [Fact]
    public async Task Interfaces_work_synchronously_and_are_measured()
    {
        await using var hosts = new LockHosts(voters: 1);
        var host = await hosts.Start(S1);
        using var durations = Collect<double>(host, "rxraft.lock.acquire.duration");
        using var held = Collect<long>(host, "rxraft.lock.held");
        var locks = host.Services.GetRequiredService<IDistributedLockProvider>();
        var shared = host.Services.GetRequiredService<IDistributedReaderWriterLockProvider>();
        var semaphores = host.Services.GetRequiredService<IDistributedSemaphoreProvider>();

        using (locks.AcquireLock("a"))
        using (shared.AcquireReadLock("b"))
        using (semaphores.AcquireSemaphore("c", 1))
        {
            Assert.Null(shared.TryAcquireReadLock("a"));
            Assert.Null(await shared.TryAcquireWriteLockAsync("b"));
            Assert.Null(semaphores.TryAcquireSemaphore("c", 1));
            Assert.Equal(3, Read(held));
        }

        Assert.Equal(0, Read(held));
        Assert.Equal(
            ["acquired", "acquired", "acquired", "timed_out", "timed_out", "timed_out"],
            durations.GetMeasurementSnapshot().Select(measurement => $"{measurement.Tags["rxraft.lock.outcome"]}"));
    }

    [Fact]
    public async Task Process_has_more_waiters_than_a_client_has_observations()
    {
        await using var hosts = new LockHosts(voters: 1);
        var host = await hosts.Start(S1);
        var shared = host.Services.GetRequiredService<RaftLockProvider>().CreateReaderWriterLock("a");
        var writer = await shared.AcquireWriteLockAsync(MaxWait);
        var readers = Enumerable.Range(0, 5_000).Select(_ => shared.AcquireReadLockAsync(MaxWait).AsTask()).ToList();
        Assert.Null(await shared.TryAcquireReadLockAsync());

        await writer.DisposeAsync();

        Assert.Equal(5_000, (await Task.WhenAll(readers)).DistinctBy(handle => handle.FencingToken).Count());
    }

    [Fact]
    public async Task Term_that_leaves_no_room_for_tokens_stops_the_host()
    {
        await using var hosts = new LockHosts(voters: 1) { Options = { ["MinTerm"] = "9000000000000001" } };

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => hosts.Start(S1));

        Assert.Contains("MinTerm is too high for the locks: set it to a thousandth", failure.Message, StringComparison.Ordinal);
    }

    private static MetricCollector<T> Collect<T>(IHost host, string name) where T : struct =>
        new(host.Services.GetRequiredService<IMeterFactory>(), "RxRaft", name);

    private static long Read(MetricCollector<long> collector)
    {
        collector.RecordObservableInstruments();
        return collector.LastMeasurement!.Value;
    }
}
