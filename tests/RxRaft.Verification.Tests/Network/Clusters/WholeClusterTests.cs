using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Shipped nodes and shipped clients together.</summary>
public sealed class WholeClusterTests
{
    [Fact]
    public void Client_behind_a_balancer_recovers_when_its_node_is_isolated() => Script.Play(world =>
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
    });

    [Fact]
    public void Command_that_needs_longer_than_the_election_timeout_between_the_nodes_causes_no_election() => Script.Play(world =>
    {
        const int BytesPerMs = 20, TransferMs = 5 * (int)Cluster.ElectionTimeout;
        var cluster = new Cluster(world, 3).Start();
        var leader = cluster.Leader;
        var term = leader.Node.State.CurrentTerm;
        foreach (var follower in cluster.Servers.Except([leader])) leader.PathTo(follower).BytesPerSecond = 1_000 * BytesPerMs;

        _ = new CounterClient(world, 20, [leader.Number]).Propose(BytesPerMs * TransferMs);

        world.Run(TransferMs - 100);
        world.Check(cluster.Order.Count == 0, "The command is still on its way");
        world.Await(() => cluster.Order.Count == 1, 2 * TransferMs, "A long command is applied");
        world.Check(cluster.Servers.All(server => server.Node.State.CurrentTerm == term), "A long command causes no election");
    });

    [Fact]
    public void Transports_and_clients_follow_changes_of_the_members() => Script.Play(world =>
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
            world.Await(cluster.Leader.Node.Operators.TryChangeMembership(change), 3_000, "A change of the members ends");
    });
}
