using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Peers that are added, moved and removed, or only visit.</summary>
public sealed class ChangingPeerTests
{
    [Fact]
    public void Sixteen_visitors_have_a_slot_and_are_forgotten_after_they_leave() => Script.Play(world =>
    {
        world.Options = world.Options with { KeepAliveInterval = TimeSpan.FromSeconds(1) };
        var (a, host, plan) = (new Peer(world, 1, [2]), new Host(world, 9), world.Plan);
        var visitors = Enumerable.Range(10, 16).Select(Visit).ToList();
        world.Check(visitors.All(line => line.IsWelcomed) && Visit(30).IsRejected(Cause.UnknownNode), "There are 16 temporary peers");
        world.Check(Visit(2).IsWelcomed, "A configured peer always has a slot");
        world.Run(plan.Unresponsive + 1_000);
        world.Check(Visit(31).IsWelcomed && visitors.Single(line => line.HasEnded) == visitors[0], "The oldest visitor gives way");
        visitors[1].Socket.Dispose();
        world.Await(() => !a.Transport.IsKnownNode(new(11)), plan.Unresponsive - 500, plan.Unresponsive + 1_000, "A visitor is forgotten");
        world.Check(Visit(32).IsWelcomed && a.Transport.IsKnownNode(new(12)), "A connected visitor stays");

        Line Visit(int id)
        {
            var line =
                Line.Greet(host, a, hello => hello.MergeFrom(new Proto.Hello { From = (ulong)id, Addresses = { $"10.0.1.{id}:1" } }));
            world.Run(plan.Connect);
            return line;
        }
    });

    [Fact]
    public void Removed_peer_is_rejected_until_it_is_added_again() => Script.Play(world =>
    {
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        a.Transport.AddPeer(b.Id, b.Address);
        SetMember(a, hasMoved: false, 8);
        world.Run(100);
        world.Check(a.Closed == 0 && a.Transport.PeerAddresses[b.Id] == $"{b.Address}", "A member that never moved keeps its address");
        for (var round = 0; round < 2; round++)
        {
            a.Transport.RemovePeer(b.Id);
            world.Await(() => a.SocketCount == 0, 1, "A removed peer is disconnected");
            SetMember(a, hasMoved: false, 2);
            world.Run(500);
            world.Check(!b.Reaches(a) && !a.Transport.IsKnownNode(b.Id), "A removed peer is rejected");
            a.Transport.SetMembers(default, default);
            if (round == 0) SetMember(a, hasMoved: false, 2);
            else a.Transport.AddPeer(b.Id, b.Address);
            world.Await(() => a.Reaches(b) && b.Reaches(a), 3 * plan.Connect, "A peer can be added again");
            world.Run(200);
        }

        var moved = new Peer(world, 2, [], at: 8);
        a.Transport.AddPeer(b.Id, moved.Address);
        a.CheckDelivery(moved, plan.Connect);
        b.Stop();
        moved.Stop();
        a.Transport.SetMembers(default, NodeSet.Empty.Add(b.Id));
        world.Run(plan.Unresponsive + 1_100);
        a.Attempts.Clear();
        world.Run(1_100);
        world.Check(a.Attempts.Count == 0, "A former member is no longer dialed");
    });

    [Fact]
    public void Link_follows_a_member_that_moves_and_leaves_its_copy() => Script.Play(world =>
    {
        var ((a, old), plan) = (Peer.StartPair(world), world.Plan);
        var moved = new Peer(world, 2, [], at: 8);
        SetMember(a, hasMoved: true, 8, 2);
        var left = plan.HandshakeTimeout - world.Now;
        world.Await(() => a.Closed == 1, left, left + 600, "A copy at the old address is left, but not at once");
        a.CheckDelivery(moved, plan.Connect);
        old.Stop();
        world.Run(plan.HandshakeTimeout + 600);
        world.Check(a.Closed == 1 && a.Transport.PeerAddresses[old.Id] == $"{moved.Address}", "The link to the new address stays");
        a.SocketTo(moved).Reset();
        world.Run(1);
        world.Check(a.Attempts[^1].Target.Equals(moved.Address), "The address that has worked comes first");
        world.Run(plan.MaxDelay + 100);
        a.PathTo(moved).IsBlocked = true;
        world.Run(plan.Pong + plan.Ping + plan.Overdue);        // the connection is overdue, so silence after its end is no refusal
        moved.Stop();
        world.Run(500);
        world.Check(a.Refusals.Count == 0, "Only an address at which the peer has listened shows its end");
        var third = new Peer(world, 2, [], at: 9);
        SetMember(a, hasMoved: true, 9, 8);
        a.CheckDelivery(third, plan.Connect);
        world.Run(100);
        third.Stop();
        world.Run(50);
        old = new(world, 2, []);
        a.CheckDelivery(old, 3 * plan.KeepAlive + plan.MinDelay + plan.Connect);
        a.PathTo(moved).IsBlocked = false;
        moved = new(world, 2, [], at: 8);
        third = new(world, 2, [], at: 9);
        world.Await(() => third.Opened > 0, plan.HandshakeTimeout + 700, "After a copy, the other addresses come first");
    });

    private static void SetMember(Peer peer, bool hasMoved, params int[] hosts)
    {
        var addresses = toSeq(hosts).Map(host => $"{World.GetAddress(host)}").Strict();
        peer.Transport.SetMembers(NodeMap.From([(new NodeId(2), new MemberRoute(addresses, hasMoved, Seq1(addresses.Head)))]), default);
    }
}
