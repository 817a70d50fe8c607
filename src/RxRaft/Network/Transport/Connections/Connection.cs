using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>A connection that carries frames: between two nodes, or between a client and a node. It decides nothing.</summary>
/// <remarks>
/// One reader takes the <see cref="Frames"/>, and asks for more when it wants them. So a slow reader slows the sender. Any thread may
/// write, close, and get the <see cref="Traffic"/>. Writes leave in the order of their calls, so that the <see cref="Lane"/>s take turns.
/// </remarks>
internal sealed class Connection : IDisposable
{
    private readonly Lock gate = new();
    private readonly Queue<(ReadOnlyMemory<byte> Frames, Action? OnWritten)> writes = new();
    private readonly AsyncSubject<Exception> closed = new();
    private readonly Action receive;
    private int writtenOfFirst;
    private long wholeReads;
    private MonotonicTime unansweredSince = MonotonicTime.Never;
    private (IEventLoop Loop, Action OnBytes) reader;
    private bool isWithinFrame, isWaitingForBytes, hasEndedWriting;

    public Connection(ISocket socket, IEventLoop loop)
    {
        (Socket, Loop, reader) = (socket, loop, (loop, () => { }));
        receive = () => RunOrClose(Receive);
    }

    public ISocket Socket { get; }

    /// <summary>The loop of the owner. It continues the writes that have to wait.</summary>
    public IEventLoop Loop { get; set; }

    /// <summary>The received bytes. Only for the reader.</summary>
    public FrameBuffer Frames { get; } = new();

    /// <summary>Whether a failed write leaves the connection open, because the last messages of the other side must be read.</summary>
    public bool IsReadToEnd { get; set; }

    /// <summary>Why the connection has ended; null while it is open. It is set before the other side can notice the end.</summary>
    public Exception? CloseReason { get; private set; }

    public bool IsClosed => CloseReason is not null;

    /// <inheritdoc cref="Traffic.BatchesSent"/>
    public long BatchesSent { get; private set; }

    /// <summary>When a read has last ended within a frame. That happens all the time on a link that is full.</summary>
    public MonotonicTime LastPartialFrameAt { get; private set; }

    public Traffic Traffic => new()
    {
        // In this order, bytes that are just being read are seen in at least one place.
        IsReaderBehind = Socket.HasUnreadBytes || !Volatile.Read(ref isWaitingForBytes),
        BytesReceived = Socket.BytesReceived,
        BytesSent = Socket.BytesSent,
        BatchesSent = BatchesSent,
        WholeReads = wholeReads,
        IsWithinFrame = isWithinFrame,
        IsWriting = writes.Count > 0,
        UnansweredSince = unansweredSince,
    };

    /// <summary>Sets the reader, and calls it for the bytes that are already there. No read may be under way.</summary>
    /// <param name="loop">Where it runs.</param>
    /// <param name="onBytes">Takes frames, and calls <see cref="ReadMore"/> now or later. An exception closes the connection.</param>
    public void StartReading(IEventLoop loop, Action onBytes)
    {
        reader = (loop, onBytes);
        loop.Schedule(() => RunOrClose(onBytes));
    }

    /// <summary>Calls the reader once more, when further bytes have arrived. It must have taken all complete frames.</summary>
    public void ReadMore()
    {
        isWithinFrame = !Frames.IsEmpty;
        if (isWithinFrame) LastPartialFrameAt = Loop.Time;
        else wholeReads++;

        WaitForBytes();
    }

    /// <summary>Runs work for this connection, unless it is closed. An exception closes it.</summary>
    public void RunOrClose(Action work)
    {
        try
        {
            if (!IsClosed) work();
        }
        catch (Exception failure)
        {
            Close(failure);
        }
    }

    /// <summary>Writes a small frame of the protocol itself, such as a Ping.</summary>
    public void WriteControl(ReadOnlyMemory<byte> frame) => Enqueue(frame, onWritten: null);

    /// <summary>Writes whole frames: on this thread, as far as the socket takes them.</summary>
    /// <param name="frames">They must not change until they are written.</param>
    /// <param name="onWritten">Called on the <see cref="Loop"/> if they had to wait. Never called if the connection ends before.</param>
    /// <returns>Whether all are written already.</returns>
    public bool WriteBatch(ReadOnlyMemory<byte> frames, Action onWritten) => Enqueue(frames, onWritten);

    /// <summary>Lets the other side read the end of the stream after the waiting writes. Further ones are dropped.</summary>
    public void EndWriting()
    {
        lock (gate)
        {
            hasEndedWriting = true;
            if (writes.Count == 0) Socket.EndWriting();
        }
    }

    /// <summary>Calls a function with the reason, on the <see cref="Loop"/>, when the connection has ended.</summary>
    public IDisposable WhenClosed(Action<Exception> action) => closed.ObserveOn(Loop).Subscribe(action);

    /// <summary>Calls a function on the <see cref="Loop"/> with the trust in the other side, and with its changes.</summary>
    public IDisposable ObserveTrust(Action<Trust> action) =>
        (Socket.Certificate?.Trust ?? Observable.Never<Trust>()).ObserveOn(Loop).Subscribe(action);

    /// <summary>Ends the connection at once. Only the first reason counts.</summary>
    public void Close(Exception reason)
    {
        lock (gate)
        {
            if (IsClosed) return;

            (CloseReason, hasEndedWriting) = (reason, true);
            writes.Clear();
        }

        Socket.Dispose();
        reader.Loop.Schedule(Frames.ReleaseAll);
        closed.OnNext(reason);
        closed.OnCompleted();
    }

    public void Dispose() => Close(new ConnectionClosedException("The connection is no longer needed"));

    private void WaitForBytes()
    {
        Frames.ReleaseTaken();
        Volatile.Write(ref isWaitingForBytes, true);
        Socket.WhenReadable(reader.Loop, receive);
    }

    private void Receive()
    {
        Volatile.Write(ref isWaitingForBytes, false);
        var count = Socket.Read(Frames.GetFreeSpace());
        Frames.Advance(count);
        if (count > 0) OnReceived();
        else WaitForBytes();
    }

    private void OnReceived()
    {
        // A write that still waits for room needs an answer of its own.
        lock (gate) unansweredSince = writes.Count > 0 ? Loop.Time : MonotonicTime.Never;
        reader.OnBytes();
    }

    private bool Enqueue(ReadOnlyMemory<byte> frames, Action? onWritten)
    {
        try
        {
            lock (gate)
            {
                if (hasEndedWriting) return false;
                if (onWritten is not null) BatchesSent++;
                if (unansweredSince == MonotonicTime.Never) unansweredSince = Loop.Time;

                writes.Enqueue((frames, onWritten));
                return writes.Count == 1 && TryWriteFirst();
            }
        }
        catch (Exception failure)
        {
            OnWriteFailed(failure);
            return false;
        }
    }

    private void ContinueWriting()
    {
        try
        {
            lock (gate)
            {
                while (writes.TryPeek(out var first) && TryWriteFirst())
                    if (first.OnWritten is { } onWritten) Loop.Schedule(onWritten);
                if (hasEndedWriting && !IsClosed && writes.Count == 0) Socket.EndWriting();
            }
        }
        catch (Exception failure)
        {
            OnWriteFailed(failure);
        }
    }

    /// <returns>False if the rest of it waits for room in the socket.</returns>
    private bool TryWriteFirst()
    {
        var frames = writes.Peek().Frames;
        writtenOfFirst += Socket.Write(frames.Span[writtenOfFirst..]);
        if (writtenOfFirst < frames.Length)
        {
            Socket.WhenWritable(Loop, ContinueWriting);
            return false;
        }

        writes.Dequeue();
        writtenOfFirst = 0;
        return true;
    }

    private void OnWriteFailed(Exception failure)
    {
        if (!IsReadToEnd) Close(failure);
    }
}
