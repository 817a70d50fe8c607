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
}
