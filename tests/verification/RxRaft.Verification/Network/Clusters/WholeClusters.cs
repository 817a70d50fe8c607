using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>Shipped nodes and shipped clients together, under random faults.</summary>
internal static class WholeClusters
{
    /// <summary>A client's attempt of 5 s, its longest delay and its silence, and two elections.</summary>
    public static double GetRecoveryTime(World world) => 6_000 + 1.25 * world.Plan.Silence + 4 * Cluster.ElectionTimeout;

    public static void RandomFaults(World world)
    {
        world.UsesTls = world.Plan.PrefersTls;
        var limits = Cluster.UseSmallFrames(world) with { MaxFeedCommands = world.Pick(4, 10_000, 10_000) };
        var cluster = new Cluster(world, world.Pick(1, 2, 3, 3, 3)) { Limits = limits, StatePadding = world.Pick(0, 0, 80_000) }.Start();
        CounterClient[] clients = [new(world, 20, [1]), new(world, 21, cluster.Founders, timeout: world.Pick(700, 10_000))];
        var workload = new CounterWorkload(cluster, clients);
        new Faults(cluster, clients).Run(3_000, workload.StartCall);
        var linkTime = world.Plan.HandshakeTimeout + world.Plan.MaxDelay + world.Plan.Connect;
        world.Await(() => cluster.Servers.All(a => cluster.Servers.All(b => a == b || a.Reaches(b))), linkTime, "Links recover");
        workload.CheckRecovery(GetRecoveryTime(world));
        world.Await(() => clients.All(client => client.Node == cluster.Leader?.Number), GetRecoveryTime(world), "Clients use the leader");
    }
}
