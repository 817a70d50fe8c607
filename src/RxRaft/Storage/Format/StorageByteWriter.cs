using System.Buffers.Binary;

namespace RxRaft.Storage;

/// <summary>A growing buffer for numbers and bytes that is reused.</summary>
internal sealed class StorageByteWriter
{
    private const int MaxRetainedBytes = 8 << 20;           // a larger array is released after use

    private const int MaxVarintLength = 10;

    private byte[] bytes = new byte[4096];

    /// <summary>The number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>The written bytes. They can be changed.</summary>
    public Span<byte> Written => bytes.AsSpan(0, Length);

    /// <summary>Removes all bytes.</summary>
    public void Clear()
    {
        Length = 0;
        if (bytes.Length > MaxRetainedBytes) Resize(4096);
    }

    /// <summary>Appends uninitialized bytes and returns them, to be filled.</summary>
    public Span<byte> Reserve(int count)
    {
        if (bytes.Length - Length < count) Grow(count);
        Length += count;
        return bytes.AsSpan(Length - count, count);
    }

    public void WriteByte(byte value) => Reserve(1)[0] = value;

    public void WriteBytes(ReadOnlySpan<byte> values) => values.CopyTo(Reserve(values.Length));

    public void WriteUInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Reserve(4), value);

    public void WriteUInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Reserve(8), value);

    /// <summary>Appends a number, 7 bits per byte, the low bits first. The highest bit is set if more bytes follow.</summary>
    public void WriteVarint(ulong value)
    {
        if (bytes.Length - Length < MaxVarintLength) Grow(MaxVarintLength);
        var (destination, end) = (bytes, Length);
        for (; value >= 0x80; value >>= 7) destination[end++] = (byte)(value | 0x80);
        destination[end++] = (byte)value;
        Length = end;
    }

    /// <summary>Appends zeros until the length is a multiple of a number.</summary>
    public void PadToMultiple(int multiple) => Reserve((multiple - Length % multiple) % multiple).Clear();

    private void Grow(int count)
    {
        if (count > System.Array.MaxLength - Length)
            throw new InvalidOperationException($"Cannot add {count} bytes to {Length} bytes: the maximum is {System.Array.MaxLength}");

        var capacity = Math.Max(2L * bytes.Length, (long)Length + count);
        Resize((int)Math.Min(System.Array.MaxLength, capacity));
    }

    // Not from a pool, which would keep all the smaller arrays as well.
    private void Resize(int capacity) => System.Array.Resize(ref bytes, capacity);
}
