using System.Buffers;

namespace RxRaft.Samples.KeyValue;

/// <summary>Writes the binary format of log entries and snapshots. <see cref="BinaryDecoder"/> reads it.</summary>
internal static class BufferWriterExtensions
{
    /// <summary>Writes a variable-length integer: groups of 7 bits, the lowest first.</summary>
    public static void WriteUnsigned(this IBufferWriter<byte> writer, ulong number)
    {
        var span   = writer.GetSpan(10);
        var length = 0;
        for (; number >= 0x80; number >>= 7) span[length++] = (byte)(number | 0x80);
        span[length++] = (byte)number;
        writer.Advance(length);
    }

    /// <summary>Writes a variable-length integer in zigzag encoding: numbers near 0 are short, also negative ones.</summary>
    public static void WriteSigned(this IBufferWriter<byte> writer, long number) =>
        writer.WriteUnsigned((ulong)((number << 1) ^ (number >> 63)));

    public static void WriteByte(this IBufferWriter<byte> writer, byte value)
    {
        writer.GetSpan(1)[0] = value;
        writer.Advance(1);
    }

    /// <summary>Writes the length, then the content.</summary>
    public static void WriteBytes(this IBufferWriter<byte> writer, Bytes bytes)
    {
        writer.WriteUnsigned((ulong)bytes.Length);
        writer.Write(bytes.Span);
    }

    public static void WriteKey(this IBufferWriter<byte> writer, Key key) => writer.WriteBytes(key.Name);

    public static void WriteLifetime(this IBufferWriter<byte> writer, Lifetime lifetime)
    {
        writer.WriteByte(lifetime switch
        {
            Lifetime.Forever => 0,
            Lifetime.Unchanged => 1,
            Lifetime.For => 2,
            Lifetime.Until => 3,
        });
        if (lifetime is Lifetime.For(var milliseconds)) writer.WriteSigned(milliseconds);
        if (lifetime is Lifetime.Until(var time)) writer.WriteSigned(time);
    }
}
