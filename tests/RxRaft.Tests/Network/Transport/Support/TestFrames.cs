using System.Buffers;
using System.Collections.Generic;

namespace RxRaft.Tests;

/// <summary>Encodes messages as frames, and decodes frames.</summary>
internal static class TestFrames
{
    public const int MaxFrameBytes = 4 << 20;

    /// <summary>Encodes each message as a frame, one after the other.</summary>
    public static byte[] Encode(params IEnumerable<RaftMessage> messages)
    {
        var (buffer, writer) = (new ByteWriter(), new MessageWriter(MaxFrameBytes));
        foreach (var message in messages) Assert.True(writer.TryWrite(message, buffer));
        return buffer.WrittenMemory.ToArray();
    }

    /// <summary>Encodes any protobuf message as a frame, also an invalid one.</summary>
    public static byte[] Encode(Proto.Kind kind, Google.Protobuf.IMessage message, params byte[] attachment)
    {
        var buffer = new ByteWriter();
        MessageWriter.WritePlainMessage(kind, message, buffer);
        new FrameHeader(kind, buffer.Length - FrameHeader.HeaderLength, attachment.Length).Write(buffer.Written);
        buffer.Write(attachment);
        return buffer.WrittenMemory.ToArray();
    }

    /// <summary>Encodes a message of a kind that this version may not know.</summary>
    public static byte[] Encode(ushort kind, Google.Protobuf.IMessage message, params byte[] attachment) =>
        Encode((Proto.Kind)kind, message, attachment);

    /// <summary>Decodes all complete frames. The result has null for each message that this version does not know.</summary>
    public static List<RaftMessage?> Decode(in ReadOnlySequence<byte> bytes)
    {
        var (remaining, reader, messages) = (bytes, new MessageReader(MaxFrameBytes), new List<RaftMessage?>());
        while (FrameHeader.TryReadFrame(ref remaining, MaxFrameBytes, out var header, out var message, out var attachment))
            messages.Add(reader.Read(header.Kind, message, attachment));
        return messages;
    }

    public static List<RaftMessage?> Decode(byte[] bytes) => Decode(new ReadOnlySequence<byte>(bytes));

    /// <summary>Splits an array into segments, as received bytes may lie in memory.</summary>
    public static ReadOnlySequence<byte> Split(byte[] bytes, int segmentSize)
    {
        var first = new Segment(bytes.AsMemory(0, Math.Min(segmentSize, bytes.Length)), 0);
        var last  = first;
        for (var start = segmentSize; start < bytes.Length; start += segmentSize)
            last = last.Append(bytes.AsMemory(start, Math.Min(segmentSize, bytes.Length - start)));
        return new(first, 0, last, last.Memory.Length);
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> bytes, long start) => (Memory, RunningIndex) = (bytes, start);

        public Segment Append(ReadOnlyMemory<byte> bytes)
        {
            var next = new Segment(bytes, RunningIndex + Memory.Length);
            Next = next;
            return next;
        }
    }
}
