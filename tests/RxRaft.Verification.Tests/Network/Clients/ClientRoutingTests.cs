using System.Linq;
using System.Threading;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>To which nodes a client connects, and which of them it uses.</summary>
public sealed class ClientRoutingTests
{
    [Fact]
    public void Client_uses_the_best_node() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        _ = client.Remote.ReadStateAsync();
        world.Run(20);
        for (var i = 0; i < 80; i++)
        {
            var (previous, route, requests) = (nodes[client.Node - 1], GetRoute(), nodes.Sum(node => node.Requests.Count));
            world.Pick(nodes).Announce((ulong)world.Draw(1, 2), (ulong)world.Draw(0, 3), isReady: world.Draw(0, 3) > 0);
            var used = nodes[client.Node - 1];
            world.Check(Rank(used) == nodes.Max(Rank), "A client uses the best node");
            world.Check(used == previous || Rank(used) != Rank(previous), "Of equal nodes, the current one stays");
            var repeated = nodes.Sum(node => node.Requests.Count) - requests;
            world.Check(repeated == (route == GetRoute() ? 0 : 1), "Open requests are repeated at once, and only on a new route");
        }

        (int, ulong, ulong) GetRoute() => (client.Node, nodes[client.Node - 1].Status.Term, nodes[client.Node - 1].Status.Leader);

        static (bool, bool, ulong, bool) Rank(ScriptedNode node) =>
            (node.Status.IsReady, node.Status.Leader != 0, node.Status.Term, node.Status.Leader == (ulong)node.Number);
    });

    [Fact]
    public void Client_has_one_connection_to_each_current_member() => Script.Play(world =>
    {
        ScriptedNode[] nodes = [new(world, 1, leader: 2), new(world, 2, leader: 2), new(world, 3, leader: 2)];
        foreach (var node in nodes)
            node.Status.Members.Add(nodes.ToDictionary(member => (ulong)member.Number, member => $"{member.Address}"));
        nodes[0].Status.Members[4] = "no address";
        nodes[0].Status.Members[6] = "0.0.0.0:1";
        _ = new SimulatedRelay(new Host(world, 9).Process, 7000, nodes[0].Address);
        var client = new CounterClient(world, 20, [world.Pick(1, 9)]);
        world.Await(() => client.Node == 2, 3 * world.Plan.Connect, "A client finds the leader");
        world.Run(500);
        world.Check(client.Attempts.Count == 3 && client.SocketCount == 3, "A client has one connection to each member");
        var members = nodes[1].Status.Members;
        members.Clear();
        nodes[1].Announce(1, 2);
        world.Check(client.SocketCount == 3, "An empty list of members changes nothing");
        members[5] = $"{World.GetAddress(5)}";
        nodes[1].Announce(1, 2);
        world.Run(100);
        world.Check(nodes.Single(node => node.Lines[0].HasEnded) == nodes[2], "Former members are left, except the given and the best one");
        members.Clear();
        members[2] = $"{nodes[1].Address}";
        nodes[1].Announce(1, 2);
        client.Attempts.Clear();
        world.Run(1_500);
        world.Check(client.Attempts.Count == 0 && client.Changes.Count == 4, "Former members are neither dialed nor reported");

        members.Clear();
        nodes[0].Announce(1, 0);
        nodes[1].Announce(1, 0);
        world.Run(world.Plan.Silence);
        world.Check(!client.Attempts.Any(attempt => attempt.Target.Equals(nodes[1].Address)), "A learned address is no balancer");
    });

    [Fact]
    public void Silent_node_is_left_after_SilenceTimeout() => Script.Play(world =>
    {
        var ((client, nodes), plan) = (ScriptedNode.StartGroup(world), world.Plan);
        var earlierPings = nodes[0].Pings;
        using var waiting = new CancellationTokenSource();
        _ = client.Remote.ReadStateAsync(waiting.Token);
        world.Run(3 * plan.Silence);
        world.CheckRange(nodes[0].Pings - earlierPings, 11, 13, "A client that waits sends four Pings in a timeout");
        client.Pause(3 * plan.Silence);
        world.Run(4 * plan.Silence);
        world.Check(client.Changes.Count == 3, "A pause of the client is no silence of the node");
        nodes[0].IsMute = true;
        nodes[0].Announce(1, 1);
        world.Await(() => client.Node != 1, plan.Silence - 10, 1.25 * plan.Silence, "A silent node is left after SilenceTimeout");
        world.Await(() => client.Attempts.Count == 4, 1, "There is no delay after the end of a connection");
        world.Await(() => client.Attempts.Count == 5, 5_000, 5_025, "A client makes one attempt at a time, of 5 s");
        nodes[0].IsMute = false;
        world.Await(() => client.Node == 1, plan.Connect, "A client returns to the leader");
        world.Run(1);
        world.Check(
            client.Changes is [_, _, _, { IsConnected: false }, { IsConnected: false }, { IsConnected: true }], "Changes are reported");

        // Timers of ended connections would show as work while nothing is connected.
        System.Array.ForEach(nodes, node => node.IsMute = true);
        world.Run(2.5 * plan.Silence + 100);
        waiting.Cancel();
        world.Run(1);
        var actions = world.Scheduler.ActionCount;
        world.Run(2_000);
        world.Check(world.Scheduler.ActionCount == actions && client.Node == 0, "No timer leaks");
    });

    [Fact]
    public void Idle_client_pings_rarely_but_leaves_a_silent_leader() => Script.Play(world =>
    {
        var ((client, nodes), plan) = (ScriptedNode.StartGroup(world), world.Plan);
        var (leaderPings, followerPings) = (nodes[0].Pings, nodes[1].Pings);
        world.Run(ScriptedNode.PingInterval);
        world.Check(nodes[1].Pings == followerPings + 1, "A follower gets only the Pings that it asks for");
        world.CheckRange(nodes[0].Pings - leaderPings, 1, 1 + ScriptedNode.PingInterval / (2 * plan.Silence), "Idle clients ping rarely");

        var lonely = new CounterClient(world, 21, [1]);
        world.Await(() => lonely.Node == 1, plan.Connect, "A client finds the leader");
        System.Array.ForEach(nodes, node => node.IsMute = true);
        nodes[0].Announce(1, 1);
        var latest = world.Now + 3.25 * plan.Silence;
        world.Await(() => lonely.Node == 0, 1.25 * plan.Silence, "An only connection is never idle");
        world.Await(() => client.Node != 1, latest - world.Now, "An idle client leaves a silent leader");
        world.Await(() => client.Node == 0, 1.25 * plan.Silence + 1, "Without the leader, all other nodes are checked together");
    });

    [Fact]
    public void Nodes_keep_the_connections_of_an_idle_client() => Script.Play(world =>
    {
        new Cluster(world, 3).Start();
        var client = new CounterClient(world, 20, [1, 2, 3]);
        world.Run(2 * world.Plan.FrameTimeout);
        world.Check(client.Changes.Count == 3, "Nodes keep the connections of an idle client");
    });

    [Fact]
    public void Refused_client_backs_off_and_reports_it_once() => Script.Play(world =>
    {
        var client = new CounterClient(world, 20, [1]);
        world.Await(() => client.Attempts.Count == 1, 1, "A client dials at once");
        client.CheckBackoff(20, 1_000);
        world.Check(client.Changes.Count == 1, "A problem is reported once");
    });

    [Fact]
    public void Client_dials_a_stopped_follower_rarely_until_it_loses_the_leader() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (leader, follower) = (nodes[0], nodes[2]);
        follower.Process.Kill();
        world.Run(6_000);
        var before = CountAttempts();
        world.Run(12_000);
        world.CheckRange(CountAttempts() - before, 2, 7, "A client with a leader dials every 2 to 4 s");

        before = CountAttempts();
        world.Await(() => CountAttempts() > before, 4_100, "It keeps dialing");
        leader.Process.Kill();
        world.Await(() => CountAttempts() > before + 1, 1_100, "Without the leader, it dials within a second");

        int CountAttempts() => client.Attempts.Count(attempt => attempt.Target.Equals(follower.Address));
    });

    [Fact]
    public void Rejected_client_keeps_dialing_but_subscriptions_fail_if_no_node_serves() => Script.Play(world =>
    {
        _ = new ScriptedNode(world, 2) { Rejection = Cause.ClientNotServed };
        var last = new ScriptedNode(world, 3) { Rejection = world.Pick(Cause.NodeStarting, Cause.TooManyClients) };
        var client = new CounterClient(world, 21, [2, 3]);
        var (feed, values) = (client.Remote.ObserveFeed().Record(), client.Remote.States.Record());
        world.Run(1_000);
        world.Check(feed.Error is null && values.Error is null, "Subscriptions wait while a node may still serve");
        last.Rejection = Cause.ClientNotServed;
        world.Await(() => feed.Error is not null && values.Error is not null, 1_400, "Subscriptions fail if no node serves clients");
        last.Rejection = null;
        world.Await(() => last.Lines.Count == 1, 1_100, "A client reconnects within a second");
        world.Await(() => client.Node == 3, 1_100, "A new client waits for a majority of its addresses only for a second");
        world.Run(2_100);
        var before = last.Lines.Count;
        world.Run(2_000, 10, () => last.Lines[^1].Socket.Dispose());
        world.CheckRange(last.Lines.Count - before, 6, 10, "Connections that end at once back off");
    });

    [Fact]
    public void Client_behind_a_balancer_probes_for_a_better_node() => Script.Play(world =>
    {
        var (first, second, plan) = (new ScriptedNode(world, 1), new ScriptedNode(world, 2, leader: 0), world.Plan);
        var balancer = new SimulatedRelay(new Host(world, 9).Process, 7000, first.Address);
        first.Status.Members[1] = $"{first.Address}";
        var (client, direct) = (new CounterClient(world, 20, [9]), new CounterClient(world, 21, [1]));
        world.Run(2 * plan.Silence);
        world.Check(client.Attempts.Count == 1, "A node that serves needs no probe");
        balancer.Targets = [second.Address];
        var (isReady, term) = (world.Pick(false, true), 1UL);
        world.Run(2.25 * plan.Silence, 10, () => first.Announce(++term, isReady ? 0UL : 1UL, isReady));
        world.Check(client.Attempts.Count == 5 && direct.Attempts.Count == 1, "Only a balancer is probed, twice in a timeout");
        world.Check(client is { Node: 1, SocketCount: 1, Changes.Count: 1 }, "A useless probe is closed silently");
        second.Announce(term, 2);
        world.Await(() => client.Node == 2, plan.Silence / 2 + 2 * plan.Connect, "A client behind a balancer finds a better node");
        world.Run(2 * plan.Silence);
        world.Check(client is { Node: 2, SocketCount: 1, Attempts.Count: 6, Changes.Count: 2 }, "The probe replaces the connection");
        second.IsMute = true;
        second.Announce(term, 0);
        world.Run(0.6 * plan.Silence);
        second.Announce(term, 2);
        world.Run(plan.RoundTrip);
        world.Check(client is { SocketCount: 1, Attempts.Count: 7 }, "Probes end when the node serves again");

        second.IsMute = false;
        balancer.Targets = [new ScriptedNode(world, 3) { Rejection = Cause.NodeStarting }.Address];
        second.Announce(term, 0);
        world.Run(1.25 * plan.Silence);
        world.Check(client is { Attempts.Count: 9, Changes.Count: 2 }, "A probe that fails is neither repeated nor reported");

        balancer.Targets = [new ScriptedNode(world, 4) { IsMute = true }.Address];
        second.Answer = _ => ScriptedNode.CreateRefusal(RejectionCause.TooManySubscribers);
        world.Run(plan.Silence / 2);
        var feed = client.Remote.ObserveFeed().Record();
        world.Await(() => feed.Error is not null, 50, "A feed does not wait for a probe");
    });
}
