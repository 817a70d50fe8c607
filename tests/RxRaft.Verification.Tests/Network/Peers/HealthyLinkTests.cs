using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>A link that is idle, slow, busy or paused stays, and loses nothing.</summary>
public sealed class HealthyLinkTests
{
    [Fact]
    public void Only_an_idle_link_needs_pings() => Script.Play(world =>
    {
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        world.Run(world.Pick(1_000, plan.Unresponsive + 1_500));
        var (intervals, pings) = (world.Now / plan.Ping, world.Tap.CountFrames(a, Proto.Kind.Ping));
        // If both nodes sample at the same moment, a Pong crosses a further Ping.
        world.CheckRange(pings, intervals - 2, 2 * intervals + 1, "An idle link has a Ping at least in every second interval");
        world.CheckRange(world.Tap.CountFrames(b, Proto.Kind.Pong), intervals - 2, pings + 1, "Each Ping gets a Pong");
        world.Run(600, 15, () => a.CheckDelivery(b, plan.RoundTrip));
        world.Check(world.Tap.CountFrames(a, Proto.Kind.Ping) <= pings + 1, "A busy link needs no Ping");
        world.Check(a.BusyHints + b.BusyHints == 0, "Short frames do not make a link busy");
        world.Sockets.BufferBytes = world.Pick(1_000, plan.BufferBytes);
        world.Run(100, 5, () => a.Append(2, world.Pick(0, 100, 20_000)));
        CheckIntact(a, b);
        world.Check(a.Attempts.Count == 1, "A healthy link is not dialed again");
    });

    [Fact]
    public void Link_survives_pauses_of_both_ends() => Script.Play(world =>
    {
        var (a, b) = Peer.StartPair(world);
        for (var i = 0; i < 2; i++)
        {
            var pause = world.Draw(700, 2_500);
            b.Pause(pause);
            world.Run(pause + 500, 130, () => a.Append(2, 10));
        }

        a.Pause(2 * world.Plan.Unresponsive);
        b.Pause(2 * world.Plan.Unresponsive + 100);
        world.Run(2 * world.Plan.Unresponsive + 500);

        // The search for a replacement fails, and must end when the old connection answers again.
        a.Process.IsExhausted = true;
        b.Pause(2_000);
        world.Run(2_000 + 2 * world.Plan.Pong);
        world.Check(a.Reaches(b), "A peer that answers again is reachable");
        world.Run(world.Plan.HandshakeTimeout + 500);
        world.CheckRange(
            world.Now - a.Attempts[^1].Time, 400, 1_100 + 2 * world.Plan.Pong, "The search goes on for HandshakeTimeout, and then ends");
        CheckIntact(a, b);
    });

    /// <summary>The end of a frame arrives during a pause. After it, the timer of FrameTimeout runs before the reader.</summary>
    [Fact]
    public void Bytes_that_wait_to_be_read_are_no_silence() => Script.Play(world =>
    {
        var (receiver, plan, ping) = (new Peer(world, 5, [6]), world.Plan, FrameParser.Encode(Proto.Kind.Ping));
        var line = Line.Greet(new(world, 6), receiver);
        world.Await(() => line.IsWelcomed, plan.Connect, "A peer is welcomed");
        line.Send(ping[..1]);
        world.Run(3 * plan.KeepAlive);

        // The silence is counted from the sample that has caused the last Pong.
        world.Run(line.Frames[^1].Time + plan.FrameTimeout - plan.KeepAlive / 2 - world.Now);
        receiver.Pause(2 * plan.KeepAlive);
        world.Run(plan.KeepAlive);
        line.Send(ping[1..]);
        world.Run(3 * plan.KeepAlive);
        world.Check(!line.HasEnded, "Bytes that wait to be read are no silence");
    });

    [Fact]
    public void Long_frame_makes_a_link_busy_but_does_not_end_it() => Script.Play(world =>
    {
        var (a, b) = Peer.StartPair(world);
        world.Sockets.BufferBytes = world.Pick(2_000, 8_000);
        a.PathTo(b).BytesPerSecond = 20_000;
        a.Append(2, 20 * (int)(world.Plan.FrameTimeout + 1_000));
        var pings = world.Tap.CountFrames(a, Proto.Kind.Ping);
        world.Run(world.Plan.FrameTimeout, 300, () => a.Append(2));
        world.Check(Math.Min(a.BusyHints, b.BusyHints) > world.Plan.FrameTimeout / world.Plan.KeepAlive - 4, "Both ends see a busy link");
        CheckIntact(a, b);
        var hints = b.BusyHints;
        world.CheckRange(world.Tap.CountFrames(a, Proto.Kind.Ping) - pings, 0, 12, "A link that writes needs no Ping");
        world.Run(600, 23, () => a.Append(2, 300));
        world.Check(b.BusyHints <= hints + 1, "A link on which frames end is not busy");
    });

    [Fact]
    public void Far_peer_or_one_with_rare_pongs_is_not_overdue() => Script.Play(world =>
    {
        world.Options = world.Options with { HandshakeTimeout = TimeSpan.FromSeconds(5) };
        var a = new Peer(world, 1, [2]);
        world.Options = world.Options with { KeepAliveInterval = TimeSpan.FromMilliseconds(world.Pick(50, 50, 225, 2_000)) };
        var b = new Peer(world, 2, [1]);
        a.PathTo(b).Latency = b.PathTo(a).Latency = TimeSpan.FromMilliseconds(world.Pick(1, 400));
        world.Await(() => a.Reaches(b) && b.Reaches(a), 1_700, "Peers connect in two round trips");
        var attempts = a.Attempts.Count;
        world.Run(9_000, 500, () => a.Append(2));
        CheckIntact(a, b);
        world.Check(a.Attempts.Count == attempts, "A far peer, or one with rare Pongs, is not overdue");
    });

    [Fact]
    public void Busy_node_pauses_its_reader_but_keeps_its_link() => Script.Play(world =>
    {
        world.Options = world.Options with { UnresponsivePeerTimeout = TimeSpan.FromSeconds(10) };
        var (a, b) = Peer.StartPair(world);
        world.Sockets.PartialProbability = 0;       // each read is followed by a pause
        ReaderThread? reader = null;
        b.Transport.Received.Subscribe(_ => reader = ReaderThread.Current);
        a.CheckDelivery(b, world.Plan.RoundTrip);
        reader!.AddQueuedReads(10);
        a.CheckDelivery(b, world.Plan.RoundTrip);
        a.Append(2);
        world.Await(() => b.Received.Count == 3, 1_200, 1_300, "A busy node pauses its reader for an eighth of the timeout");
        reader.AddQueuedReads(-10);
        a.CheckDelivery(b, world.Plan.RoundTrip + 2);
        using (b.Transport.Received.Subscribe(_ => ReaderThread.Current!.TryReserve(new StalledStep())))
            a.CheckDelivery(b, world.Plan.RoundTrip);
        world.Run(50, 10, () => a.Append(2));
        world.Check(b.Process.LoopCount == 2, "A new reader replaces one that has stalled");
        CheckIntact(a, b);
        world.Check(a.Attempts.Count == 1, "A busy reader still sends Pongs");
    });

    [Fact]
    public void Request_of_an_operator_gets_its_own_reply_or_none() => Script.Play(world =>
    {
        world.Options = world.Options with { MaxFrameBytes = 8_192 };
        var ((a, b), limit, calls) = (Peer.StartPair(world), world.Plan.RoundTrip, 0);
        world.Check(world.Await(Ask([1]), limit, "An operator is answered") is null, "By default no request is served");
        b.Transport.Operators.Handler = (from, body) => Task.FromResult<byte[]>([(byte)from.Value, (byte)++calls, .. body]);
        var (first, second) = (Ask([7]), Ask([8]));
        world.Check(world.Await(first, limit, "An operator is answered") is [1, 1, 7], "A reply fits its request");
        world.Check(world.Await(second, limit, "An operator is answered") is [1, 2, 8], "A reply fits its request");
        world.Check(world.Await(Ask(new byte[8_180]), 0, "A long request ends at once") is null, "A long request is not sent");
        world.Check(b.Transport.Operators.GetSilence(a.Id) is null, "Only Raft messages end a silence");
        a.CheckDelivery(b, limit);
        world.Run(100);
        world.CheckRange(b.Transport.Operators.GetSilence(a.Id)?.TotalMilliseconds ?? 0, 99, 101, "The silence is measured");
        world.Check(a.Transport.Counters.FramesSent == 4 && b.Transport.Counters.MessagesSkipped == 0, "Counters are right");
        b.Transport.Operators.Handler = (_, _) => throw new IOException("The handler is meant to fail");
        _ = Ask([1]);
        world.Await(() => b.Events[^1] is TransportEvent.OperationFailed, limit, "A handler that fails is reported");
        var late = new TaskCompletionSource<byte[]>();
        b.Transport.Operators.Handler = (_, body) => body is [0] ? late.Task : new TaskCompletionSource<byte[]>().Task;
        for (byte run = 0; run < 2; run++)
        {
            a.Stop();
            a = new(world, 1, [2]);
            world.Run(200);
            first = Ask([run]);
            world.Run(limit);
        }

        late.SetResult([1]);
        world.Run(limit);
        world.Check(!first.IsCompleted, "A reply to an earlier process fits no request");
        b.Stop();
        world.Run(limit);
        world.Check(world.Await(Ask([9]), 0, "A request never waits for a connection") is null, "A lost peer gives no reply");

        Task<byte[]?> Ask(byte[] body) => a.Transport.Operators.RequestAsync(b.Id, body, default);
    });

    private static void CheckIntact(Peer a, Peer b)
    {
        var world = a.World;
        world.Await(() => b.Received.Count >= a.Sent.Count, 3_000, "A healthy link loses nothing");
        world.Run(1);
        var (sender, receiver) = (a.Transport.Counters, b.Transport.Counters);
        world.Check(b.Received.SequenceEqual(a.Sent), "Messages arrive once and in order");
        world.Check(a.Closed + b.Closed + a.Refusals.Count + b.Refusals.Count == 0, "A healthy link stays");
        world.Check(sender.FramesSent == a.Sent.Count && receiver.FramesReceived == a.Sent.Count, "Counters are right");
        world.Check(sender.MessagesDropped == 0 && receiver.MessagesSkipped == 0, "Counters are right");
        world.CheckRange(receiver.BytesReceived - sender.BytesSent, 0, 12 * world.Tap.CountFrames(a, Proto.Kind.Ping), "Bytes are counted");
        world.Check(a.SocketCount == 2 && b.SocketCount == 2, "No socket leaks");
    }

    /// <summary>A step of the node that keeps the thread of the reader for so long that another one takes over.</summary>
    private sealed class StalledStep : IReaderBorrower
    {
        public bool RunOnReader(ReaderThread reader)
        {
            reader.Replace();
            return false;
        }
    }
}
