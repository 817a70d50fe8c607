using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Programs that connect and then break the protocol. Each is rejected for the right reason, and affects no peer.</summary>
public sealed class StrangerTests
{
    [Fact]
    public void Wrong_handshake_is_rejected_with_its_reason_and_disturbs_no_peer() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (a, b, stranger) = (new Peer(world, 1, [2, 9]), new Peer(world, 2, [1]), new Host(world, 9));
        a.Transport.SetClusterIdentity(new(5));
        Greet(Cause.NoCommonVersion, hello => hello.MinVersion = hello.MaxVersion = 2);
        Greet(Cause.NoCommonVersion, hello => hello.MinVersion = hello.MaxVersion = 4);
        Greet(Cause.WrongCluster, hello => hello.Cluster = "other\n" + new string('x', 1_000));
        Greet(Cause.WrongCluster, hello => (hello.Cluster, hello.IsClient) = ("other", true));
        Greet(Cause.WrongCluster, hello => hello.ClusterIdentity = 6);
        Greet(Cause.WrongTarget, hello => hello.To = 2);
        foreach (var (id, address) in new[] { (0UL, "a:1"), (1UL, "a:1"), (7UL, "0.0.0.0:1"), (7UL, "a:0"), (7UL, "10.0.0.7") })
            Greet(Cause.UnknownNode, hello => hello.MergeFrom(new Proto.Hello { From = hello.From = id, Addresses = { address } }));
        Expect(Cause.NotRaft, new Line(stranger, a).Send([.. "GET"u8]));
        Expect(Cause.NotRaft, new Line(stranger, a).Send([22]));
        Expect(Cause.NotRaft, new Line(stranger, a).SendFirst(Proto.Kind.Welcome, new Proto.Welcome()));
        Expect(Cause.Malformed, new Line(stranger, a).Send([.. FrameParser.Preface, .. FrameParser.Encode(Proto.Kind.Hello, 255)]));
        Expect(Cause.FrameTooLarge, Line.Greet(stranger, a, hello => hello.Cluster = new('x', 4_100)));
        Expect(Cause.Malformed, Line.Greet(stranger, a, hello => hello.IsTentative = true).Send(Proto.Kind.Pong));
        Expect(Cause.Malformed, Line.Greet(stranger, a).Send(FrameParser.Encode(Proto.Kind.AppendEntries, 255)));
        Expect(Cause.FrameTooLarge, Line.Greet(stranger, a).Send([.. BitConverter.GetBytes(4L << 20), 20, 0, 0, 0]));
        var details = a.Events.OfType<TransportEvent.Rejected>().Select(rejected => rejected.Detail);
        world.Check(details.All(text => text.Length < 500 && !text.Any(char.IsControl)), "Received text is safe to log");
        world.Check(a.Events.OfType<TransportEvent.Rejected>().First().Peer.Is(new(9)), "A rejection names the claimed peer");
        var newer = Line.Greet(stranger, a, hello => hello.MaxVersion = 9).Send((Proto.Kind)99).Send((Proto.Kind)98);
        var foreign = new Peer(world, 3, [1]);
        foreign.Transport.SetClusterIdentity(new(6));
        world.Run(world.Plan.Connect);
        world.Check(foreign.ForeignHints > 0, "A Hello has the identity of the cluster");
        world.Check(!newer.HasEnded && a.Transport.Counters.MessagesSkipped == 2, "Unknown messages are skipped");
        world.Check(a.CountEvents<TransportEvent.UnknownMessageSkipped>() == 1, "Unknown messages are reported once");
        world.Check(a.Events.Contains(new TransportEvent.UnknownMessageSkipped(new(9), 99)), "Events are true");
        world.Check(a.Reaches(b) && b.Reaches(a) && a.CountEvents<TransportEvent.Disconnected>() == 0, "Strangers disturb no peer");

        void Greet(Cause cause, Action<Proto.Hello> change)
        {
            var line = Line.Greet(stranger, a, change);
            Expect(cause, line);
            world.Check(line.IsRejected(cause), "A Rejection says why", $"{cause}");
        }

        void Expect(Cause cause, Line line)
        {
            var before = a.CountRejected(cause);
            world.Await(() => line.HasEnded, world.Plan.Connect, "A stranger is rejected at once", $"{cause}");
            world.Check(a.CountRejected(cause) == before + 1, "A rejection is counted once", $"{cause}");
        }
    });

    [Fact]
    public void Connection_that_stalls_times_out() => Script.Play(world =>
    {
        var (a, stranger, plan) = (new Peer(world, 1, [9]), new Host(world, 9), world.Plan);
        var portCheck = new Line(stranger, a);
        world.After(50, portCheck.Socket.Dispose);
        Expect(new(stranger, a), plan.HandshakeTimeout);
        var late = new Line(stranger, a);
        world.Run(world.Draw(200, 800));
        Expect(late.Send(FrameParser.Preface[..world.Draw(1, 8)]), plan.HandshakeTimeout);
        Expect(Line.Greet(stranger, a, hello => hello.IsTentative = true), plan.HandshakeTimeout);
        var quiet = Line.Greet(stranger, a);
        world.Run(plan.FrameTimeout + 500);
        world.Check(!quiet.HasEnded && quiet.Frames.Count <= 2, "A quiet peer stays, and gets no Pongs");
        Expect(quiet.Send(new byte[world.Draw(1, 11)]), plan.FrameTimeout);
        world.Check(
            a.CountRejected(Cause.TimedOut) == 4 && a.CountEvents<TransportEvent.Rejected>() == 4, "Only the stalls are rejections");
        new Line(stranger, a).Send(FrameParser.Preface);        // for the disposal
        world.Run(plan.Connect);

        void Expect(Line line, double timeout) =>
            world.Await(() => line.HasEnded, timeout, timeout + plan.KeepAlive + plan.Connect, "A connection that stalls times out");
    });

    [Fact]
    public void Tentative_connection_replaces_the_previous_one_only_with_its_first_ping() => Script.Play(world =>
    {
        var (a, other, plan) = (new Peer(world, 1, [2]), new Host(world, 2), world.Plan);
        var (first, welcome) = Offer();
        world.Check(welcome.PreviousSilenceMs == uint.MaxValue && welcome.PongIntervalMs == plan.Pong, "A Welcome is truthful");
        first.Send(Proto.Kind.Ping);
        var start = world.Now;
        for (var i = 0; i < 8; i++)
        {
            world.Run(world.Draw(20, 150));
            (var unused, welcome) = Offer();
            var silence = world.Now - start;
            world.CheckRange(welcome.PreviousSilenceMs, silence - 2 * plan.Pong - 20, silence + plan.Pong, "Silence is measured");
            unused.Socket.Dispose();
        }

        var pongs = first.Send(Proto.Kind.Ping).Frames.Count;
        (var second, welcome) = Offer();
        world.Run(0.1);
        world.Check(first.Frames.Count > pongs && !first.HasEnded, "The old connection answers first, and stays");
        second.Send(Proto.Kind.Ping);
        world.Await(() => first.HasEnded, plan.RoundTrip, "The first Ping closes the previous connection");
        world.Check(a.CountEvents<TransportEvent.Rejected>() == 0, "An unused connection is no rejection");

        (Line, Proto.Welcome) Offer()
        {
            var line = Line.Greet(other, a, hello => hello.IsTentative = true);
            world.Await(() => line.IsWelcomed, plan.Connect, "A peer is welcomed");
            return (line, Proto.Welcome.Parser.ParseFrom(line.Frames[0].Message));
        }
    });
}
