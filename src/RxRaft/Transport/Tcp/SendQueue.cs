using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Kind = RxRaft.Proto.Kind;

namespace RxRaft.Transport;

/// <summary>
/// The messages that wait to be sent over one connection. While one buffer is being written, new messages go to the other.
/// Thread-safe.
/// </summary>
/// <param name="stream">The connection. Nothing else writes to it.</param>
/// <param name="options">The limits.</param>
/// <param name="monitor">Counts the messages that are sent or dropped.</param>
/// <param name="onFailure">Called once, when a write has failed and the queue is closed.</param>
internal sealed class SendQueue(
    Stream stream, TcpTransportOptions options, TransportMonitor monitor, Action<Exception> onFailure)
{
    private readonly Lock gate = new();
    private readonly MessageWriter writer = new(options.MaxFrameBytes);
    private SendBuffer queuedBuffer = new();
    private SendBuffer writingBuffer = new();
    private int queuedFrames;
    private int writingFrames;
    private bool isWriting;
    private bool isClosed;
    private bool hasWrittenMessages;                // since the last call of PingIfIdle
    private long writeStartedAt;
    private TaskCompletionSource? pause;

    /// <summary>Total number of dropped messages.</summary>
    public long DroppedMessages { get; private set; }

    /// <summary>The messages that are not sent yet.</summary>
    public SendQueueSize Size
    {
        get
        {
            lock (gate)
                return isClosed ? default : new(queuedFrames + writingFrames, (long)queuedBuffer.Count + writingBuffer.Count);
        }
    }

    /// <summary>Whether <see cref="PauseAsync"/> has completed, so that <see cref="Resume"/> may be called.</summary>
    public bool IsPaused
    {
        get
        {
            lock (gate) return pause is not null && !isWriting && !isClosed;
        }
    }

    /// <summary>Starts no further writes, but still accepts messages. Completes when the current write has succeeded.</summary>
    public Task PauseAsync()
    {
        lock (gate)
        {
            pause = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return isWriting ? pause.Task : Task.CompletedTask;
        }
    }

    /// <summary>Continues on another connection, beginning with the Ping that confirms it.</summary>
    public void Resume(Stream nextStream, Action<Exception> onNextFailure)
    {
        lock (gate)
        {
            writingBuffer.Append(KeepAlive.Ping);
            (stream, onFailure, pause, isWriting, writeStartedAt) = (nextStream, onNextFailure, null, true, Environment.TickCount64);
        }

        WriteQueuedFrames();
    }

    /// <summary>Adds a message at the end of the queue. It is sent with the next <see cref="Flush"/>, or earlier.</summary>
    public void Enqueue(RaftMessage message)
    {
        lock (gate)
        {
            if (isClosed) CountDropped(1);
            else Add(message);
        }
    }

    /// <summary>
    /// Writes the queued messages on the calling thread, as far as the operating system accepts them without waiting. If
    /// another write is in progress, they are written after it.
    /// </summary>
    public void Flush()
    {
        if (TryBeginWrite()) WriteQueuedFrames();
    }

    /// <summary>Adds a message of the <see cref="OperatorChannel"/> and flushes, or returns false if it does not fit.</summary>
    public bool TrySend(Kind kind, Proto.OperatorMessage message)
    {
        lock (gate)
        {
            if (isClosed || IsFull || FrameHeader.HeaderLength + message.CalculateSize() > options.MaxFrameBytes) return false;

            MessageWriter.WritePlainMessage(kind, message, queuedBuffer);
            queuedFrames++;
        }

        Flush();
        return true;
    }

    /// <summary>Writes a Ping, unless messages have been written since the last call. It does not count as a frame.</summary>
    public void PingIfIdle()
    {
        lock (gate)
        {
            var isIdle = !hasWrittenMessages && !isWriting && !isClosed && pause is null;
            hasWrittenMessages = false;
            if (!isIdle) return;

            writingBuffer.Append(KeepAlive.Ping);
            (isWriting, writeStartedAt) = (true, Environment.TickCount64);
        }

        WriteQueuedFrames();
    }

    /// <summary>Whether the current write has made no progress for <see cref="TcpConnectionOptions.FrameTimeout"/>.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    /// <param name="lastProgressAt">The time at which the connection has last accepted a part of a write.</param>
    public bool IsWriteStalled(long now, long lastProgressAt)
    {
        lock (gate) return isWriting && now - Math.Max(writeStartedAt, lastProgressAt) > options.FrameTimeout.TotalMilliseconds;
    }

    /// <summary>Drops all messages, now and in future.</summary>
    public void Close()
    {
        lock (gate)
        {
            if (isClosed) return;

            isClosed = true;
            CountDropped(queuedFrames + writingFrames);
            (queuedFrames, writingFrames) = (0, 0);
        }
    }

    /// <summary>Whether messages of a kind may be dropped when the queue is full. Raft sends them again.</summary>
    public static bool IsDroppable(Kind kind) => kind is Kind.AppendEntries or Kind.InstallSnapshot;

    private void Add(RaftMessage message)
    {
        if (IsFull) DropOldest();
        if (IsFull) CountDropped(1);
        else if (writer.TryWrite(message, queuedBuffer)) queuedFrames++;
        else if (message is RaftMessage.Forward { Proposals: { Count: > 1 } proposals } forward)
        {
            // Proposals do not depend on each other, so a message that is too large can be split.
            Add(forward with { Proposals = proposals.Take(proposals.Count / 2).Strict() });
            Add(forward with { Proposals = proposals.Skip(proposals.Count / 2).Strict() });
        }
        else CountDropped(1);
    }

    private bool IsFull => queuedBuffer.Count + writingBuffer.Count > options.MaxQueuedBytes;

    private void DropOldest()
    {
        var dropped = queuedBuffer.DropOldestFrames(IsDroppable, Math.Max(0, options.MaxQueuedBytes / 2 - writingBuffer.Count));
        queuedFrames -= dropped;
        CountDropped(dropped);
    }

    private void CountDropped(long messages)
    {
        DroppedMessages += messages;
        monitor.CountDropped(messages);
    }

    private bool TryBeginWrite()
    {
        lock (gate) return !isWriting && SwapBuffers();
    }

    /// <summary>Makes the queued messages the ones to write next.</summary>
    /// <returns>False if there are none or the queue is closed or paused.</returns>
    private bool SwapBuffers()
    {
        pause?.TrySetResult();
        if (isClosed || pause is not null || queuedBuffer.Count == 0) return isWriting = false;

        (queuedBuffer, writingBuffer, queuedFrames, writingFrames) = (writingBuffer, queuedBuffer, 0, queuedFrames);
        writeStartedAt = Environment.TickCount64;
        hasWrittenMessages = true;
        return isWriting = true;
    }

    private void WriteQueuedFrames()
    {
        try
        {
            do
            {
                var write = stream.WriteAsync(writingBuffer.WrittenMemory);
                if (!write.IsCompleted)
                {
                    _ = FinishWriteAsync(write);
                    return;
                }

                write.GetAwaiter().GetResult();
            }
            while (CompleteWrite());
        }
        catch (Exception failure)
        {
            CloseOnFailure(failure);
        }
    }

    private async Task FinishWriteAsync(ValueTask write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            CloseOnFailure(failure);
            return;
        }

        if (CompleteWrite()) WriteQueuedFrames();
    }

    /// <returns>Whether there is more to write.</returns>
    private bool CompleteWrite()
    {
        lock (gate)
        {
            monitor.CountSent(writingFrames, writingBuffer.Count);
            writingBuffer.Clear();
            writingFrames = 0;
            return SwapBuffers();
        }
    }

    private void CloseOnFailure(Exception failure)
    {
        Close();
        onFailure(failure);
    }
}
