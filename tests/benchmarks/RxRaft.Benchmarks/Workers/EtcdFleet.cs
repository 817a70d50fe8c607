using System.Globalization;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>Workers with etcd's own client, in the driver that is written in Go.</summary>
internal sealed class EtcdFleet(EtcdCluster servers, TestProcess driver) : IWorkerFleet
{
    public ServerCluster Servers => servers;

    /// <param name="usesOnlyLeader">Whether workers get only the address of the leader. Followers pass each renewal on to it.</param>
    public static async Task<EtcdFleet> StartAsync(bool usesOnlyLeader)
    {
        var servers = await EtcdCluster.StartAsync();
        var leader = await servers.WaitForLeaderAsync();
        return new(servers, servers.StartWorkers(usesOnlyLeader ? [leader] : ServerCluster.NodeIds, WorkerComparison.Lifetime));
    }

    public Task AddAsync() => AskAsync("add");

    public async Task RemoveAsync(int count)
    {
        for (var i = 0; i < count; i++) await HandOverAsync();
    }

    public Task<int> CountAsync() => AskAsync("count");

    public async Task<TimeSpan> HandOverAsync() => TimeSpan.FromMicroseconds(await AskAsync("hand-over"));

    public void Dispose()
    {
        driver.Dispose();
        servers.Dispose();
    }

    private async Task<int> AskAsync(string request) => int.Parse(await driver.RequestAsync(request), CultureInfo.InvariantCulture);
}
