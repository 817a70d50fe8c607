using System.Linq;
using System.Threading;

namespace RxRaft.Tests;

/// <summary>What tests do with three nodes that have the <see cref="ListStateMachine"/>.</summary>
internal static class ListNodes
{
    /// <summary>The transports know this node. It runs only if a test starts it, and then waits to be added.</summary>
    public static readonly NodeId S4 = new(4);

    /// <summary>A first deployment in which messages and writes take no time, and clocks are exact, for tests of deadlines.</summary>
    public static SimulatedClusterOptions ExactTimes => VirtualCluster.Defaults with
    {
        Origin = ClusterOrigin.Blank,
        Network = NetworkFaults.None with { MinLatency = TimeSpan.Zero, MaxLatency = TimeSpan.Zero },
        Storage = new() { MinLatency = TimeSpan.Zero, MaxLatency = TimeSpan.Zero },
        MaxClockDrift = 0,
        CheckDeterminism = false,       // these state machines fail on purpose
    };

    /// <summary>Starts the nodes, but waits for no leader.</summary>
    public static VirtualCluster<Arr<string>, string, int> Start(
        Func<ProtocolOptions, ProtocolOptions>? configure = null, TimeSpan? requestTimeout = null)
    {
        var options = ExactTimes with
        {
            NewMembers = [S4],
            Protocol = configure?.Invoke(ProtocolOptions.Paper) ?? ProtocolOptions.Paper,
            CustomizeNode = node => node with { RequestTimeout = requestTimeout ?? Timeout.InfiniteTimeSpan },
        };
        return new(options, ListStateMachine.Instance);
    }

    public static VirtualCluster<Arr<string>, string, int> StartWithLeader(
        Func<ProtocolOptions, ProtocolOptions>? configure = null, TimeSpan? requestTimeout = null)
    {
        var cluster = Start(configure, requestTimeout);
        cluster.AwaitLeader();
        return cluster;
    }

    extension(PlainNode<Arr<string>, string, int> node)
    {
        public string[] AppliedCommands => [.. node.LatestState.State];
    }

    extension(VirtualCluster cluster)
    {
        public void Isolate(RaftNode node) => cluster.Cluster.Network.IsolateNode(node.Id);

        public void Reconnect(RaftNode node) => cluster.Cluster.Network.ReconnectNode(node.Id);

        /// <summary>Isolates a node, and tells the others that it refuses connections. Unlike a killed one, it still runs.</summary>
        public void RefuseConnections(RaftNode node)
        {
            cluster.Isolate(node);
            foreach (var peer in cluster.Cluster.RunningNodes.Except([node.Id])) cluster.Cluster.Network.RefuseConnection(peer, node.Id);
        }

        public void HangStorage(RaftNode node) => cluster.Cluster.SlowDownStorage(node.Id, TimeSpan.FromDays(1));

        /// <summary>The different commands in the durable log of a node.</summary>
        public string[] GetLoggedCommands(NodeId node)
        {
            var log = cluster.Cluster.GetDurableState(node).Log;
            var commands = log.EntriesAfter(log.Base.Index).Select(entry => entry.Payload).OfType<Payload.Command>();
            return [.. commands.Select(command => ListStateMachine.Instance.CommandFormat.Deserialize(command.Bytes)).Distinct()];
        }
    }
}
