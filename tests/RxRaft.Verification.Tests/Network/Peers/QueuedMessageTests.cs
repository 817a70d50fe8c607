using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>What becomes of each kind of message at the exact limits of a queue and a frame.</summary>
public sealed class QueuedMessageTests
{
    [Fact]
    public void Kind_of_a_message_decides_whether_it_is_repeated_dropped_or_split() => Script.Play(world =>
    {
        world.Options = world.Options with { MaxFrameBytes = 4_096, MaxQueuedBytes = 8_192 };
        var (a, b) = Peer.StartPair(world);
        var batches = b.Transport.Received.Record().Items;
        var reply = new RaftMessage.AppendEntriesReply(new(1), new(1), new AppendResult.Success(new(1)));
        a.Send(2, reply);
        world.Run(20);
        a.SocketTo(b).Reset();
        world.Await(() => batches.Count == 2, world.Plan.Connect + 5, "The last answer to a heartbeat is repeated");

        var chunk = new RaftMessage.InstallSnapshot(
            new(1), new(1), new(new(new(1), new(1)), ClusterConfiguration.Of(1), 1_000), 0, new byte[1_000]);
        a.Transport.Send(b.Id, reply);
        for (var i = 0; i < 8; i++) a.Transport.Send(b.Id, chunk);
        a.CheckDelivery(b, 20);
        world.Check(a.Transport.Counters.MessagesDropped == 5 && batches[2].Head.Message == reply, "A full queue drops chunks");

        // The batch that is being written counts, too.
        world.Sockets.BufferBytes = 500;
        for (var i = 0; i < 8; i++) a.Send(2, chunk);
        world.Check(a.Transport.SendQueueSizes[b.Id].Messages == 8, "A queue knows its size");
        a.Send(2, reply);
        world.Check(a.Transport.SendQueueSizes[b.Id].Messages == 4, "A full queue is halved");
        world.Sockets.BufferBytes = world.Plan.BufferBytes;
        world.Run(50);

        a.Forward(2, 3_000, count: 2);
        a.Forward(2, 5_000);
        world.Run(50);
        world.Check(b.Received.Count == 3 && a.Transport.Counters.MessagesDropped == 11, "Only a single proposal can be too long");

        // One read has more entries than a frame can hold, and nothing follows it. Two messages exceed that limit, or meet it.
        foreach (var count in new[] { 100, 4_096 / MessageWriter.MinEntrySize / 2 })
        {
            batches.Clear();
            var entries = Enumerable.Range(1, count).Select(i => new LogEntry(new(new(1), new((ulong)i)), Payload.CheckState.Instance));
            var append = new RaftMessage.AppendEntries(new(1), new(1), default, LogEntries.Create([.. entries]), default);
            for (var i = 0; i < 9; i++) a.Transport.Send(b.Id, append);
            a.Transport.Flush();
            world.Await(() => batches.Sum(batch => batch.Count) == 9, world.Plan.RoundTrip, "A message arrives");
            world.Check(batches.All(batch => batch.Count <= 2), "A batch has a limited number of entries");
        }
    });

    [Fact]
    public void Frames_and_queues_may_be_exactly_full() => Script.Play(world =>
    {
        world.Options = world.Options with { MaxFrameBytes = 4_096, MaxQueuedBytes = 4_096 };
        var (a, b) = Peer.StartPair(world);
        world.Await(Ask(1_000), 20, "An operator is answered");
        var longest = 4_096 + 1_000 - (int)a.Transport.Counters.BytesSent;
        world.Sockets.BufferBytes = 2_000;
        Task[] calls = [Ask(longest + 1), Ask(longest), Ask(1), Ask(1)];
        world.Check(calls.Select(call => call.IsCompleted).SequenceEqual([true, false, false, true]), "Frames and queues may be full");
        world.Await(() => calls[2].IsCompleted && a.Closed == 0, 50, "An operator is answered");

        using var cancellation = new CancellationTokenSource();
        var cancelled = a.Transport.Operators.RequestAsync(b.Id, [1], cancellation.Token);
        cancellation.Cancel();
        world.Await(() => cancelled.IsCanceled, 0.05, "Cancellation ends a request at once");
        world.Check(a.Transport.Operators.RequestAsync(new(9), [1], default).IsCompleted, "An unknown peer gives no reply");
        b.Transport.Operators.Handler = (_, body) => Task.FromResult(body);
        world.Check(world.Await(Ask(1), 20, "An operator is answered") is [0], "A reply fits its request");

        // A connection that ends within a write leaves nothing for the next one.
        a.Forward(2, 3_000);
        a.SocketTo(b).Reset();
        world.Await(() => a.Closed == 1, 1, "A reset is noticed at once");
        a.CheckDelivery(b, world.Plan.Connect + 5);
        world.Run(20);
        world.Check(b.Received.Count == 1 && a.Transport.SendQueueSizes[b.Id] == default, "The queue becomes empty");

        Task<byte[]?> Ask(int bytes) => a.Transport.Operators.RequestAsync(b.Id, new byte[bytes], default);
    });

    [Fact]
    public void Dropping_is_reported_and_ends_after_two_quiet_seconds() => Script.Play(world =>
    {
        world.Options = world.Options with { MaxFrameBytes = 4_096 };
        var (a, b) = Peer.StartPair(world);
        for (var round = 0; round < 2; round++)
        {
            a.Append(2, 5_000);
            a.Append(2, 5_000);
            world.Await(() => a.Events[^1] == new TransportEvent.MessagesDropped(b.Id, 2), 501, "Dropping is reported");
            a.Append(2, 5_000);
            world.Await(() => a.Events[^1] is TransportEvent.DroppingEnded, 2_499, 2_501, "Dropping ends after two quiet seconds");
            var end = (TransportEvent.DroppingEnded)a.Events[^1];
            world.Check(end is { Count: 3, Duration.TotalMilliseconds: > 499 and < 501 }, "Each dropped message is counted");
        }

        a.Transport.AddPeer(new(3), World.GetAddress(3));
        a.Forward(3);
        world.Check(a.Transport.SendQueueSizes[new(3)].Messages == 1, "A queue knows its size");
        a.Transport.SynchronousEvents.Subscribe(_ => throw new IOException("The observer is meant to fail"));
        world.Await(() => a.Events[^1] == new TransportEvent.EventsSuppressed(1), 600, "An observer that fails stops nothing");
        var refusals = a.Transport.RefusedConnections.Record();
        a.Stop();
        world.Check(refusals.IsCompleted, "Disposal completes the refusals");
    });
}
