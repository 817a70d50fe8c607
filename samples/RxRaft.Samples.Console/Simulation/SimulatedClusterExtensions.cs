using System.Reactive.Threading.Tasks;

namespace RxRaft.Samples;

/// <summary>A simulated cluster with a replicated <see cref="Counter"/>, and what the keys do to it.</summary>
internal static class SimulatedClusterExtensions
{
    /// <summary>Takes snapshots after few entries, so that a short simulation shows them.</summary>
    private static readonly SnapshotPolicy FrequentSnapshots = new() { Entries = 50, TrailingEntries = 10 };

    public static SimulatedClusterOptions WithCounter(this SimulatedClusterOptions options) =>
        (options with { Protocol = options.Protocol with { Snapshots = FrequentSnapshots } }).WithStateMachine(new Counter());

    /// <summary>Returns the count of a running node.</summary>
    public static long GetCount(this SimulatedCluster cluster, NodeId node) => Counter.GetLocalCount(cluster[node]);

    public static void CrashIfRunning(this SimulatedCluster cluster, NodeId node)
    {
        if (cluster.IsRunning(node)) cluster.PowerOff(node);
    }

    public static void RestartIfCrashed(this SimulatedCluster cluster, NodeId node)
    {
        if (!cluster.IsRunning(node)) cluster.Restart(node);
    }

    /// <summary>
    /// Proposes a number of commands at a node, all at once; each increments the counter by one. Without a leader they wait
    /// until there is one. If the node crashes, they fail.
    /// </summary>
    public static void ProposeIfRunning(this SimulatedCluster cluster, NodeId node, int count)
    {
        if (!cluster.IsRunning(node)) return;

        var counter = cluster.GetClient<long>(node);
        Range(0, count).Iter(_ => counter.ProposeAsync(new Add(1)).ToObservable().Subscribe(_ => { }, _ => { }));
    }

    /// <summary>Isolates the leader of the latest term, if there is one.</summary>
    public static void IsolateLeader(this SimulatedCluster cluster) => cluster.Leader.IfSome(cluster.Network.IsolateNode);

    /// <summary>Reconnects all nodes, and restarts those that have crashed.</summary>
    public static void RepairAll(this SimulatedCluster cluster)
    {
        cluster.Network.HealAll();
        cluster.Start();
    }
}
