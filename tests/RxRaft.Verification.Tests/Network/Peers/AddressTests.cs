using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Which addresses a transport offers and dials, and which peers it keeps.</summary>
public sealed class AddressTests
{
    [Fact]
    public void Addresses_of_a_member_take_turns_and_follow_its_route() => Script.Play(world =>
    {
        var (a, other) = (new Peer(world, 1, [2]), new Host(world, 2));
        SetRoute(a, hasMoved: true, 5, 6);
        CheckDialed(5, 6, 2, 5);
        SetRoute(a, hasMoved: true, 6, 2, 5);
        CheckDialed(6, 2, 5, 6);
        SetRoute(a, hasMoved: true, 6, 2);
        CheckDialed(6, 2, 6);
        SetRoute(a, hasMoved: false, 6, 7);
        CheckDialed(2, 2);
        SetRoute(a, hasMoved: true);
        Offer(7);
        world.Await(() => IsDialed(7), 200, "A member without an address may offer one");
        a.Transport.SetMembers(default, NodeSet.Empty.Add(new(2)));
        Offer(8);
        world.Await(() => IsDialed(8), 200, "A former member may return at another address");

        a.Transport.RemovePeer(new(2));
        a.Transport.SetMembers(default, default);
        var blocked = Offer(8);
        world.Await(() => blocked.IsRejected(Cause.UnknownNode), 50, "A removed peer is rejected");
        SetRoute(a, hasMoved: false, 5);
        CheckDialed(5, 5);
        SetRoute(a, hasMoved: true, 6, 7);
        CheckDialed(6, 7, 6);
        world.Check(a.Transport.PeerAddresses[new(2)] == "10.0.0.6:7000", "A former address is not shown");

        Line Offer(int host) => Line.Greet(other, a, hello => hello.Addresses.Add($"{World.GetAddress(host)}"));

        bool IsDialed(int host) => a.Attempts[^1].Target.Equals(World.GetAddress(host));

        void CheckDialed(params int[] hosts)
        {
            world.Run(0.1);
            a.Attempts.RemoveRange(0, a.Attempts.Count - 1);
            world.Run((hosts.Length - 0.5) * world.Plan.KeepAlive);
            var dialed = a.Attempts.ConvertAll(attempt => attempt.Target);
            world.Check(dialed.SequenceEqual(hosts.Select(World.GetAddress)), "Addresses take turns", string.Join(' ', dialed));
        }
    });

    [Fact]
    public void Handshake_tells_the_truth_about_a_node_and_its_addresses() => Script.Play(world =>
    {
        var (a, b) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2));
        a.Transport.SetClusterIdentity(new(5));
        var own = world.Pick(Seq1("new:1"), Seq("new:1", $"{a.Address}"));
        a.Transport.SetMembers(NodeMap.From([(a.Id, new MemberRoute(own, true, []))]), default);
        var inbound = Line.Greet(b, a, hello => hello.MinVersion = 1);
        var stranger = Line.Greet(new(world, 9), a, hello => hello.Addresses.Add("odd\n"));
        world.Run(50);
        var hello = new Proto.Hello { MinVersion = 3, MaxVersion = 3, Cluster = World.ClusterName, From = 1, To = 2, ClusterIdentity = 5 };
        hello.Addresses.Add(["new:1", $"{a.Address}"]);
        hello.LibraryVersion = LibraryRelease.Own;
        world.Check(b.Lines[0].Frames[0].Hello.Equals(hello), "A Hello is truthful");
        var welcome = new Proto.Welcome { Version = 3, PongIntervalMs = (uint)world.Plan.Pong, Address = $"{a.Address}" };
        world.Check(inbound.Frames[0].Welcome.Equals(welcome), "A Welcome is truthful");
        world.Check(Proto.Rejection.Parser.ParseFrom(stranger.Frames[0].Message).Detail.Contains("'odd?'"), "A Rejection says why");
        world.Check(a.Transport.PeerAddresses[a.Id] == "new:1" && a.Transport.Address == $"{a.Address}", "A node knows its addresses");
        world.Check(a.Transport.IsKnownNode(a.Id) && !a.Transport.IsReachable(new(9)), "A node knows itself");

        Line.Greet(b, a);
        world.Run(50);
        world.Check(a.Events.Any(raised => $"{raised}".Contains("two processes")), "A second process of a peer is reported");
        var late = Line.Greet(b, a, next => next.IsTentative = true);
        world.Run(50);
        a.Transport.RemovePeer(new(2));
        late.Send(Proto.Kind.Ping);
        world.Await(() => late.HasEnded && a.CountRejected(Cause.UnknownNode) == 2, 20, "A removal also holds for a running handshake");

        var unusable = new MemberRoute(Seq1("a:0"), false, []);
        for (var count = 1; count <= 2; count++)
        {
            a.Transport.SetMembers(NodeMap.From([(a.Id, unusable), (new NodeId(3), unusable)]), default);
            world.Run(1_500);
            world.Check(a.CountEvents<TransportEvent.OperationFailed>() == count, "An unusable address is reported once");
            a.Transport.SetMembers(default, default);
            world.Run(500);
        }
    });

    [Fact]
    public void Visitor_keeps_its_slot_for_a_time_and_then_the_oldest_gives_way() => Script.Play(world =>
    {
        world.Options = world.Options with { KeepAliveInterval = TimeSpan.FromSeconds(2) };
        var (a, host, grace) = (new Peer(world, 1, [3, 4]), new Host(world, 9), world.Plan.Unresponsive);
        var members = NodeMap.From([(new NodeId(2), new MemberRoute(Seq1("10.0.0.2:1"), false, []))]);
        a.Transport.SetMembers(members, NodeSet.Empty.Add(new(3)));
        world.Run(grace + 600);
        world.Check(a.Transport.SendQueueSizes.Keys.Select(id => id.Value).SequenceEqual([2UL, 4UL]), "Only permanent peers stay");
        world.Check(a.Transport.IsKnownNode(new(3)), "A configured node stays known");

        var visitors = Enumerable.Range(10, 16).Select(Visit).ToList();
        world.Run(grace - 16 * 30 - 40);
        world.Check(Visit(30).IsRejected(Cause.UnknownNode) && Visit(25).IsWelcomed, "A visitor keeps its slot for a time");
        world.Check(Visit(24).IsWelcomed && !visitors[0].HasEnded, "A visitor that returns takes no further slot");
        world.Check(Visit(31).IsWelcomed && visitors[0].HasEnded, "The oldest visitor gives way");
        world.Check(Visit(32).IsWelcomed && visitors[1].HasEnded, "The oldest visitor gives way");

        var disposal = a.Transport.DisposeAsync();
        a.Transport.RemovePeer(new(12));
        world.Await(() => disposal.IsCompleted, 1, "Disposal ends at once");
        a.Transport.SetMembers(members.Add(new(50), members[new(2)]), default);
        world.Check(!a.Transport.IsKnownNode(new(50)), "A disposed transport takes no peer");

        Line Visit(int id)
        {
            var line = Line.Greet(host, a, hello => hello.MergeFrom(new Proto.Hello { From = (ulong)id, Addresses = { "10.0.1.1:1" } }));
            world.Run(30);
            return line;
        }
    });

    private static void SetRoute(Peer peer, bool hasMoved, params int[] hosts)
    {
        var addresses = toSeq(hosts).Map(host => $"{World.GetAddress(host)}").Strict();
        peer.Transport.SetMembers(NodeMap.From([(new NodeId(2), new MemberRoute(addresses, hasMoved, []))]), default);
    }
}
