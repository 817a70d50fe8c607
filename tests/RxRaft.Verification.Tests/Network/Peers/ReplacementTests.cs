using System.Linq;
using System.Net;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>The exact times at which a connection gives way to another one.</summary>
public sealed class ReplacementTests
{
    [Fact]
    public void Drain_may_take_an_interval_and_a_round_trip() => Script.Play(world =>
    {
        world.UsesTls = true;
        var (a, b, latency) = (new Peer(world, 1, [2]), new Peer(world, 2, [1]), world.Draw(8, 15));
        a.PathTo(b).Latency = b.PathTo(a).Latency = TimeSpan.FromMilliseconds(latency);
        world.Run(world.Draw(400, 500));
        a.SocketTo(b).IsBlackHole = true;
        BeginDrain(a, b);
        a.Forward(2);
        a.Forward(2);
        var request = a.Transport.Operators.RequestAsync(b.Id, [1], default);
        world.Check(a.Reaches(b) && !request.IsCompleted, "A peer is reachable during a drain");
        var left = world.Plan.KeepAlive + 2 * latency - 1;
        world.Await(() => a.Opened == 2, left - 0.5, left + 0.5, "A drain may take an interval and a round trip");
        world.Await(() => b.Received.Count == 2, latency + 1, "A renewal loses and reorders nothing");

        world.Run(300);
        a.SocketTo(b).IsBlackHole = true;
        world.Run(world.Plan.Pong + 2 * latency);
        a.Append(2);
        world.Await(() => !a.Reaches(b), world.Plan.Overdue + 4 * latency, "A renewal is no replacement");
        world.Run(400);
        BeginDrain(a, b);
        a.Stop();
    });

    [Fact]
    public void Drain_of_a_full_link_ends_when_the_peer_has_read_all() => Script.Play(world =>
    {
        (world.UsesTls, world.Sockets.PartialProbability) = (true, 0);
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        ReaderThread? reader = null;
        foreach (var bytes in new[] { 0, 3_000 })
        {
            using (b.Transport.Received.Subscribe(_ => (reader = ReaderThread.Current)!.AddQueuedReads(10)))
                a.CheckDelivery(b, plan.RoundTrip);

            // A Ping or a message is stuck when the drain begins.
            world.Sockets.BufferBytes = 5;
            if (bytes > 0) a.Forward(2, bytes);
            world.Run(bytes > 0 ? plan.KeepAlive : Math.Min(plan.Ping, 500));
            world.Sockets.BufferBytes = plan.BufferBytes;
            var opened = a.Opened;
            BeginDrain(a, b);
            world.Sockets.BufferBytes = bytes > 0 ? 2_000 : 5;
            reader!.AddQueuedReads(-10);
            world.Await(() => a.Opened > opened, 2 * plan.RoundTrip + 2, "A drain ends when the peer has read all");
            world.Sockets.BufferBytes = plan.BufferBytes;
            world.Run(100);
            world.Check(b.Received.SequenceEqual(a.Sent), "A renewal loses and reorders nothing");
            world.Check(b.Transport.Counters.RejectedConnections.Count == 0, "A drain ends after a whole frame");
        }
    });

    [Fact]
    public void Silent_link_is_overdue_and_ends_at_the_documented_times() => Script.Play(world =>
    {
        world.Options = world.Options with { KeepAliveInterval = TimeSpan.FromMilliseconds(20), UnresponsivePeerTimeout = new(0, 0, 1) };
        var (a, b) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2));
        a.PathTo(b).Latency = b.PathTo(a).Latency = TimeSpan.FromMilliseconds(14);
        b.Welcome!.PongIntervalMs = 70;
        world.Run(205);
        (b.IsMute, b.Welcome) = (true, null);

        // The Ping at 240 ms gets no Pong. Two round trips, 70 ms and 250 ms are 376 ms. The silence counts from the sample at 160 ms.
        world.Await(() => !a.Transport.IsReachable(new(2)), 410, 412, "A Pong is overdue at the documented time");
        world.Await(() => a.Closed == 1, 583, 585, "UnresponsivePeerTimeout ends a link");
        world.Check(b.Lines.All(line => line.Frames[0].Hello.IsTentative == (line != b.Lines[0])), "Only a first Hello is not tentative");

        b.Welcome = new() { Version = 3, PongIntervalMs = 1_500 };
        world.Await(() => a.Opened == 2, 200, "A link recovers");
        b.Welcome = null;
        world.Await(() => a.Closed == 2, 1_806, 1_887, "A peer with rare Pongs has more time");

        b.Welcome = new() { Version = 3, PongIntervalMs = 1_500 };
        world.Await(() => a.Opened == 3, world.Plan.MaxDelay + 100, "A link recovers");
        a.SetCut(b, true);
        world.Await(() => a.Closed == 3, 950, 1_000, "TCP probes");

        b.Welcome = new() { Version = 3 };
        a.SetCut(b, false);
        world.Await(() => a.Opened == 4, world.Plan.MaxDelay + 100, "A link recovers");
        world.Await(() => a.Opened == 5, 360, 420, "An overdue link is replaced, whatever the peer has seen");
        world.Sockets.Listeners[b.Address].Dispose();
        world.Run(900);
        world.Check(a.Refusals.Count == 0, "A peer whose connection is open has not ended");
    });

    [Fact]
    public void Inbound_connection_that_stalls_ends_in_time_and_leaves_nothing() => Script.Play(world =>
    {
        var (a, other, plan) = (new Peer(world, 1, [2]), new Host(world, 2), world.Plan);
        var line = Line.Greet(other, a);
        world.Run(2.5 * plan.KeepAlive);
        line.Send([1]);
        var due = plan.FrameTimeout + plan.KeepAlive / 2;
        world.Await(() => a.CountRejected(Cause.TimedOut) == 1, due - 1, due + 1, "A frame that stalls ends at FrameTimeout");
        var rejected = a.Events.OfType<TransportEvent.Rejected>().Single();
        world.Check(rejected.Peer.Is(new(2)) && $"{rejected.RemoteEndPoint}".Contains("10.0.0.2"), "A rejection names its peer");

        line = Line.Greet(other, a);
        world.Run(50);
        (line.IsReading, world.Sockets.BufferBytes) = (false, 24);
        world.Run(12 * plan.Pong, plan.Pong, () => line.Send(Proto.Kind.Ping));
        line.Frames.Clear();
        line.IsReading = true;
        world.Run(100);
        world.CheckRange(line.Frames.Count, 1, 5, "Pongs do not pile up");

        other.SetCut(a, true);
        world.Await(() => a.CountEvents<TransportEvent.Disconnected>() == 1, 0.5 * plan.Unresponsive, plan.Unresponsive, "TCP probes");
        world.Check(a.Refusals.Count == 0, "A peer that was never reached is not lost");

        a.Transport.RemovePeer(new(2));
        world.Run(2 * plan.Unresponsive);
        var actions = world.Scheduler.ActionCount;
        world.Run(2_000);
        world.CheckRange(world.Scheduler.ActionCount - actions, 0, 12, "No timer leaks");
    });

    [Fact]
    public void Delay_of_an_attempt_depends_on_the_last_connections() => Script.Play(world =>
    {
        var (a, b, plan) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2), world.Plan);
        End(after: 50, 0);
        End(after: plan.MaxDelay - 60, plan.MinDelay);
        End(after: plan.MaxDelay / 2, 2 * plan.MinDelay);
        End(after: 2 * plan.MaxDelay - 10, 0);
        End(after: 20, 4 * plan.MinDelay);
        End(after: 2 * plan.MaxDelay + 10, 0);
        End(after: 20, plan.MinDelay);
        b.Closes = true;
        world.Await(() => a.Attempts.Count == 9, plan.KeepAlive - 1, plan.KeepAlive + 1, "A link that flaps gets no immediate retry");

        void End(double after, double longestDelay)
        {
            world.Await(() => a.Opened > a.Closed, plan.Connect, "A reset link recovers");
            world.Run(after);
            var count = a.Attempts.Count;
            a.SocketTo(b).Reset();
            world.Await(() => a.Attempts.Count > count, longestDelay / 2, longestDelay + 0.1, "The delay depends on the last connections");
        }
    });

    [Fact]
    public void Handshakes_are_quick_for_a_time_and_use_no_former_address() => Script.Play(world =>
    {
        var (interval, delay) = (TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(400));
        world.Options = world.Options with { KeepAliveInterval = interval, UnresponsivePeerTimeout = delay, MinReconnectDelay = delay };
        var (a, b) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2));
        world.Run(100);
        b.Welcome = null;
        a.Attempts.Clear();
        a.SocketTo(b).Reset();
        world.Run(590);
        world.Check(a.Attempts.Count == 9, "Handshakes are quick for UnresponsivePeerTimeout");

        // The address is replaced while its handshake runs.
        a.Transport.RemovePeer(new(2));
        SetAddress(b.Address);
        world.Run(30);
        SetAddress(World.GetAddress(8));
        b.Lines[^1].SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 });
        world.Run(30);
        a.SocketTo(b).Reset();
        world.Run(0.1);
        world.Check(a.Attempts[^1].Target.Equals(World.GetAddress(8)), "A former address is not dialed");

        void SetAddress(IPEndPoint address) =>
            a.Transport.SetMembers(NodeMap.From([(new NodeId(2), new MemberRoute(Seq1($"{address}"), true, []))]), default);
    });

    /// <summary>A Pong comes between the last sample and the Welcome. The silence that the peer may report doubles each time.</summary>
    [Fact]
    public void Silence_that_a_peer_may_report_doubles_with_each_replacement() => Script.Play(world =>
    {
        var (a, b) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2) { IsMute = true });
        world.Run(50);
        (b.Welcome, var current) = (null, b.Lines[0]);
        foreach (var (factor, isReplaced) in new[] { (0.99, false), (1.01, true), (1.99, false), (2.02, true) })
        {
            var (count, silence) = (b.Lines.Count, factor * (world.Plan.Overdue - world.Plan.Pong));
            world.Await(() => b.Lines.Count > count, 2_000, "An overdue link is dialed again");
            current.Send(Proto.Kind.Pong);
            world.Run(0.1);
            b.Lines[^1].SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3, PreviousSilenceMs = (uint)silence });
            world.Run(20);
            world.Check(current.HasEnded == isReplaced, "The view of the peer decides which connection stays");
            if (isReplaced) current = b.Lines[^1];
        }
    });

    [Fact]
    public void Only_a_proven_copy_is_left_and_only_for_another_address() => Script.Play(world =>
    {
        Check(2, announced: "", expected: Seq1("a:1"), hasAlternative: true);
        Check(4, announced: "b:1", expected: [], hasAlternative: true);
        Check(6, announced: "b:1", expected: Seq("a:1", "b:1"), hasAlternative: true);
        Check(8, announced: "b:1", expected: Seq1("a:1"), hasAlternative: false);

        void Check(int id, string announced, Seq<string> expected, bool hasAlternative)
        {
            var (a, b) = (new Peer(world, id - 1, [id]), new ScriptedPeer(world, id));
            b.Welcome!.Address = announced;
            world.Run(50);
            var route = new MemberRoute(Seq1("10.0.0.99:1"), hasAlternative, expected);
            a.Transport.SetMembers(NodeMap.From([(new NodeId((ulong)id), route)]), default);
            world.Run(world.Plan.HandshakeTimeout + 600);
            world.Check(a is { Closed: 0, Attempts.Count: 1 }, "Only a proven copy is left, and only for another address");
            a.Stop();
        }
    });

    /// <summary>Returns a millisecond after the Welcome of the new connection has arrived.</summary>
    private static void BeginDrain(Peer a, Peer b)
    {
        var (world, welcomes) = (a.World, a.World.Tap.CountFrames(b, Proto.Kind.Welcome));
        a.Transport.UpdateTls(new(null!, []));      // the simulation has its own certificates
        world.Await(() => world.Tap.CountFrames(b, Proto.Kind.Welcome) > welcomes, 200, "A renewal opens a new connection");
        world.Run(b.PathTo(a).Latency.TotalMilliseconds + 1);
    }
}
