using System.Buffers;

namespace RxRaft;

/// <summary>Collects serialized bytes without one large array. Above a limit it only counts them. Not thread-safe.</summary>
internal sealed class SegmentedBuffer(long maxBytes) : IBufferWriter<byte>
{
    private const int BlockBytes = 64 << 10;

    private SequenceBuilder? blocks = new();        // null above the limit
    private byte[] block = [];
    private int used;

    public long Length { get; private set; }

    /// <summary>Returns all bytes; null if there are more than the limit.</summary>
    public ReadOnlySequence<byte>? Complete()
    {
        EndBlock();
        return blocks?.ToSequence();
    }

    public void Advance(int count) => (Length, used) = (Length + count, used + count);

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (block.Length - used < Math.Max(1, sizeHint))
        {
            if (used > 0) EndBlock();
            block = new byte[Math.Max(BlockBytes, sizeHint)];
        }

        return block.AsMemory(used);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private void EndBlock()
    {
        if (Length > maxBytes) blocks = null;
        blocks?.Add(block.AsMemory(0, used));
        (block, used) = ([], 0);
    }
}
