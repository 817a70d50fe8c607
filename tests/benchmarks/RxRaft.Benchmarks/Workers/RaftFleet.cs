using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;

namespace RxRaft.Benchmarks;

/// <summary>Workers of one group, each in a host of its own within this process.</summary>
internal sealed class RaftFleet(int partitions) : IWorkerFleet
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1), MaxWait = TimeSpan.FromMinutes(1);

    private readonly WorkerServers servers = new();
    private readonly Stack<IHost> hosts = [];
    private readonly ConcurrentDictionary<int, IHost> owners = [];

    public ServerCluster Servers => servers;

    public async Task AddAsync()
    {
        var builder = servers.CreateClientBuilder();
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddWorkers(new() { Lifetime = WorkerComparison.Lifetime });
        var host = builder.Build();
        hosts.Push(host);
        await host.StartAsync();
        host.Services.GetRequiredService<RaftWorkers>().Join("idle", partitions).WhileOwner(Own).Subscribe();

        IObservable<int> Own(PartitionContext partition) => owners.TryAdd(partition.Number, host)
            ? Observable.Never<int>().Finally(() => owners.TryRemove(partition.Number, out _))
            : throw new InvalidOperationException($"Partition {partition.Number} has two owners");
    }

    public Task RemoveAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(_ => StopAsync(hosts.Pop())));

    public Task<int> CountAsync() => Task.FromResult(owners.Values.Distinct().Count());

    public async Task<TimeSpan> HandOverAsync()
    {
        var host = hosts.Pop();
        var clock = Stopwatch.StartNew();
        var stop = StopAsync(host);
        await Observable.Interval(PollInterval).FirstAsync(_ => owners.Values.Count(owner => owner != host) == partitions).Timeout(MaxWait);
        clock.Stop();
        await stop;
        return clock.Elapsed;
    }

    public void Dispose()
    {
        foreach (var host in hosts) host.Dispose();
        servers.Dispose();
    }

    private static async Task StopAsync(IHost host)
    {
        using (host) await host.StopAsync();
    }
}
