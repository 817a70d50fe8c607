using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Real hosts, for the rules about threads. No lease expires here, however slow the machine is.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class WorkerThreadTests : IAsyncLifetime
{
    private readonly HostCluster hosts = new(count: 1, AddWorkers) { IsDurable = true };

    public async ValueTask InitializeAsync() => await hosts.StartAll();

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task Work_that_blocks_its_thread_delays_neither_other_partitions_nor_a_hand_over()
    {
        var client = await hosts.StartClient();
        using var starting = new CountdownEvent(4);
        var work = Join(client).RunWhileOwnerAsync((_, stop) =>
        {
            starting.Signal();
            stop.WaitHandle.WaitOne();
            return Task.CompletedTask;
        });
        Assert.True(starting.Wait(MaxWait));

        await client.StopAsync();

        await work.WaitAsync(MaxWait);
        var partitions = Join(hosts.First).WhileOwner(owned => Observable.Return(owned.Number));
        Assert.Equal(0 + 1 + 2 + 3, await partitions.Take(4).Sum().Timeout(MaxWait));
    }

    [Fact]
    public async Task Observer_that_hangs_on_one_partition_does_not_keep_the_others_from_moving()
    {
        var client = await hosts.StartClient();
        using CountdownEvent starting = new(4), hanging = new(1), released = new(1);
        using var values = new Subject<int>();
        using var work = Join(client).WhileOwner(Own).Subscribe(_ =>
        {
            hanging.Signal();
            released.Wait();
        });
        Assert.True(starting.Wait(MaxWait));
        var sending = Task.Run(() => values.OnNext(0));
        Assert.True(hanging.Wait(MaxWait));

        var moved = await Join(hosts.First).WhileOwner(owned => Observable.Return(owned.Number)).Take(2).Sum().Timeout(MaxWait);

        released.Signal();
        await sending;
        Assert.Equal(2 + 3, moved);

        IObservable<int> Own(PartitionContext owned) => Observable.Create<int>(observer =>
        {
            var subscription = values.Where(value => value == owned.Number).Subscribe(observer);
            if (!starting.IsSet) starting.Signal();
            return subscription;
        });
    }

    [Fact]
    public async Task Lease_does_not_wait_behind_the_replies_and_timers_of_the_workers()
    {
        var client = await hosts.StartClient();
        var services = client.Services.GetRequiredService<RaftWorkers>().Services;
        var opened = new TaskCompletionSource();
        services.Scheduler.Schedule(() => opened.Task.Wait(2 * MaxWait));

        using var claim = services.Leases.Add(onHeld: _ => { }, onLost: _ => { });

        await claim.WaitForLeaseAsync(CancellationToken.None).WaitAsync(MaxWait);
        opened.SetResult();
    }

    [Fact]
    public async Task Host_that_is_disposed_without_a_stop_ends_its_work_and_its_groups()
    {
        var started = new TaskCompletionSource();
        var group = Join(hosts.First);
        var work = group.RunWhileOwnerAsync((_, stop) =>
        {
            started.TrySetResult();
            return new TaskCompletionSource().Task.WaitAsync(stop);
        });
        await started.Task.WaitAsync(MaxWait);

        hosts.First.Dispose();

        await Task.WhenAll(work, group.DisposeAsync().AsTask()).WaitAsync(MaxWait);
    }

    private static WorkerGroup Join(IHost host) => host.Services.GetRequiredService<RaftWorkers>().Join("g", partitions: 4);

    private static void AddWorkers(HostApplicationBuilder builder, IConfiguration section)
    {
        var cluster = section["Id"] is null ? builder.Services.AddRaftClient(section) : builder.Services.AddRaft(section);
        cluster.AddWorkers(new() { Lifetime = TimeSpan.FromHours(1) });
    }
}
