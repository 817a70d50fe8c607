using System.Buffers.Binary;
using Google.Protobuf;

namespace RxRaft.Transport;

/// <summary>Reads the values that <see cref="ByteWriter"/> writes. Throws <see cref="InvalidFrameException"/> at invalid bytes.</summary>
/// <remarks>Safe for any input: reading always ends, and allocates no more memory than the length of the input justifies.</remarks>
/// <param name="bytes">The input. <see cref="ReadBytes"/> and <see cref="ReadBlock"/> return slices of it, not copies.</param>
internal class ByteReader(ReadOnlyMemory<byte> bytes)
{
    /// <summary>The number of bytes that were read. Set it back to read them again.</summary>
    public int Position { get; set; }

    /// <summary>The number of bytes that are not read yet.</summary>
    public int Remaining => bytes.Length - Position;

    /// <summary>Creates an exception for an error at the current position.</summary>
    public virtual Exception CreateException(string problem) =>
        new InvalidFrameException($"The attachment is invalid at byte {Position}: {problem}");

    public byte ReadByte() => ReadBytes(1).Span[0];

    /// <summary>Reads the next byte only if it equals <paramref name="expected"/>.</summary>
    public bool TryReadByte(byte expected)
    {
        var isNext = Remaining > 0 && bytes.Span[Position] == expected;
        if (isNext) Position++;
        return isNext;
    }

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32LittleEndian(ReadBytes(4).Span);

    public ulong ReadUInt64() => BinaryPrimitives.ReadUInt64LittleEndian(ReadBytes(8).Span);

    public ReadOnlyMemory<byte> ReadBytes(int count)
    {
        if (count > Remaining) throw CreateException($"{count - Remaining} of {count} bytes are missing");
        Position += count;
        return bytes.Slice(Position - count, count);
    }

    /// <summary>Reads a number of variable length, 1 to 10 bytes.</summary>
    public ulong ReadVarint()
    {
        var span = bytes.Span;
        var value = 0UL;
        for (var shift = 0; Position < span.Length; shift += 7)
        {
            var next = span[Position++];
            if (shift == 63 && next > 1) throw CreateException("a number has more than 64 bits");
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return value;
        }

        throw CreateException("a number is incomplete");
    }

    /// <summary>Reads the number of items that follow, and checks that so many can follow.</summary>
    /// <param name="minItemLength">The minimum length of an item, in bytes.</param>
    public int ReadCount(int minItemLength)
    {
        var count = ReadVarint();
        return count <= (ulong)(Remaining / minItemLength)
            ? (int)count
            : throw CreateException($"{count} items of at least {minItemLength} bytes, but only {Remaining} bytes are left");
    }

    /// <summary>Reads a length, and so many bytes.</summary>
    public ReadOnlyMemory<byte> ReadBlock() => ReadBytes(ReadCount(minItemLength: 1));

    /// <summary>Reads a block with a protobuf message, and converts it.</summary>
    public T ReadMessage<TMessage, T>(MessageParser<TMessage> parser, Func<TMessage, T> convert) where TMessage : IMessage<TMessage>
    {
        var block = ReadBlock();
        try
        {
            return convert(parser.ParseFrom(block.Span));
        }
        catch (Exception failure) when (failure is InvalidProtocolBufferException or InvalidFrameException)
        {
            throw CreateException($"a {typeof(TMessage).Name}: {failure.Message}");
        }
    }
}
