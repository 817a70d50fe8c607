using System.Buffers;
using System.Buffers.Binary;

namespace RxRaft.Transport;

/// <summary>The header of a frame. raft.proto specifies its layout.</summary>
/// <param name="Kind">The kind of the message. May be an unknown value, sent by a later version.</param>
/// <param name="MessageLength">Length of the message, in bytes.</param>
/// <param name="AttachmentLength">Length of the attachment, in bytes.</param>
internal readonly record struct FrameHeader(Proto.Kind Kind, int MessageLength, int AttachmentLength)
{
    /// <summary>Length of the header itself, in bytes.</summary>
    public const int HeaderLength = 12;

    /// <summary>Length of the whole frame, in bytes, including this header.</summary>
    public int FrameLength => HeaderLength + MessageLength + AttachmentLength;

    /// <summary>Reads a header.</summary>
    /// <param name="bytes">At least <see cref="HeaderLength"/> bytes.</param>
    /// <param name="maxFrameBytes">Maximum length of the whole frame.</param>
    /// <exception cref="InvalidFrameException">The frame is longer.</exception>
    public static FrameHeader Read(ReadOnlySpan<byte> bytes, int maxFrameBytes)
    {
        var messageLength    = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        var attachmentLength = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        var frameLength      = HeaderLength + (long)messageLength + attachmentLength;
        if (frameLength > maxFrameBytes)
            throw new InvalidFrameException(
                ConnectionRejectionReason.FrameTooLarge, $"The frame has {frameLength} bytes: the maximum is {maxFrameBytes}");

        return new((Proto.Kind)BinaryPrimitives.ReadUInt16LittleEndian(bytes[8..]), (int)messageLength, (int)attachmentLength);
    }

    /// <summary>Reads the first frame of a buffer, if the buffer contains all of it.</summary>
    /// <param name="bytes">The received bytes. If a frame is read, it is removed from them.</param>
    /// <param name="maxFrameBytes">Maximum length of the whole frame.</param>
    /// <exception cref="InvalidFrameException">The frame is longer.</exception>
    public static bool TryReadFrame(
        ref ReadOnlySequence<byte> bytes, int maxFrameBytes, out FrameHeader header,
        out ReadOnlySequence<byte> message, out ReadOnlySequence<byte> attachment)
    {
        (header, message, attachment) = (default, default, default);
        if (bytes.Length < HeaderLength) return false;

        header = bytes.FirstSpan.Length >= HeaderLength
            ? Read(bytes.FirstSpan, maxFrameBytes)
            : ReadAcrossSegments(bytes, maxFrameBytes);
        if (bytes.Length < header.FrameLength) return false;

        message    = bytes.Slice(HeaderLength, header.MessageLength);
        attachment = bytes.Slice(HeaderLength + header.MessageLength, header.AttachmentLength);
        bytes      = bytes.Slice(header.FrameLength);
        return true;
    }

    /// <summary>Writes the header to the first <see cref="HeaderLength"/> bytes of a span.</summary>
    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, (uint)MessageLength);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[4..], (uint)AttachmentLength);
        BinaryPrimitives.WriteUInt16LittleEndian(destination[8..], (ushort)Kind);
        BinaryPrimitives.WriteUInt16LittleEndian(destination[10..], 0);
    }

    private static FrameHeader ReadAcrossSegments(in ReadOnlySequence<byte> bytes, int maxFrameBytes)
    {
        Span<byte> copy = stackalloc byte[HeaderLength];
        bytes.Slice(0, HeaderLength).CopyTo(copy);
        return Read(copy, maxFrameBytes);
    }
}
