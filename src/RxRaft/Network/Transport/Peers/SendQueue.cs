using System.Reactive.Concurrency;
using System.Threading;
using Kind = RxRaft.Proto.Kind;

namespace RxRaft.Transport;

/// <summary>The messages that wait for the <see cref="Lane"/> to one peer, across its connections. Thread-safe.</summary>
/// <remarks>Without a connection it keeps only the latest message: Raft repeats those that still matter.</remarks>
/// <param name="options">The limits.</param>
/// <param name="monitor">Counts the messages that are sent or dropped.</param>
internal sealed class SendQueue(TcpConnectionOptions options, TransportMonitor monitor)
{
    private readonly Lock gate = new();
    private readonly MessageWriter writer = new(options.MaxFrameBytes);
    private Batch queued = new(), writing = new();
    private Mode mode;
    private PeerLane? lane;
    private RaftMessage? forNextConnection, latest;

    private enum Mode { Disconnected, Connected, Draining }

    /// <summary>The total number of dropped messages.</summary>
    public long DroppedMessages { get; private set; }

    /// <summary>The messages that are not sent yet.</summary>
    public SendQueueSize Size
    {
        get
        {
            lock (gate) return new(queued.Count + writing.Count + (forNextConnection is null ? 0 : 1), ByteCount);
        }
    }

    private long ByteCount => (long)queued.Frames.Length + writing.Frames.Length;

    private bool IsFull => ByteCount > options.MaxQueuedBytes;

    /// <summary>Whether messages of a kind may be dropped when the queue is full. Raft sends them again.</summary>
    public static bool IsDroppable(Kind kind) => kind is Kind.AppendEntries or Kind.InstallSnapshot;

    /// <summary>Adds a message. It is sent with the next <see cref="Flush"/>, or earlier.</summary>
    public void Enqueue(RaftMessage message)
    {
        lock (gate)
        {
            latest = message;
            if (mode == Mode.Disconnected) Keep(message);
            else Encode(message);
        }
    }

    /// <inheritdoc cref="Lane.Flush"/>
    public void Flush()
    {
        PeerLane? current;
        lock (gate) current = queued.Count > 0 ? lane : null;
        current?.Flush();
    }

    /// <summary>Sends a message of the <see cref="OperatorChannel"/>, or returns false if there is no connection or no room.</summary>
    public bool TrySend(Kind kind, Proto.OperatorMessage message)
    {
        lock (gate)
        {
            var isTooLong = FrameHeader.HeaderLength + message.CalculateSize() > options.MaxFrameBytes;
            if (mode == Mode.Disconnected || IsFull || isTooLong) return false;

            MessageWriter.WritePlainMessage(kind, message, queued.Frames);
            queued.Count++;
        }

        Flush();
        return true;
    }

    /// <summary>Begins to write to a connection.</summary>
    public void Attach(Connection connection)
    {
        lock (gate)
        {
            if (forNextConnection is { } kept) Encode(kept);
            (mode, lane, forNextConnection) = (Mode.Connected, new(this, connection), null);
        }

        Flush();
    }

    /// <summary>Ends the writing after the current batch, and keeps all further messages for the next connection.</summary>
    public void Drain()
    {
        lock (gate) mode = Mode.Draining;
        lane!.Flush();
    }

    /// <summary>Drops the messages of a connection that has ended, except those that a drain keeps.</summary>
    public void Detach()
    {
        lock (gate)
        {
            CountDropped(writing.Count);
            (lane, writing) = (null, new());
            if (mode == Mode.Draining) return;

            CountDropped(queued.Count);
            (mode, queued) = (Mode.Disconnected, new());

            // The peer need not wait for the next heartbeat. Only once: if connections keep ending, the last heartbeat of a leader that
            // hangs or was removed would otherwise prevent every election.
            if (latest is RaftMessage.AppendEntries or RaftMessage.AppendEntriesReply) (forNextConnection, latest) = (latest, null);
        }
    }

    private void Keep(RaftMessage message)
    {
        if (forNextConnection is not null) CountDropped(1);
        forNextConnection = message;
    }

    private void Encode(RaftMessage message)
    {
        if (IsFull) DropOldest();

        if (IsFull) CountDropped(1);
        else if (writer.TryWrite(message, queued.Frames)) queued.Count++;
        else if (message is RaftMessage.Forward { Proposals: { Count: > 1 } proposals } forward)
        {
            // Proposals do not depend on each other, so a message that is too large can be split.
            Encode(forward with { Proposals = proposals.Take(proposals.Count / 2).Strict() });
            Encode(forward with { Proposals = proposals.Skip(proposals.Count / 2).Strict() });
        }
        else CountDropped(1);
    }

    private void DropOldest()
    {
        var frames = queued.Frames.Written;
        var excess = frames.Length - Math.Max(0, options.MaxQueuedBytes / 2 - writing.Frames.Length);
        var (keptLength, dropped) = (0, 0);
        for (var offset = 0; offset < frames.Length;)
        {
            var header = FrameHeader.Read(frames[offset..], int.MaxValue);
            if (offset - keptLength < excess && IsDroppable(header.Kind))
            {
                dropped++;
            }
            else
            {
                frames.Slice(offset, header.FrameLength).CopyTo(frames[keptLength..]);
                keptLength += header.FrameLength;
            }

            offset += header.FrameLength;
        }

        queued.Frames.Truncate(keptLength);
        queued.Count -= dropped;
        CountDropped(dropped);
    }

    private void CountDropped(long messages)
    {
        DroppedMessages += messages;
        monitor.CountDropped(messages);
    }

    /// <returns>Null if that lane gets no more.</returns>
    private ByteWriter? BeginBatch(PeerLane taker)
    {
        lock (gate)
        {
            if (taker != lane || mode == Mode.Draining) return null;

            (queued, writing) = (writing, queued);
            return writing.Frames;
        }
    }

    private void EndBatch(PeerLane taker)
    {
        lock (gate)
        {
            if (taker != lane) return;

            monitor.CountSent(writing.Count, writing.Frames.Length);
            writing.Frames.Clear();
            writing.Count = 0;
        }
    }

    private sealed class Batch
    {
        public ByteWriter Frames { get; } = new();

        /// <summary>The number of frames.</summary>
        public int Count { get; set; }
    }

    private sealed class PeerLane(SendQueue queue, Connection connection) : Lane(connection)
    {
        protected override ReadOnlyMemory<byte> TakeBatch()
        {
            if (queue.BeginBatch(this) is { } batch) return batch.WrittenMemory;

            Connection.EndWriting();
            return default;
        }

        protected override void OnBatchWritten() => queue.EndBatch(this);

        protected override void ScheduleWriter() => Connection.Loop.Schedule(Execute);
    }
}
