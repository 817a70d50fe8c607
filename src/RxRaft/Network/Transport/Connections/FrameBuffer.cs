using System.Buffers;
using System.IO.Pipelines;

namespace RxRaft.Transport;

/// <summary>A received frame. Its bytes are valid until the next read.</summary>
internal readonly record struct Frame(FrameHeader Header, ReadOnlySequence<byte> Message, ReadOnlySequence<byte> Attachment);

/// <summary>Collects received bytes, and cuts them into frames. It holds memory only while it has bytes. Not thread-safe.</summary>
internal sealed class FrameBuffer
{
    private const int MinReadBytes = 16 << 10;

    // The maximum size of a frame already limits how much the pipe holds.
    private static readonly PipeOptions Unlimited = new(
        pauseWriterThreshold: 0, resumeWriterThreshold: 0, minimumSegmentSize: 128 << 10,
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    private readonly Pipe pipe = new(Unlimited);
    private ReadOnlySequence<byte> unread;
    private bool isReading;

    /// <summary>Whether all bytes were taken.</summary>
    public bool IsEmpty => unread.IsEmpty;

    /// <summary>Returns the room for the next read. Call <see cref="Advance"/> after it.</summary>
    public Span<byte> GetFreeSpace()
    {
        ReleaseTaken();
        return pipe.Writer.GetSpan(MinReadBytes);
    }

    public void Advance(int count)
    {
        pipe.Writer.Advance(count);
        var flush = pipe.Writer.FlushAsync();
        if (!flush.IsCompleted) throw Unreachable.Case(flush);          // the pipe has no limit to wait for

        isReading = pipe.Reader.TryRead(out var result);
        unread = result.Buffer;
    }

    /// <summary>Frees the memory of the taken frames. The other bytes return with the next <see cref="Advance"/>.</summary>
    public void ReleaseTaken()
    {
        if (isReading) pipe.Reader.AdvanceTo(unread.Start);
        (isReading, unread) = (false, default);
    }

    /// <summary>Frees all memory. No read may follow.</summary>
    public void ReleaseAll()
    {
        ReleaseTaken();
        pipe.Writer.Complete();
        pipe.Reader.Complete();
    }

    /// <exception cref="InvalidFrameException">The frame is longer than the limit.</exception>
    public bool TryTake(int maxFrameBytes, out Frame frame)
    {
        var isComplete = FrameHeader.TryReadFrame(ref unread, maxFrameBytes, out var header, out var message, out var attachment);
        frame = new(header, message, attachment);
        return isComplete;
    }

    /// <summary>Takes the preface and the frame of the handshake, when both are complete.</summary>
    /// <exception cref="InvalidFrameException">The bytes so far are those of another protocol, or the frame is too long.</exception>
    public bool TryTakeFirst(out Frame frame)
    {
        var all = unread;
        var preface = all.Slice(0, Math.Min(all.Length, Handshake.Preface.Length));
        Handshake.RequirePreface(preface.ToArray());
        unread = all.Slice(preface.End);
        if (TryTake(Handshake.MaxFrameBytes, out frame)) return true;

        unread = all;
        return false;
    }
}
