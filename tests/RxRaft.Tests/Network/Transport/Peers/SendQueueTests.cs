using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;

namespace RxRaft.Tests;

public sealed class SendQueueTests : IDisposable
{
    private static readonly TcpTransportOptions Options =
        new(new("Test"), new(1), new(IPAddress.Loopback, 0)) { MaxFrameBytes = 4_096, MaxQueuedBytes = 10_000 };

    private readonly VirtualNetwork network = new();
    private readonly RecordingSocket socket = new();
    private readonly TransportMonitor monitor = new(() => MonotonicTime.Zero);
    private Exception? reportedFailure;

    public void Dispose() => socket.Dispose();

    [Fact]
    public void Queued_messages_are_sent_in_one_write_when_the_queue_is_flushed()
    {
        var queue = CreateQueue();
        queue.Enqueue(CreateVote(1));
        queue.Enqueue(CreateVote(2));
        Assert.Empty(socket.Writes);
        Assert.Equal(2, queue.Size.Messages);

        queue.Flush();
        Assert.Equal([[CreateVote(1), CreateVote(2)]], socket.WrittenMessages);
        Assert.Equal(default, queue.Size);
        Assert.Equal((2, 0), (monitor.Counters.FramesSent, monitor.Counters.MessagesDropped));
    }

    [Fact]
    public void Messages_queued_during_a_write_are_sent_together_after_it()
    {
        var queue = CreateQueue();
        socket.IsSlow = true;
        queue.Enqueue(CreateVote(1));
        queue.Flush();
        queue.Enqueue(CreateVote(2));
        queue.Flush();
        queue.Enqueue(CreateVote(3));
        queue.Flush();
        Assert.Equal([[CreateVote(1)]], socket.WrittenMessages);
        Assert.Equal(3, queue.Size.Messages);
        Assert.Equal(3 * socket.Writes[0].Length, queue.Size.Bytes);

        CompleteWrite();
        Assert.Equal([[CreateVote(1)], [CreateVote(2), CreateVote(3)]], socket.WrittenMessages);
    }

    [Fact]
    public void Full_queue_drops_the_oldest_appends_and_keeps_votes()
    {
        var queue = CreateQueue();
        socket.IsSlow = true;
        queue.Enqueue(CreateVote(0));
        queue.Flush();
        queue.Enqueue(CreateVote(1));
        for (var round = 1UL; round <= 100; round++) queue.Enqueue(CreateAppend(round));
        queue.Enqueue(CreateVote(2));
        queue.Flush();
        CompleteWrite();

        var sent = socket.WrittenMessages[1];
        Assert.Equal((CreateVote(1), CreateVote(2)), (sent[0], sent[^1]));
        var rounds = sent.OfType<RaftMessage.AppendEntries>().Select(append => (int)append.Round.Value).ToArray();
        Assert.InRange(rounds.Length, 5, 12);
        Assert.Equal(Enumerable.Range(101 - rounds.Length, rounds.Length), rounds);
        Assert.Equal((100 - rounds.Length, 100 - rounds.Length), (queue.DroppedMessages, monitor.Counters.MessagesDropped));
        Assert.InRange(socket.Writes[1].Length, 1, Options.MaxQueuedBytes + Options.MaxFrameBytes);
    }

    [Fact, Trait(Category.Name, Category.Slow)]
    public void Queue_of_the_largest_size_fills_up_and_drops_half()
    {
        var queue = CreateQueue(Options with { MaxFrameBytes = 4 << 20, MaxQueuedBytes = 256 << 20 });
        var append = CreateAppend(round: 1, commandBytes: 1 << 20);

        for (var count = 0; count < 256; count++) queue.Enqueue(append);
        Assert.Equal((256, 0), (queue.Size.Messages, queue.DroppedMessages));

        queue.Enqueue(append);
        queue.Flush();
        Assert.Equal((128, 129), (socket.WrittenMessages.Single().Count, queue.DroppedMessages));
    }

    [Fact]
    public void Full_queue_without_appends_drops_new_messages()
    {
        var queue = CreateQueue();
        socket.IsSlow = true;
        queue.Enqueue(CreateVote(0));
        queue.Flush();
        for (var term = 1UL; term <= 10_000; term++) queue.Enqueue(CreateVote(term));
        queue.Flush();
        CompleteWrite();

        Assert.InRange(socket.Writes[1].Length, 1, Options.MaxQueuedBytes + Options.MaxFrameBytes);
        Assert.Equal(10_000, queue.DroppedMessages + socket.WrittenMessages[1].Count);
        Assert.Equal(CreateVote(1), socket.WrittenMessages[1][0]);
    }

    [Fact]
    public void Steadily_faster_producer_keeps_the_limit_and_its_recent_appends_are_sent()
    {
        var queue = CreateQueue();
        socket.IsSlow = true;
        for (var round = 1UL; round <= 1_000; round++)
        {
            queue.Enqueue(CreateAppend(round));
            queue.Flush();
            Assert.InRange(queue.Size.Bytes, 1, Options.MaxQueuedBytes + socket.Writes[0].Length + 1);     // later rounds take two bytes
            if (round % 20 == 0) CompleteWrite();
        }

        Assert.InRange(Assert.IsType<RaftMessage.AppendEntries>(socket.WrittenMessages[^1][0]).Round.Value, 960UL, 1_000UL);
        Assert.Equal(1_000, monitor.Counters.FramesSent + queue.DroppedMessages + queue.Size.Messages);
    }

    [Fact]
    public void Forwarded_proposals_that_exceed_a_frame_are_sent_in_several()
    {
        var queue     = CreateQueue();
        var proposals = toSeq(Enumerable.Range(1, 50).Select(n =>
            new Proposal(new Payload.Command(new(new(1), (ulong)n), 0, new byte[150])))).Strict();
        queue.Enqueue(new RaftMessage.Forward(new(1), proposals));
        queue.Flush();

        var sent = socket.WrittenMessages[0];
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

        Assert.Equal([[CreateVote(1)]], socket.WrittenMessages);
        Assert.Equal(1, queue.DroppedMessages);
    }

    [Fact]
    public void Queue_drops_all_messages_after_a_write_has_failed()
    {
        var queue = CreateQueue();
        socket.Failure = new IOException("gone");
        queue.Enqueue(CreateVote(1));
        queue.Flush();
        queue.Enqueue(CreateVote(2));
        queue.Flush();
        network.Run(1);
        queue.Detach();

        Assert.Equal((2, "gone"), (queue.DroppedMessages, reportedFailure?.Message));
        Assert.Equal(default, queue.Size);
        Assert.Empty(socket.Writes);
    }

    private SendQueue CreateQueue(TcpTransportOptions? options = null)
    {
        var (queue, connection) = (new SendQueue(options ?? Options, monitor), new Connection(socket, network.Loop));
        connection.WhenClosed(failure => reportedFailure = failure);
        queue.Attach(connection);
        return queue;
    }

    private void CompleteWrite()
    {
        socket.ContinueWrite!();
        network.Run(1);
    }

    private static RaftMessage CreateVote(ulong term) => new RaftMessage.RequestVoteReply(new(term), VoteGranted: true);

    private static RaftMessage.AppendEntries CreateAppend(ulong round, int commandBytes = 800) => new(
        new(1), new(round), LogPosition.Zero,
        Seq1(new LogEntry(new(new(1), new(1)), new Payload.Command(new(new(1), 1), 0, new byte[commandBytes]))), LogIndex.Zero);

    /// <summary>Records each write when it begins.</summary>
    private sealed class RecordingSocket : ISocket
    {
        public List<byte[]> Writes { get; } = [];

        /// <summary>If not null, every write throws this exception.</summary>
        public Exception? Failure { get; set; }

        /// <summary>Whether every write waits for <see cref="ContinueWrite"/>.</summary>
        public bool IsSlow { get; set; }

        public Action? ContinueWrite { get; private set; }

        /// <summary>The messages of each write.</summary>
        public List<List<RaftMessage?>> WrittenMessages => [.. Writes.Select(TestFrames.Decode)];

        public IPEndPoint RemoteEndPoint => VirtualNetwork.Nowhere;

        public long BytesReceived => 0;

        public long BytesSent => Writes.Sum(write => write.Length);

        public bool HasUnreadBytes => false;

        public int Write(ReadOnlySpan<byte> bytes)
        {
            if (Failure is not null) throw Failure;

            var isNew = ContinueWrite is null;
            ContinueWrite = null;
            if (isNew) Writes.Add(bytes.ToArray());
            return isNew && IsSlow ? 0 : bytes.Length;
        }

        public void WhenWritable(IEventLoop loop, Action action) => ContinueWrite = action;

        public int Read(Span<byte> buffer) => 0;

        public void WhenReadable(IEventLoop loop, Action action) { }

        public void EndWriting() { }

        public void SetUnresponsiveTimeout(TimeSpan timeout) { }

        public void Dispose() { }
    }
}
