using System.Collections.Generic;

namespace RxRaft.Transport;

/// <summary>Turns the frames of one connection from a peer into inputs of the node, and counts them. Not thread-safe.</summary>
/// <param name="sender">The peer.</param>
/// <param name="maxFrameBytes">The maximum size of a frame.</param>
/// <param name="monitor">Counts the frames.</param>
/// <param name="operators">Gets the requests of operators, and their replies.</param>
internal sealed class MessageDecoder(NodeId sender, int maxFrameBytes, TransportMonitor monitor, OperatorChannel operators)
{
    private readonly MessageReader reader = new(maxFrameBytes);
    private readonly List<Input.Receive> messages = [];
    private bool hasReportedUnknownKind;

    public NodeId Sender => sender;

    /// <summary>Whether the latest call of <see cref="Decode"/> has stopped early.</summary>
    public bool HasLeftFrames { get; private set; }

    /// <summary>Takes the complete frames, and returns their messages in order.</summary>
    /// <remarks>It stops early when they have as many payloads as one frame may have: decoding multiplies their size.</remarks>
    /// <exception cref="InvalidFrameException">A frame is too long, malformed or inconsistent.</exception>
    public Seq<Input.Receive> Decode(FrameBuffer frames)
    {
        var (payloadsLeft, frameCount, byteCount) = (maxFrameBytes / MessageWriter.MinEntrySize, 0, 0);
        while (payloadsLeft > 0 && frames.TryTake(maxFrameBytes, out var frame))
        {
            byteCount += frame.Header.FrameLength;
            if (frame.Header.Kind == Proto.Kind.Ping) continue;

            frameCount++;
            if (ReadMessage(frame) is not { } message) continue;

            messages.Add(new(sender, message));
            payloadsLeft -= MessageWriter.CountPayloads(message);
        }

        HasLeftFrames = payloadsLeft <= 0 && !frames.IsEmpty;
        monitor.CountReceived(frameCount, byteCount);
        var decoded = messages.ToArray();
        messages.Clear();
        return decoded.AsSeq();
    }

    /// <returns>Null if the frame is not for the node.</returns>
    private RaftMessage? ReadMessage(in Frame frame)
    {
        var kind = frame.Header.Kind;
        if (reader.Read(kind, frame.Message, frame.Attachment) is { } message) return message;

        if (kind is Proto.Kind.OperatorRequest or Proto.Kind.OperatorReply) operators.OnReceived(sender, kind, frame.Message);
        else Skip(kind);
        return null;
    }

    private void Skip(Proto.Kind kind)
    {
        monitor.CountSkipped();
        if (!hasReportedUnknownKind) monitor.Report(new TransportEvent.UnknownMessageSkipped(sender, (int)kind));
        hasReportedUnknownKind = true;
    }
}
