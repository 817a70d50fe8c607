using System.Threading;

namespace RxRaft;

/// <summary>The area of <see cref="IStorage.WriteDigests"/> in memory. Thread-safe.</summary>
internal sealed class InMemoryDigests
{
    private readonly Lock gate = new();
    private byte[] area = [];

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        lock (gate)
        {
            var end = (int)offset + bytes.Length;
            if (end > area.Length) System.Array.Resize(ref area, end + end / 4);
            bytes.CopyTo(area.AsSpan((int)offset));
        }
    }

    public int Read(long offset, Span<byte> destination)
    {
        lock (gate)
        {
            var start = (int)Math.Min(offset, area.Length);
            var count = Math.Min(destination.Length, area.Length - start);
            area.AsSpan(start, count).CopyTo(destination);
            return count;
        }
    }
}
