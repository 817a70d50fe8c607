using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class SendQueueTests
{
    private static readonly TcpTransportOptions Options =
        new(new("Test"), new(1), new(System.Net.IPAddress.Loopback, 0)) { MaxFrameBytes = 4_096, MaxQueuedBytes = 10_000 };

    private readonly RecordingStream stream = new();
    private readonly TransportMonitor monitor = new();
    private Exception? reportedFailure;

    [Fact]
    public void Queued_messages_are_sent_in_one_write_when_the_queue_is_flushed()
    {
        var queue = CreateQueue();
        queue.Enqueue(CreateVote(1));
        queue.Enqueue(CreateVote(2));
        Assert.Empty(stream.Writes);
        Assert.Equal(2, queue.Size.Messages);

        queue.Flush();
        Assert.Equal([[CreateVote(1), CreateVote(2)]], stream.WrittenMessages);
        Assert.Equal(default, queue.Size);
        Assert.Equal((2, 0), (monitor.Counters.FramesSent, monitor.Counters.MessagesDropped));
    }

    [Fact]
    public async Task Messages_queued_during_a_write_are_sent_together_after_it()
    {
        var queue = CreateQueue();
        stream.BlockFirstWrite();
        queue.Enqueue(CreateVote(1));
        queue.Flush();
        queue.Enqueue(CreateVote(2));
        queue.Flush();
        queue.Enqueue(CreateVote(3));
        queue.Flush();
        Assert.Equal([[CreateVote(1)]], stream.WrittenMessages);
        Assert.Equal(3, queue.Size.Messages);
        Assert.Equal(3 * stream.Writes[0].Length, queue.Size.Bytes);

        await stream.Unblock(expectedWrites: 2);
        Assert.Equal([[CreateVote(1)], [CreateVote(2), CreateVote(3)]], stream.WrittenMessages);
    }

    [Fact]
    public async Task Full_queue_drops_the_oldest_appends_and_keeps_votes()
    {
        var queue = CreateQueue();
        stream.BlockFirstWrite();
        queue.Enqueue(CreateVote(0));
        queue.Flush();
        queue.Enqueue(CreateVote(1));
        for (var round = 1UL; round <= 100; round++) queue.Enqueue(CreateAppend(round));
        queue.Enqueue(CreateVote(2));
        queue.Flush();
        await stream.Unblock(expectedWrites: 2);

        var sent = stream.WrittenMessages[1];
        Assert.Equal((CreateVote(1), CreateVote(2)), (sent[0], sent[^1]));
        var rounds = sent.OfType<RaftMessage.AppendEntries>().Select(append => (int)append.Round.Value).ToArray();
        Assert.InRange(rounds.Length, 5, 12);
        Assert.Equal(Enumerable.Range(101 - rounds.Length, rounds.Length), rounds);
        Assert.Equal((100 - rounds.Length, 100 - rounds.Length), (queue.DroppedMessages, monitor.Counters.MessagesDropped));
        Assert.InRange(stream.Writes[1].Length, 1, Options.MaxQueuedBytes + Options.MaxFrameBytes);
    }

    [Fact]
    public async Task Full_queue_without_appends_drops_new_messages()
    {
        var queue = CreateQueue();
        stream.BlockFirstWrite();
        queue.Enqueue(CreateVote(0));
        queue.Flush();
        for (var term = 1UL; term <= 10_000; term++) queue.Enqueue(CreateVote(term));
        await stream.Unblock(expectedWrites: 2);

        Assert.InRange(stream.Writes[1].Length, 1, Options.MaxQueuedBytes + Options.MaxFrameBytes);
        Assert.Equal(10_000, queue.DroppedMessages + stream.WrittenMessages[1].Count);
        Assert.Equal(CreateVote(1), stream.WrittenMessages[1][0]);
    }

    [Fact]
    public Task Steadily_faster_producer_keeps_the_limit_and_its_recent_appends_are_sent() => Task.Run(() =>
    {
        var queue = CreateQueue();
        var write = new TaskCompletionSource();     // outside the test's synchronization context, it continues the queue at once
        stream.WaitForConsumer = () => (write = new()).Task;
        for (var round = 1UL; round <= 1_000; round++)
        {
            queue.Enqueue(CreateAppend(round));
            queue.Flush();
            Assert.InRange(queue.Size.Bytes, 1, Options.MaxQueuedBytes + stream.Writes[0].Length + 1);     // later rounds take two bytes
            if (round % 20 == 0) write.SetResult();
        }

        Assert.InRange(Assert.IsType<RaftMessage.AppendEntries>(stream.WrittenMessages[^1][0]).Round.Value, 960UL, 1_000UL);
        Assert.Equal(1_000, monitor.Counters.FramesSent + queue.DroppedMessages + queue.Size.Messages);
    });

    [Fact]
    public void Forwarded_proposals_that_exceed_a_frame_are_sent_in_several()
    {
        var queue     = CreateQueue();
        var proposals = toSeq(Enumerable.Range(1, 50).Select(n =>
            new Proposal(new Payload.Command(new(new(1), (ulong)n), 0, new byte[150])))).Strict();
        queue.Enqueue(new RaftMessage.Forward(new(1), proposals));
        queue.Flush();

        var sent = stream.WrittenMessages[0];
        Assert.Equal(2, sent.Count);
        Assert.Equal(proposals.ToArray(), sent.OfType<RaftMessage.Forward>().SelectMany(forward => forward.Proposals).ToArray());
    }

    [Fact]
    public void Message_that_exceeds_a_frame_is_dropped_and_the_next_one_is_sent()
    {
        var queue = CreateQueue();
        queue.Enqueue(CreateAppend(1, commandBytes: 5_000));
        queue.Enqueue(CreateVote(1));
        queue.Flush();

        Assert.Equal([[CreateVote(1)]], stream.WrittenMessages);
        Assert.Equal(1, queue.DroppedMessages);
    }

    [Fact]
    public void Queue_drops_all_messages_after_a_write_has_failed()
    {
        var queue = CreateQueue();
        stream.Failure = new IOException("gone");
        queue.Enqueue(CreateVote(1));
        queue.Flush();
        queue.Enqueue(CreateVote(2));
        queue.Flush();

        Assert.Equal((2, "gone"), (queue.DroppedMessages, reportedFailure?.Message));
        Assert.Equal(default, queue.Size);
        Assert.Empty(stream.Writes);
    }

    private SendQueue CreateQueue() => new(stream, Options, monitor, failure => reportedFailure = failure);

    private static RaftMessage CreateVote(ulong term) => new RaftMessage.RequestVoteReply(new(term), VoteGranted: true);

    private static RaftMessage.AppendEntries CreateAppend(ulong round, int commandBytes = 800) => new(
        new(1), new(round), LogPosition.Zero,
        Seq1(new LogEntry(new(new(1), new(1)), new Payload.Command(new(new(1), 1), 0, new byte[commandBytes]))), LogIndex.Zero);

    /// <summary>Records all writes. Can block the first one.</summary>
    private sealed class RecordingStream : MemoryStream
    {
        private readonly TaskCompletionSource unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly SemaphoreSlim completedWrites = new(0);
        private bool blocksFirstWrite;

        public List<byte[]> Writes { get; } = [];

        /// <summary>If not null, every write throws this exception.</summary>
        public Exception? Failure { get; set; }

        /// <summary>If not null, every write waits for a task of this function.</summary>
        public Func<Task>? WaitForConsumer { get; set; }

        /// <summary>The messages of each write.</summary>
        public List<List<RaftMessage?>> WrittenMessages => [.. Writes.Select(TestFrames.Decode)];

        public void BlockFirstWrite() => blocksFirstWrite = true;

        /// <summary>Completes the first write, and waits until so many writes are complete in total.</summary>
        public async Task Unblock(int expectedWrites)
        {
            unblocked.SetResult();
            for (var i = 0; i < expectedWrites; i++) Assert.True(await completedWrites.WaitAsync(TestTransport.MaxWait));
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Failure is not null) throw Failure;

            Writes.Add(buffer.ToArray());
            if (blocksFirstWrite && Writes.Count == 1) await unblocked.Task;
            if (WaitForConsumer is not null) await WaitForConsumer();
            completedWrites.Release();
        }
    }
}
