using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>What a transport keeps, drops and reports when it cannot send.</summary>
public sealed class SendQueueTests
{
    [Fact]
    public void Full_queue_drops_the_oldest_appends_and_counts_them() => Script.Play(world =>
    {
        const int Frame = 8_192, Limit = 40_000;
        world.Options = world.Options with { MaxFrameBytes = Frame, MaxQueuedBytes = Limit };
        var (a, b) = Peer.StartPair(world);
        b.Transport.Received.Subscribe(batch => world.Check(batch.Count(IsLong) <= 2, "A batch has a limited number of proposals"));
        a.Forward(2, 1_000, count: world.Draw(9, 25));
        for (var i = 0; i < 8; i++) a.Forward(2, count: 200);
        world.Await(() => b.Received.Count == a.Sent.Count, 4 * world.Plan.RoundTrip, "Long lists of proposals are split");
        world.Check(b.Received.SequenceEqual(a.Sent), "Messages arrive once and in order");
        a.Append(2, Frame);
        a.Append(to: 7);
        world.Sockets.BufferBytes = 2_000;
        List<long> needed = [];
        for (var i = 0; i < 120; i++)
        {
            if (i % 20 == 0) a.Forward(2);
            else a.Append(2, world.Draw(500, 1_500));
            if (i % 20 == 0 || i > 110) needed.Add(a.Sent[^1]);
            world.CheckRange(
                a.Transport.SendQueueSizes[b.Id].Bytes, i < 50 ? 0 : Limit / 2 - 2_000, Limit + Frame, "A full queue is halved");
        }

        world.Run(400);
        world.Check(needed.All(b.Received.Contains), "A full queue drops only the oldest appends");
        for (var i = 0; i < 80; i++) a.Forward(2, 1_000);
        world.CheckRange(a.Transport.SendQueueSizes[b.Id].Bytes, Limit, Limit + 1_100, "MaxQueuedBytes holds");
        world.Check(a.Transport.Operators.RequestAsync(b.Id, [1], default).IsCompleted, "A full queue takes no request of an operator");
        world.Run(400);
        world.Check(a.Transport.Counters.MessagesDropped == a.Sent.Count - b.Received.Count, "Each dropped message is counted");
        world.Check(b.Received.SequenceEqual(b.Received.Distinct().Order()) && a.Closed == 0, "Messages arrive once and in order");
        world.Check(a.Transport.SendQueueSizes[b.Id] == default, "The queue becomes empty");

        static bool IsLong(Input.Receive input) => input.Message is RaftMessage.Forward { Proposals.Count: 200 };
    });

    [Fact]
    public void Only_the_latest_message_waits_for_a_connection() => Script.Play(world =>
    {
        var a = new Peer(world, 1, [2]);
        for (var outage = 1; outage <= 2; outage++)
        {
            a.Sent.Clear();
            world.Run(1_200, world.Draw(50, 200), () => a.Forward(2));
            var quiet = world.Pick(0, 3_000);
            world.Run(quiet);
            world.Check(a.CountEvents<TransportEvent.MessagesDropped>() == outage, "Dropping is reported once");
            world.Check(a.CountEvents<TransportEvent.DroppingEnded>() < outage, "Dropping does not end without a connection");
            var b = new Peer(world, 2, [1]);
            var (earliest, limit) = quiet == 0 ? (1_750, 3_100) : (0, 700);
            world.Await(() => a.Events[^1] is TransportEvent.DroppingEnded, earliest, limit, "Dropping ends after two quiet seconds");
            world.Check(((TransportEvent.DroppingEnded)a.Events[^1]).Count == a.Sent.Count - 1, "Each dropped message is counted");
            world.Run(50);
            world.Check(b.Received.SequenceEqual([a.Sent[^1]]), "Only the latest message waits for a connection");
            b.Stop();
            world.Run(50);
        }
    });

    [Fact]
    public void Write_without_progress_ends_at_FrameTimeout() => Script.Play(world =>
    {
        var (a, plan, lines) = (new Peer(world, 1, [2]), world.Plan, new List<Line>());
        Line.Listen(new(world, 2), line => lines.Add(line.SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 })));
        world.Run(world.Draw(50, 150));
        lines[0].IsReading = false;
        a.Forward(2, plan.BufferBytes + 1_000);
        a.Forward(2);
        world.Run(plan.FrameTimeout - 200, 100, () => lines[0].Send(Proto.Kind.Pong));
        lines[0].Send(Proto.Kind.Pong);
        world.After(200, () => lines[0].Send(Proto.Kind.Pong));
        world.Await(() => a.Closed == 1, 199, 200 + 3 * plan.Pong, "FrameTimeout ends a write without progress");
        world.Run(100);
        world.Check(a.Transport.Counters is { MessagesDropped: 2, FramesSent: 0 }, "The messages of a lost connection are dropped");
    });
}
