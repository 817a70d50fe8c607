using System.Buffers;

namespace RxRaft;

/// <summary>Keeps a copy of the bytes that it passes on. The destination gets them at once, so its limit can end a large value.</summary>
internal sealed class CopyingWriter(IBufferWriter<byte> destination) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> copy = new();

    public ReadOnlyMemory<byte> Copy => copy.WrittenMemory;

    public void Advance(int count)
    {
        copy.Advance(count);
        destination.Write(copy.WrittenSpan[^count..]);
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => copy.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => copy.GetSpan(sizeHint);
}
