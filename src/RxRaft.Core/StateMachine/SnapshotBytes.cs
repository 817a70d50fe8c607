using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace RxRaft.Protocol;

/// <summary>Writes and reads the numbers, blocks and texts of <see cref="ReplicatedStateFormat"/>.</summary>
internal static class SnapshotBytes
{
    public static void WriteNumber(IBufferWriter<byte> writer, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(writer.GetSpan(sizeof(ulong)), value);
        writer.Advance(sizeof(ulong));
    }

    public static void WriteBlock(IBufferWriter<byte> writer, ReadOnlySpan<byte> block)
    {
        WriteNumber(writer, (ulong)block.Length);
        writer.Write(block);
    }

    public static void WriteText(IBufferWriter<byte> writer, string text) => WriteBlock(writer, Encoding.UTF8.GetBytes(text));

    public static ulong ReadNumber(ref ReadOnlyMemory<byte> bytes)
    {
        Require(bytes.Length >= sizeof(ulong), "a snapshot is complete");
        var value = BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span);
        bytes = bytes[sizeof(ulong)..];
        return value;
    }

    public static ReadOnlyMemory<byte> ReadBlock(ref ReadOnlyMemory<byte> bytes)
    {
        var length = ReadNumber(ref bytes);
        Require(length <= (ulong)bytes.Length, "a snapshot is complete");
        var block = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return block;
    }

    public static string ReadText(ref ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(ReadBlock(ref bytes).Span);
}
