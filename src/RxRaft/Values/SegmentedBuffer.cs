using System.Buffers;

namespace RxRaft;

/// <summary>Collects serialized bytes without one large array. Above a limit it only counts them. Not thread-safe.</summary>
internal sealed class SegmentedBuffer(long maxBytes) : IBufferWriter<byte>
{
    private const int BlockBytes = 64 << 10;

    private Segment? first, last;
    private byte[] block = [];
    private int used;

    public long Length { get; private set; }

    /// <summary>Returns all bytes; null if there are more than the limit.</summary>
    public ReadOnlySequence<byte>? Complete()
    {
        EndBlock();
        return last is null ? null : new(first!, 0, last, last.Memory.Length);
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
        last = Length > maxBytes ? null : new(block.AsMemory(0, used), previous: last);
        first = last is null ? null : first ?? last;
        (block, used) = ([], 0);
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> bytes, Segment? previous)
        {
            Memory = bytes;
            if (previous is null) return;

            RunningIndex = previous.RunningIndex + previous.Memory.Length;
            previous.Next = this;
        }
    }
}
