using System.Buffers;

namespace RxRaft.Transport;

/// <summary>A growing buffer of encoded frames that are to be sent. Its array is reused.</summary>
/// <remarks>
/// It does not use <see cref="ArrayPool{T}.Shared"/>. In .NET 10 that keeps an array of each size for each thread (SharedArrayPool.cs),
/// and many threads send. A leader with a small heap ran out of memory that way, while a follower was catching up.
/// </remarks>
internal sealed class SendBuffer : IBufferWriter<byte>
{
    private const int DefaultCapacity = 1 << 10;
    private const int MaxRetainedBytes = 1 << 20;
    private const int MinFreeSpace = 256;

    // With large commands the buffer grows and shrinks all the time. New arrays would each time need a full garbage collection.
    private readonly WeakReference<byte[]?> released = new(null);
    private byte[] bytes = GC.AllocateUninitializedArray<byte>(DefaultCapacity);

    /// <summary>Number of written bytes.</summary>
    public int Count { get; private set; }

    /// <summary>The written bytes.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => bytes.AsMemory(0, Count);

    /// <summary>A part of the written bytes, which can be overwritten.</summary>
    public Span<byte> this[Range range] => bytes.AsSpan(0, Count)[range];

    /// <inheritdoc/>
    public void Advance(int count) => Count += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureFreeSpace(sizeHint);
        return bytes.AsMemory(Count);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureFreeSpace(sizeHint);
        return bytes.AsSpan(Count);
    }

    /// <summary>Appends a copy of some bytes.</summary>
    public void Append(ReadOnlyMemory<byte> source)
    {
        source.Span.CopyTo(GetSpan(source.Length));
        Advance(source.Length);
    }

    /// <summary>Removes all bytes after the first <paramref name="count"/>.</summary>
    public void Truncate(int count) => Count = count;

    /// <summary>Removes all bytes. An array larger than 1 MiB is left to the garbage collector, but reused until it is collected.</summary>
    public void Clear()
    {
        Count = 0;
        if (bytes.Length <= MaxRetainedBytes) return;

        released.SetTarget(bytes);
        bytes = GC.AllocateUninitializedArray<byte>(DefaultCapacity);
    }

    /// <summary>Removes the oldest droppable frames, until the remaining bytes do not exceed a limit.</summary>
    /// <returns>Number of removed frames.</returns>
    public int DropOldestFrames(Func<Proto.Kind, bool> isDroppable, int maxRemainingBytes)
    {
        var (source, destination, dropped, remaining) = (0, 0, 0, Count);
        while (source < Count)
        {
            var header = FrameHeader.Read(bytes.AsSpan(source), int.MaxValue);
            if (remaining > maxRemainingBytes && isDroppable(header.Kind))
            {
                dropped++;
                remaining -= header.FrameLength;
            }
            else
            {
                bytes.AsSpan(source, header.FrameLength).CopyTo(bytes.AsSpan(destination));
                destination += header.FrameLength;
            }

            source += header.FrameLength;
        }

        Count = destination;
        return dropped;
    }

    private void EnsureFreeSpace(int sizeHint)
    {
        var needed = Count + Math.Max(sizeHint, MinFreeSpace);
        if (needed <= bytes.Length) return;

        var larger = released.TryGetTarget(out var spare) && spare.Length >= needed
            ? spare
            : GC.AllocateUninitializedArray<byte>(Math.Max(needed, 2 * bytes.Length));
        WrittenMemory.CopyTo(larger);
        bytes = larger;
    }
}
