using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>A broken link is noticed and replaced in the documented times, and an ended process is reported.</summary>
public sealed class BrokenLinkTests
{
    [Fact]
    public void Reset_link_is_dialed_at_once_and_repeats_only_the_last_heartbeat() => Script.Play(world =>
    {
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        a.Append(2);
        for (var i = 1; i <= 3; i++)
        {
            if (i == 3) a.Forward(2);
            world.Run(plan.MaxDelay + world.Draw(10, 300));
            a.SocketTo(b).Reset();
            world.Await(() => a.Attempts.Count > i, 1, "There is no delay after the end of a connection");
            world.Await(() => a.Opened > i, plan.Connect, "A reset link recovers");
        }

        world.Run(plan.Connect);
        world.Check(b.Received.SequenceEqual([a.Sent[0], .. a.Sent]), "Only the last heartbeat is repeated, and only once");
        world.Check(b.CountEvents<TransportEvent.Disconnected>() == 3 && b.SocketCount == 2, "A new connection closes the previous one");
        world.Check(b.Process.LoopCount == 2, "No loop leaks");
        world.Check(a.Refusals.Count + b.Refusals.Count == 0, "A running peer is not reported as ended");
    });

    [Fact]
    public void Overdue_link_is_replaced_but_later_after_recent_replacements() => Script.Play(world =>
    {
        world.Options = world.Options with { UnresponsivePeerTimeout = TimeSpan.FromSeconds(14) };
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        foreach (var factor in world.Pick<int[]>([1, 2, 4, 8, 8], [1, 0, 2, 1]))
        {
            world.Run(factor == 0 ? 14_000 : plan.Pong + world.Draw(50, 200));
            if (factor == 0) continue;

            var (opened, overdue) = (a.Opened, factor * plan.Overdue);
            a.SocketTo(b).IsBlackHole = true;
            world.After(plan.Pong + plan.RoundTrip, () => a.Append(2));     // after the last Pong
            var limit = overdue + plan.Pong + plan.RoundTrip + plan.Connect;
            world.Await(() => a.Opened > opened, overdue - 1, limit, "An overdue link is replaced; later after recent replacements");
            a.CheckDelivery(b, plan.RoundTrip);
        }
    });

    [Fact]
    public void Cut_link_recovers_within_one_interval() => Script.Play(world =>
    {
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        (a.PathTo(b).IsBlocked, b.PathTo(a).IsBlocked) = world.Pick((true, true), (true, false), (false, true));
        world.Await(() => !a.Reaches(b), 250, plan.Overdue + plan.Ping + plan.Pong, "A silent peer is unreachable");
        var duration = world.Pick(1_100, 7_000) + world.Draw(0, 100);
        world.Run(duration);
        world.CheckRange(a.Attempts.Count - duration / plan.KeepAlive, 0, 4, "An unreachable peer is dialed in each interval");
        world.Check(a.SocketCount <= plan.HandshakeTimeout / plan.KeepAlive + 4, "Attempts time out");
        world.Check(duration < 7_000 || a.CountEvents<TransportEvent.Disconnected>() == 2, "Both dead connections end");
        a.SetCut(b, false);
        world.Await(() => a.Reaches(b) && b.Reaches(a), plan.KeepAlive + plan.Connect, "A link recovers within one interval");
        world.Run(plan.KeepAlive + plan.Connect);
        world.Check(a.SocketCount == 2, "Attempts that have lost are closed");
        a.CheckDelivery(b, plan.Overdue);
        world.Check(a.Refusals.Count == 0 && a.CountEvents<TransportEvent.ConnectFailed>() <= 1, "A cut is one failure, and no refusal");
    });

    [Fact]
    public void Peer_that_is_too_slow_for_TLS_gets_few_handshakes() => Script.Play(world =>
    {
        world.UsesTls = true;
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        b.Process.Tls!.CheckTime = TimeSpan.FromMilliseconds(0.9 * plan.HandshakeTimeout - plan.Connect);
        a.Attempts.Clear();
        a.SocketTo(b).Reset();
        world.Await(() => a.Opened == 2, plan.HandshakeTimeout, "A slow handshake completes");
        world.CheckRange(a.Attempts.Count, 1, 3, "Slow handshakes do not pile up");
    });

    [Fact]
    public void Relay_that_holds_or_closes_connections_is_dialed_until_the_link_recovers() => Script.Play(world =>
    {
        world.UsesTls = world.Plan.PrefersTls;
        var (a, b, plan) = (new Peer(world, 1, []), new Peer(world, 2, [1]), world.Plan);
        var relay = new SimulatedRelay(new Host(world, 9).Process, 7000, b.Address);
        a.Transport.AddPeer(b.Id, relay.Address);
        world.Run(world.Draw(400, 500));
        relay.HoldAll();
        var slack = plan.Ping;
        world.Await(() => a.Closed == 1, plan.Unresponsive - slack, plan.Unresponsive + slack, "UnresponsivePeerTimeout ends a link");
        relay.HoldExisting();
        var interval = world.UsesTls ? plan.HandshakeTimeout / 2 : plan.KeepAlive;
        world.Await(() => a.Reaches(b), interval + 2 * plan.Connect, "A link recovers within one interval");
        world.Run(200);
        relay.Release();
        world.Run(plan.HandshakeTimeout + 500, 200, () => a.CheckDelivery(b, plan.RoundTrip));
        world.Check(a.Opened == 2 && a.SocketCount == 2 && b.SocketCount == 2, "Late handshakes neither replace a link nor stay");
        b.Process.Kill();
        a.Attempts.Clear();
        world.Run(2_000);
        world.CheckRange(a.Attempts.Count - 2_000 / plan.KeepAlive, -1, 4, "A relay that closes is dialed in each interval");
        world.Check(a.Refusals.Count == 0, "A relay that closes is no refusal");
        world.Run(plan.Unresponsive);
        a.Attempts.Clear();
        world.Run(2_000);
        world.CheckRange(a.Attempts.Count, 1, 4_000 / plan.MaxDelay + 1, "Many handshakes in vain back off");
        b = new(world, 2, [1]);
        world.Await(() => a.Reaches(b), 3 * plan.Connect, "A peer that connects is dialed at once");
        world.Run(plan.MaxDelay);
        b.Process.Kill();
        a.Attempts.Clear();
        world.Run(2_000);
        world.Check(a.Attempts.Count > 2_000 / plan.KeepAlive - 2, "After a connection, handshakes are quick again");
    });

    [Fact]
    public void Loss_of_a_peer_is_reported_at_once_and_only_once() => Script.Play(world =>
    {
        world.UsesTls = world.Plan.PrefersTls;
        var (a, plan, refusalDelay) = (new Peer(world, 1, [2]), world.Plan, world.Pick(0, 0, 500));
        world.Sockets.RefusalDelay = TimeSpan.FromMilliseconds(refusalDelay);
        for (var losses = 0; losses < 3; losses++)
        {
            a.Attempts.Clear();
            world.Run(1_000);
            world.CheckRange(a.Attempts.Count - 1_000 / plan.KeepAlive, -2, 2, "An unreachable peer is dialed in each interval");
            world.Check(a.Refusals.Count == losses, "Each loss is reported once, and only after a connection");
            world.Check(a.CountEvents<TransportEvent.ConnectFailed>() == losses + 1, "A failure is reported once for each outage");
            var b = new Peer(world, 2, [1]);
            world.Await(() => a.Reaches(b), 2 * plan.Connect, "A peer that connects is dialed at once");
            world.Run(world.Draw(200, 400));
            world.Pick<Action>(b.Process.Kill, b.Stop)();
            var patience = Math.Min(refusalDelay, 25 + plan.RoundTrip);
            world.Await(() => a.Refusals.Count > losses, patience + 2 * plan.RoundTrip, "A loss is reported at once");
        }
    });

    [Fact]
    public void Loss_is_reported_after_the_last_message() => Script.Play(world =>
    {
        var (a, b) = Peer.StartPair(world);
        if (world.Pick(false, true))
        {
            b.SocketTo(a).Reset();
            world.Run(300);
        }

        b.PathTo(a).BytesPerSecond = 40_000;
        b.Append(1, 8_000);
        world.Run(1);
        b.Process.Kill();
        world.Await(() => a.Refusals.Count == 1, 300, "A loss is reported");
        world.Check(a.Received.SequenceEqual(b.Sent), "A loss is reported after the last message");

        // A reader that pauses has not seen the last message when a Pong fails.
        b = new(world, 2, [1]);
        world.Run(1_200);
        world.Sockets.PartialProbability = 0;
        a.Transport.Received.Subscribe(_ => ReaderThread.Current!.AddQueuedReads(10));
        b.CheckDelivery(a, 100);
        b.Forward(1);
        world.Run(1);
        b.Process.Kill();
        world.Await(() => a.Refusals.Count == 2, 2_000, "A loss is reported");
        world.Check(a.Received.Contains(b.Sent[^1]), "A connection from a peer is read to its end");
    });

    /// <summary>An old Pong arrives before the Welcome, but the peer says that it has received nothing for long.</summary>
    [Fact]
    public void View_of_the_peer_decides_which_connection_stays() => Script.Play(world =>
    {
        var (a, lines, isBroken) = (new Peer(world, 1, [2]), new List<Line>(), world.Pick(true, true, false));
        Line.Listen(new(world, 2), line =>
        {
            lines.Add(line);
            if (lines.Count > 1) lines[0].Send(Proto.Kind.Pong);
            var welcome = new Proto.Welcome { Version = 3, PongIntervalMs = 50, PreviousSilenceMs = isBroken ? 900u : 100u };
            world.After(15, () => line.SendFirst(Proto.Kind.Welcome, welcome));
        });
        world.Await(() => lines.Count == 2, 1_000, "An overdue link is dialed again");
        world.Run(100);
        world.Check(lines[0].HasEnded == isBroken && lines[1].HasEnded != isBroken, "The view of the peer decides which connection stays");
        world.HasBadInput = true;
        var closed = a.Closed;
        lines[isBroken ? 1 : 0].Send(Proto.Kind.Ping);
        world.Await(() => a.Closed > closed, world.Plan.RoundTrip, "A server may send only Pongs");
    });

    [Fact]
    public void Peer_whose_own_connection_is_open_has_not_ended() => Script.Play(world =>
    {
        var (a, b, plan) = (new Peer(world, 1, [2]), new Peer(world, 2, []), world.Plan);
        var other = new Host(world, 2);
        a.Transport.RefusedConnections.Subscribe(_ => throw new IOException("An observer that fails must not stop the transport"));
        world.Run(200);
        b.Pause(1_000);
        Line.Greet(other, a);
        world.Run(100);
        if (world.Pick(false, true))
        {
            // The peer starts anew in the table, and must remember the connection from it.
            b.Process.Kill();
            b = new(world, 2, [], at: 8);
            b.Transport.AddPeer(a.Id, World.GetAddress(99));
            a.Transport.AddPeer(b.Id, b.Address);
            world.Run(200);
        }

        b.Process.Kill();
        for (var losses = 0; losses < 2; losses++)
        {
            world.Run(300);
            var inbound = Line.Greet(other, a);
            world.Run(300);
            world.Check(a.Refusals.Count == losses, "A peer whose own connection is open has not ended");
            inbound.Socket.Dispose();
            world.Await(() => a.Refusals.Count > losses, plan.RoundTrip, "A loss is reported again after a sign of life");
        }
    });
}
