using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Runs a scenario with many seeds, on a reliable or an unreliable network.</summary>
internal static class Campaign
{
    /// <summary>The names of the networks, for theories.</summary>
    public static TheoryData<string> Networks => new("reliable", "unreliable");

    public static NetworkFaults GetNetworkFaults(string network) => network == "reliable" ? NetworkFaults.None : NetworkFaults.Unreliable;

    /// <summary>Runs a scenario once per seed, in a new cluster of three to seven voters.</summary>
    /// <param name="network">One of the <see cref="Networks"/>.</param>
    /// <param name="scenario">Receives the cluster, which is not started, and the random numbers of the seed.</param>
    /// <param name="configure">Changes the options of each cluster.</param>
    public static void RunEachSeed(
        string network, Action<KeyValueCluster, SeededRandom> scenario,
        Func<SimulatedClusterOptions, SimulatedClusterOptions>? configure = null)
    {
        for (var seed = 1UL; seed <= (ulong)CampaignSeeds.Count; seed++)
        {
            var options = SimulatedClusterOptions.Create(nodes: 3 + (int)(seed % 5), seed) with { Network = GetNetworkFaults(network) };
            using var store = new KeyValueCluster(configure is null ? options : configure(options));
            try
            {
                scenario(store, new SeededRandom(seed).Fork());
            }
            catch (Exception failure) when (failure is not PropertyViolationException)
            {
                throw new InvalidOperationException($"seed {seed}, {network} network: {failure.Message}", failure);
            }
        }
    }

    /// <summary>Creates a cluster of 3 or 5 nodes with slow disks, whose messages often arrive a term late.</summary>
    public static SimulatedCluster CreateUnreliableCluster(Func<NodeState, Input, Transition> step, ulong seed) => new(
        SimulatedClusterOptions.Create(seed % 2 == 0 ? 3 : 5, seed) with
        {
            Network = NetworkFaults.Unreliable with { ReorderingProbability = 0.4, MaxReorderingDelay = TimeSpan.FromMilliseconds(900) },
            Storage = StorageFaults.Slow,
            MaxClockDrift = ProtocolOptions.Paper.ClockDriftBound,
            Step = step,
        },
        new TestScheduler());

    /// <summary>Starts a cluster, and runs it with isolations, cut links and crashes. The last ones have not ended.</summary>
    public static FaultInjector InjectFaults(SimulatedCluster cluster)
    {
        var injector = new FaultInjector(cluster.Start(), new SeededRandom(cluster.Seed).Fork(), FaultSet.Basic);
        injector.Inject(stepCount: 100);
        return injector;
    }

    /// <summary>Runs an unreliable cluster with faults, and stops at the first violation.</summary>
    /// <param name="step">The algorithm.</param>
    /// <param name="seed">Determines the cluster and the faults.</param>
    /// <param name="prepare">Receives the cluster before it starts, for example to initialize the storage of its nodes.</param>
    /// <returns>The cluster after the last fault. The caller checks <see cref="SimulatedCluster.Violation"/>.</returns>
    public static SimulatedCluster RunWithFaults(
        Func<NodeState, Input, Transition> step, ulong seed, Action<SimulatedCluster>? prepare = null)
    {
        var cluster = CreateUnreliableCluster(step, seed);
        prepare?.Invoke(cluster);
        try
        {
            InjectFaults(cluster);
        }
        catch (PropertyViolationException)
        {
            Assert.NotNull(cluster.Violation);
        }

        return cluster;
    }
}
