using System.Buffers;
using System.IO;
using System.IO.Pipelines;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Reads the messages of one connection with blocking reads. A single thread fills and empties the pipe.</summary>
/// <param name="stream">The connection. Nothing else reads from it.</param>
/// <param name="sender">The node that sends the messages.</param>
/// <param name="maxFrameBytes">Maximum size of a frame.</param>
internal sealed class FrameReader(Stream stream, NodeId sender, int maxFrameBytes) : IDisposable
{
    private const int ReadSize = 64 << 10;

    // The maximum frame size already limits how much the pipe holds.
    private static readonly PipeOptions UnlimitedPipe = new(
        pauseWriterThreshold: 0, resumeWriterThreshold: 0, minimumSegmentSize: 2 * ReadSize,
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    private readonly Pipe pipe = new(UnlimitedPipe);
    private readonly MessageReader messageReader = new(maxFrameBytes);
    private readonly int maxPayloads = maxFrameBytes / MessageWriter.MinEntrySize;
    private Input.Receive[] receivedMessages = new Input.Receive[64];
    private int count;
    private bool hasBufferedFrames;

    /// <summary>Receives the requests of operators, and their replies. Without it they are skipped.</summary>
    public OperatorChannel? Operators { get; init; }

    /// <summary>Number of received bytes that are not decoded yet: an incomplete frame, or frames left for the next call.</summary>
    public long IncompleteFrameBytes { get; private set; }

    /// <summary>Number of bytes that the last call of <see cref="Read"/> received.</summary>
    public int BytesRead { get; private set; }

    /// <summary>Number of frames that the last call of <see cref="Read"/> decoded.</summary>
    public int FramesRead { get; private set; }

    /// <summary>The kind of the latest skipped message.</summary>
    public Option<Proto.Kind> LastUnknownKind { get; private set; }

    /// <summary>Number of messages that the last call of <see cref="Read"/> skipped, because this version does not know them.</summary>
    public int MessagesSkipped { get; private set; }

    /// <summary>
    /// Waits for data and decodes all complete frames. It stops early, and continues with the next call, when the decoded
    /// messages contain as many payloads as one frame may have: a few bytes can encode many equal payloads.
    /// </summary>
    /// <param name="received">The messages, in their order. Empty if no frame is complete.</param>
    /// <returns>False at the end of the stream.</returns>
    /// <exception cref="InvalidFrameException">A frame is too long, malformed or inconsistent.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="SocketException">The connection broke.</exception>
    /// <exception cref="ObjectDisposedException">This node closed the connection.</exception>
    public bool Read(out Seq<Input.Receive> received)
    {
        (received, FramesRead, MessagesSkipped, BytesRead) = ([], 0, 0, 0);
        if (!hasBufferedFrames)
        {
            BytesRead = stream.Read(pipe.Writer.GetMemory(ReadSize).Span);
            if (BytesRead == 0) return false;

            pipe.Writer.Advance(BytesRead);
            var flush = pipe.Writer.FlushAsync();
            if (!flush.IsCompleted) throw Unreachable.Case(flush);          // the pipe has no limit to wait for
        }

        hasBufferedFrames = false;
        if (pipe.Reader.TryRead(out var result)) received = ReadBufferedFrames(result.Buffer);
        return true;
    }

    /// <summary>Releases the memory of the pipe.</summary>
    public void Dispose()
    {
        pipe.Writer.Complete();
        pipe.Reader.Complete();
    }

    private Seq<Input.Receive> ReadBufferedFrames(ReadOnlySequence<byte> bytes)
    {
        var payloads = 0;
        while (!hasBufferedFrames
            && FrameHeader.TryReadFrame(ref bytes, maxFrameBytes, out var header, out var messageBytes, out var attachment))
        {
            if (header.Kind == Proto.Kind.Ping) continue;

            FramesRead++;
            if (messageReader.Read(header.Kind, messageBytes, attachment) is { } message)
            {
                Add(message);
                payloads += CountPayloads(message);
                hasBufferedFrames = payloads >= maxPayloads;
            }
            else if (header.Kind is Proto.Kind.OperatorRequest or Proto.Kind.OperatorReply && Operators is not null)
                Operators.OnReceived(sender, header.Kind, messageBytes);
            else (LastUnknownKind, MessagesSkipped) = (header.Kind, MessagesSkipped + 1);
        }

        IncompleteFrameBytes = bytes.Length;
        hasBufferedFrames &= IncompleteFrameBytes > 0;
        pipe.Reader.AdvanceTo(bytes.Start, hasBufferedFrames ? bytes.Start : bytes.End);
        var received = receivedMessages[..count].AsSeq();
        receivedMessages.AsSpan(0, count).Clear();
        count = 0;
        return received;
    }

    private static int CountPayloads(RaftMessage message) =>
        (message as RaftMessage.AppendEntries)?.Entries.Count ?? (message as RaftMessage.Forward)?.Proposals.Count ?? 0;

    private void Add(RaftMessage message)
    {
        if (count == receivedMessages.Length) System.Array.Resize(ref receivedMessages, 2 * count);
        receivedMessages[count++] = new(sender, message);
    }
}
