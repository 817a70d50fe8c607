using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Runs clusters with random faults: isolated nodes, cut links, crashes and restarts, on an unreliable network.</summary>
internal static class RandomFaults
{
    private static readonly NetworkFaults Network = NetworkFaults.Unreliable with
    {
        ReorderingProbability = 0.4,
        MaxReorderingDelay = TimeSpan.FromMilliseconds(900),
    };

    /// <summary>Runs a cluster of 3 or 5 nodes with up to 60 faults, and stops at the first violation.</summary>
    /// <param name="step">The algorithm.</param>
    /// <param name="seed">Determines the cluster and the faults.</param>
    /// <param name="prepare">Receives the cluster before it starts, for example to initialize the storage of its nodes.</param>
    /// <returns>The cluster after the last fault. The caller checks <see cref="SimulatedCluster.Violation"/>.</returns>
    public static SimulatedCluster RunCluster(
        Func<NodeState, Input, Transition> step, ulong seed, Action<SimulatedCluster>? prepare = null)
    {
        var options = SimulatedClusterOptions.Create(seed % 2 == 0 ? 3 : 5, seed) with
        {
            Network = Network,
            Storage = StorageFaults.Slow,
            MaxClockDrift = ProtocolOptions.Paper.ClockDriftBound,
            Step = step,
        };
        var cluster = new SimulatedCluster(options, new TestScheduler());
        prepare?.Invoke(cluster);
        cluster.Start();

        var random = new SeededRandom(seed).Fork();
        for (var faultIndex = 0; faultIndex < 60 && cluster.Violation.IsNone; faultIndex++)
        {
            InjectFault(cluster, random);
            RunFor(cluster, random.NextBetween(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500)));
        }

        return cluster;
    }

    /// <summary>Ends all faults: the network is reliable, and all nodes run.</summary>
    public static void Stop(SimulatedCluster cluster)
    {
        cluster.Network.Faults = NetworkFaults.None;
        cluster.Network.HealAll();
        cluster.Start();
    }

    private static void InjectFault(SimulatedCluster cluster, SeededRandom random)
    {
        var node = cluster.Nodes[random.NextInt(cluster.Nodes.Count)];
        var other = cluster.Nodes[random.NextInt(cluster.Nodes.Count)];
        switch (random.NextInt(10))
        {
            case 0 or 1: cluster.Network.IsolateNode(node); break;
            case 2 or 3: cluster.Network.HealAll(); break;
            case 4: cluster.Network.CutLink(node, other); break;
            case 5: cluster.Leader.IfSome(cluster.Network.IsolateNode); break;
            case 6 or 7 when cluster.IsRunning(node): cluster.Crash(node); break;
            case 8 or 9: cluster.Start(); break;
        }
    }

    private static void RunFor(SimulatedCluster cluster, TimeSpan duration)
    {
        try
        {
            cluster.RunFor(duration);
        }
        catch (PropertyViolationException)
        {
            Assert.True(cluster.Violation.IsSome);
        }
    }
}
