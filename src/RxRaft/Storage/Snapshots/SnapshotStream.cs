using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>A read-only stream of the bytes of a snapshot.</summary>
/// <param name="length">The size of the snapshot.</param>
/// <param name="read">Returns all bytes of a range, given by its offset and length.</param>
/// <param name="release">Called once, when the stream is disposed.</param>
internal sealed class SnapshotStream(long length, Func<long, int, ReadOnlyMemory<byte>> read, Action? release = null) : Stream
{
    private int disposed;

    public SnapshotStream(ReadOnlyMemory<byte> bytes) : this(bytes.Length, (offset, count) => bytes.Slice((int)offset, count)) { }

    public override bool CanRead => Volatile.Read(ref disposed) == 0;

    public override bool CanSeek => CanRead;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    public override int Read(Span<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(!CanRead, this);
        var count = (int)Math.Min(buffer.Length, length - Position);
        if (count <= 0) return 0;

        read(Position, count).Span.CopyTo(buffer);
        Position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + (origin == SeekOrigin.Current ? Position : origin == SeekOrigin.End ? length : 0);

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0) release?.Invoke();
        base.Dispose(disposing);
    }
}
