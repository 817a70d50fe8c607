using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Shipped nodes and shipped clients together.</summary>
internal static class WholeClusters
{
    /// <summary>Random faults have far more cases than any other scenario, so they get more seeds.</summary>
    public static readonly Action<World>[] All = [.. Enumerable.Repeat<Action<World>>(RandomFaults, 7), LoadBalancer, Membership];

    /// <summary>A client's attempt of 5 s, its longest delay and its silence, and two elections.</summary>
    public static double GetRecoveryTime(World world) => 6_000 + 1.25 * world.Plan.Silence + 4 * Cluster.ElectionTimeout;

    private static void RandomFaults(World world)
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

    private static void LoadBalancer(World world)
    {
        world.UsesTls = world.Plan.PrefersTls;
        var cluster = new Cluster(world, 3).Start();
        _ = new SimulatedRelay(new Host(world, 9).Process, 7000, [.. cluster.Servers.Select(server => server.Address)]);
        var client = new CounterClient(world, 20, [9]);
        cluster.Servers.ForEach(server => server.SetCut(client, true));
        var workload = new CounterWorkload(cluster, client);
        world.Run(400, 80, workload.StartCall);
        cluster.SetIsolated(cluster.Servers[client.Node - 1], true);
        world.Run(2 * Cluster.ElectionTimeout + 200, 200, workload.StartCall);
        cluster.AwaitLeader();
        workload.CheckRecovery(1.5 * world.Plan.Silence + 500);
    }

    private static void Membership(World world)
    {
        world.UsesTls = world.Plan.PrefersTls;
        var cluster = new Cluster(world, 2).Start();
        var client = new CounterClient(world, 20, [1]);
        var workload = new CounterWorkload(cluster, client);
        var joiner = new Server(cluster, 3, at: null, new InMemoryStorage());
        cluster.Servers.Add(joiner);
        world.HasBadInput = true;
        world.Check(Change(new MembershipChange.Add(new(8)) { Address = "a:0" }) is RequestOutcome.Rejected, "A member needs an address");
        world.HasBadInput = false;
        world.Check(Change(new MembershipChange.Add(new(8))) is RequestOutcome.Rejected, "A member needs an address");
        world.Check(Change(new MembershipChange.Add(joiner.Id) { Address = $"{joiner.Address}" }) is RequestOutcome.Done, "A node joins");
        world.Await(() => client.SocketCount == 3, 50, "A client learns of a new member at once");
        var foreign = Line.Greet(new(world, 2), joiner, hello => hello.ClusterIdentity = 1);
        world.Run(300, 100, workload.StartCall);
        world.Check(world.UsesTls || foreign.IsRejected(Cause.WrongCluster), "A transport knows the identity of its cluster");
        var moving = cluster.Servers.Last(server => !server.IsLeader && server.Number != 3);
        moving.Kill();
        cluster.Restart(moving, at: 7);
        world.Await(() => joiner.Transport.PeerAddresses[moving.Id] == $"{World.GetAddress(7)}", 8_000, "A member that has moved is found");
        world.Run(300, 100, workload.StartCall);
        world.Check(Change(new MembershipChange.Remove(joiner.Id)) is RequestOutcome.Done, "A node leaves");
        world.Await(() => joiner.Transport.Clients.Count == 0, 100, "A client leaves a former member at once");
        workload.CheckRecovery(1_000);

        RequestOutcome Change(MembershipChange change) =>
            world.Await(cluster.Leader.Node.ChangeMembershipAsync(change), 3_000, "A change of the members ends");
    }
}
