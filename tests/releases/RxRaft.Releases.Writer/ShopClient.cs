using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;

namespace RxRaft.Releases.Writer;

/// <summary>A remote client that holds locks, owns partitions and runs a job. It never stops, so that all stay held.</summary>
internal sealed class ShopClient(IHost host)
{
    public const string Group = "indexers", Job = "report";

    public const int Partitions = 6;

    /// <summary>The longest lifetime. It counts in the elapsed time, so the leases also last while a test runs.</summary>
    private static readonly LeaseOptions Leases = new() { Lifetime = TimeSpan.FromHours(1) };

    public RaftLockProvider Locks => host.Services.GetRequiredService<RaftLockProvider>();

    public static async Task<ShopClient> StartAsync(IPEndPoint node, string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(client => Configure(client, node))
            .AddLocks(Leases)
            .AddWorkers(Leases)
            .AddJob<Report>(Job, "* * * * * *", configure: job => job.MaxAttempts = 1);
        var host = builder.Build();
        await host.StartAsync();

        var group = host.Services.GetRequiredService<RaftWorkers>().Join(Group, Partitions, value: name);
        _ = group.RunWhileOwnerAsync((_, stopping) => new TaskCompletionSource().Task.WaitAsync(stopping));
        return new(host);
    }

    public static void Configure(RaftClientOptions client, IPEndPoint node)
    {
        client.Cluster = ShopNode.Cluster;
        client.Addresses = [$"{node}"];
        client.RequestTimeout = TimeSpan.FromSeconds(30);
    }

    /// <summary>Fails in its first run, so that its history has both outcomes.</summary>
    private sealed class Report : IScheduledJob
    {
        private static int runCount;

        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) =>
            Interlocked.Increment(ref runCount) == 1 ? Task.FromException(new TimeoutException()) : Task.CompletedTask;
    }
}
