using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>Three nodes with locks, workers, and a named state machine that counts payments. In virtual time.</summary>
internal sealed class Till : IDisposable
{
    /// <summary>Every lease has ended after an outage of this length.</summary>
    public static readonly TimeSpan Outage = TimeSpan.FromSeconds(25);

    private static readonly Counter Machine = new();

    public Till(Action<RaftBuilder>? addToNodes = null, bool holdsLevel1 = false)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) =>
        {
            var raft = services.AddRaft(node => node.Protocol = node.Protocol with { HoldUpgrades = holdsLevel1 });
            raft.AddStateMachine(Machine, own => own.ServeClients()).AddLocks().AddWorkers();
            addToNodes?.Invoke(raft);
        });
        Cluster = new SimulatedCluster(options, new HistoricalScheduler(new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero))).Start();
        Cluster.RunFor(TimeSpan.FromSeconds(5));
    }

    public SimulatedCluster Cluster { get; }

    public int Payments => Cluster.Await(Cluster.Invoke(Cluster.AwaitLeader(), services => GetClient(services).ReadStateAsync())).Count;

    /// <summary>Replays a backup of the leader, and returns the payments in it.</summary>
    public async Task<int> ReplayPaymentsAsync()
    {
        var path = Path.GetTempFileName();
        try
        {
            using (var backup = await Cluster[Cluster.AwaitLeader()].CreateBackupAsync(new("till"), allowStale: true))
            await using (var file = File.Create(path))
                await backup.WriteToAsync(file);

            var last = await RaftHistory.Open(Machine, path).LastAsync();
            Assert.Equal(last.After, UpgradeTest.RunOnBackup(Machine, path).State);
            return last.After.Count;
        }
        finally
        {
            File.Delete(path);
        }
    }

    public static IRaftClient<Takings> GetClient(IServiceProvider services) => services.GetRequiredService<IRaftClient<Takings>>();

    public static Task<int> PayAsync(IServiceProvider services, CancellationToken token = default) =>
        GetClient(services).ProposeAsync(new Pay(), token);

    public void Dispose() => Cluster.Dispose();

    public SimulatedClient AddClient(Action<RaftBuilder>? add = null)
    {
        var client = Cluster.AddClient("client", (IServiceCollection services) =>
        {
            var raft = services.AddRaftClient(_ => { }).AddStateMachine(Machine).AddLocks().AddWorkers();
            add?.Invoke(raft);
        });
        Cluster.RunFor(TimeSpan.FromSeconds(5));
        return client;
    }

    public void CutOff(SimulatedClient client)
    {
        Cluster.Isolate(client);
        Cluster.RunFor(Outage);
        Cluster.Reconnect(client);
        Cluster.RunFor(TimeSpan.FromSeconds(5));
    }

    public void CutOff(NodeId node)
    {
        Cluster.Network.IsolateNode(node);
        Cluster.RunFor(Outage);
        Cluster.Network.HealAll();
        Cluster.RunFor(TimeSpan.FromSeconds(5));
    }

    public void AssertFenced(Task call)
    {
        var failure = Assert.Throws<RaftRequestException>(() => Cluster.Await(call));
        Assert.Equal((RequestFailure.Rejected, RejectionCause.LeaseEnded), (failure.Failure, failure.Cause));
        Assert.Contains("has had no effect", failure.Message, StringComparison.Ordinal);
    }

    public sealed record Takings(int Count);

    [RaftCommand("pay")]
    public sealed record Pay : ICommand<Takings, int>
    {
        public (Takings, int) Apply(Takings takings, ApplyContext context) => (new(takings.Count + 1), takings.Count + 1);
    }

    private sealed class Counter : RaftStateMachine<Takings>
    {
        public override string Name => "till";

        public override Takings InitialState => new(0);
    }
}
