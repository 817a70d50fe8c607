using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;

namespace RxRaft.Transport;

/// <summary>A growing buffer for the numbers and bytes of frames and files. Its array is reused. Not thread-safe.</summary>
/// <remarks>
/// It does not use <see cref="ArrayPool{T}.Shared"/>. In .NET 10 that keeps an array of each size for each thread (SharedArrayPool.cs),
/// and many threads send. A leader with a small heap ran out of memory that way, while a follower was catching up.
/// </remarks>
/// <param name="maxRetainedBytes">The largest array that <see cref="Clear"/> keeps.</param>
internal sealed class ByteWriter(int maxRetainedBytes = 1 << 20) : IBufferWriter<byte>
{
    private const int DefaultCapacity = 1 << 10;
    private const int MinFreeSpace = 256;
    private const int MaxVarintLength = 10;

    // With large commands the buffer grows and shrinks all the time. New arrays would each time need a full garbage collection.
    private readonly WeakReference<byte[]?> released = new(null);
    private byte[] bytes = GC.AllocateUninitializedArray<byte>(DefaultCapacity);

    /// <summary>The number of written bytes.</summary>
    public int Length { get; private set; }

    /// <summary>The written bytes. They can be changed.</summary>
    public Span<byte> Written => bytes.AsSpan(0, Length);

    public ReadOnlyMemory<byte> WrittenMemory => bytes.AsMemory(0, Length);

    /// <inheritdoc/>
    public void Advance(int count) => Length += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureFreeSpace(Math.Max(sizeHint, MinFreeSpace));
        return bytes.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Appends uninitialized bytes and returns them, to be filled.</summary>
    public Span<byte> Reserve(int count)
    {
        EnsureFreeSpace(count);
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
        EnsureFreeSpace(MaxVarintLength);
        var (destination, end) = (bytes, Length);
        for (; value >= 0x80; value >>= 7) destination[end++] = (byte)(value | 0x80);
        destination[end++] = (byte)value;
        Length = end;
    }

    /// <summary>Appends some bytes after their length.</summary>
    public void WriteBlock(ReadOnlySpan<byte> block)
    {
        WriteVarint((ulong)block.Length);
        WriteBytes(block);
    }

    /// <summary>Appends a protobuf message after its length.</summary>
    public void WriteMessage(IMessage message)
    {
        var length = message.CalculateSize();
        WriteVarint((ulong)length);
        message.WriteTo(Reserve(length));
    }

    /// <summary>Appends zeros until the length is a multiple of a number.</summary>
    public void PadToMultiple(int multiple) => Reserve((multiple - Length % multiple) % multiple).Clear();

    /// <summary>Removes all bytes after the first <paramref name="length"/>.</summary>
    public void Truncate(int length) => Length = length;

    /// <summary>Removes all bytes. A large array is left to the garbage collector, but reused until it is collected.</summary>
    public void Clear()
    {
        Length = 0;
        if (bytes.Length <= maxRetainedBytes) return;

        released.SetTarget(bytes);
        bytes = GC.AllocateUninitializedArray<byte>(DefaultCapacity);
    }

    private void EnsureFreeSpace(int count)
    {
        if (bytes.Length - Length < count) Grow(count);
    }

    private void Grow(int count)
    {
        if (count > System.Array.MaxLength - Length)
            throw new InvalidOperationException($"Cannot add {count} bytes to {Length} bytes: the maximum is {System.Array.MaxLength}");

        var needed = Length + count;
        var larger = released.TryGetTarget(out var spare) && spare.Length >= needed
            ? spare
            : GC.AllocateUninitializedArray<byte>((int)Math.Clamp(2L * bytes.Length, needed, System.Array.MaxLength));
        Written.CopyTo(larger);
        bytes = larger;
    }
}
