using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace RxRaft.Protocol;

/// <summary>Writes and reads the numbers, blocks and texts of <see cref="ReplicatedStateFormat"/>.</summary>
internal static class SnapshotBytes
{
    public const int MaxNumberLength = 10;

    /// <summary>Writes a varint: 7 bits per byte, the low bits first.</summary>
    public static void WriteNumber(IBufferWriter<byte> writer, ulong value)
    {
        var bytes = writer.GetSpan(MaxNumberLength);
        var length = 0;
        for (; value >= 0x80; value >>= 7) bytes[length++] = unchecked((byte)(value | 0x80));
        bytes[length] = (byte)value;
        writer.Advance(length + 1);
    }

    /// <summary>Writes 8 bytes for each value, little-endian.</summary>
    public static void WriteFixed(IBufferWriter<byte> writer, params ReadOnlySpan<ulong> values)
    {
        var bytes = writer.GetSpan(values.Length * sizeof(ulong));
        for (var i = 0; i < values.Length; i++) BinaryPrimitives.WriteUInt64LittleEndian(bytes[(i * sizeof(ulong))..], values[i]);
        writer.Advance(values.Length * sizeof(ulong));
    }

    public static void WriteBlock(IBufferWriter<byte> writer, ReadOnlySpan<byte> block)
    {
        WriteNumber(writer, (ulong)block.Length);
        writer.Write(block);
    }

    /// <summary>Writes a block for <see cref="GetLastBlock"/>.</summary>
    public static void WriteLastBlock(IBufferWriter<byte> writer, Action<IBufferWriter<byte>> write)
    {
        var block = new CountingWriter(writer);
        write(block);
        WriteFixed(writer, (ulong)block.Count);
    }

    public static void WriteText(IBufferWriter<byte> writer, string text) => WriteBlock(writer, Encoding.UTF8.GetBytes(text));

    public static ulong ReadNumber(ref SequenceReader<byte> reader)
    {
        var value = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            Require(reader.TryRead(out var next) && shift < 64, "a snapshot is complete");
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return value;
        }
    }

    public static ulong ReadFixed(ref SequenceReader<byte> reader)
    {
        Require(reader.TryReadLittleEndian(out long value), "a snapshot is complete");
        return unchecked((ulong)value);
    }

    /// <summary>Returns a copy, to which a result may keep a reference.</summary>
    public static byte[] ReadBlock(ref SequenceReader<byte> reader) => ReadBytes(ref reader, length: ReadNumber(ref reader));

    /// <inheritdoc cref="ReadBlock"/>
    public static byte[] ReadBytes(ref SequenceReader<byte> reader, ulong length)
    {
        Require(length <= (ulong)reader.Remaining, "a snapshot is complete");
        var block = new byte[length];
        reader.TryCopyTo(block);
        reader.Advance(block.Length);
        return block;
    }

    /// <summary>Returns the block at the end. Its length follows it as a fixed number, because it was not known before.</summary>
    public static ReadOnlySequence<byte> GetLastBlock(ReadOnlySequence<byte> snapshot)
    {
        var end = snapshot.Length - sizeof(ulong);
        var trailer = new SequenceReader<byte>(snapshot.Slice(Math.Max(0, end)));
        var length = ReadFixed(ref trailer);
        Require(length <= (ulong)end, "a snapshot is complete");
        return snapshot.Slice(end - (long)length, (long)length);
    }

    public static string ReadText(ref SequenceReader<byte> reader) => Encoding.UTF8.GetString(ReadBlock(ref reader));
}

/// <summary>Counts the bytes that are written through it.</summary>
internal sealed class CountingWriter(IBufferWriter<byte> writer) : IBufferWriter<byte>
{
    public long Count { get; private set; }

    public void Advance(int count)
    {
        writer.Advance(count);
        Count += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => writer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => writer.GetSpan(sizeHint);
}
