using System.Buffers;
using System.IO;

namespace RxRaft.Storage;

/// <summary>Reads the seekable stream of a snapshot.</summary>
internal static class SnapshotStreamExtensions
{
    /// <summary>Reads all bytes of a range.</summary>
    public static byte[] ReadRange(this Stream stream, long offset, int length)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        stream.Position = offset;
        stream.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>Returns the whole stream as a sequence that reads each segment when it is used. Not thread-safe.</summary>
    /// <remarks>
    /// System.Text.Json can read streams too, but then buffers the whole JSON of a value with a custom converter, as most collections
    /// of a state have. A sequence lets it go back instead.
    /// </remarks>
    public static ReadOnlySequence<byte> AsLazySequence(this Stream stream)
    {
        var cache = new BlockCache(stream);
        var first = new Segment(cache, offset: 0);
        var last = first;
        while (last.End < stream.Length) last = last.Append(new(cache, last.End));
        return new(first, 0, last, last.Memory.Length);
    }

    /// <summary>Keeps the last few blocks. Each has an array of its own, so a span stays valid when its block is dropped.</summary>
    private sealed class BlockCache(Stream stream)
    {
        private readonly (long Offset, byte[]? Bytes)[] blocks = new (long, byte[]?)[8];

        public int GetLength(long offset) => (int)Math.Min(SnapshotChecksums.BlockSize, stream.Length - offset);

        public byte[] Get(long offset)
        {
            ref var block = ref blocks[offset / SnapshotChecksums.BlockSize % blocks.Length];
            if (block.Bytes is null || block.Offset != offset) block = (offset, stream.ReadRange(offset, GetLength(offset)));
            return block.Bytes!;
        }
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(BlockCache cache, long offset) => (RunningIndex, Memory) = (offset, new LazyMemory(cache, offset).Memory);

        public long End => RunningIndex + Memory.Length;

        public Segment Append(Segment next) => (Segment)(Next = next);
    }

    private sealed class LazyMemory(BlockCache cache, long offset) : MemoryManager<byte>
    {
        public override Memory<byte> Memory => CreateMemory(cache.GetLength(offset));

        public override Span<byte> GetSpan() => cache.Get(offset);

        public override MemoryHandle Pin(int elementIndex = 0) => cache.Get(offset).AsMemory(elementIndex).Pin();

        public override void Unpin() { }

        protected override void Dispose(bool disposing) { }
    }
}
