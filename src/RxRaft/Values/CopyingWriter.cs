using System.Buffers;

namespace RxRaft;

/// <summary>Keeps a copy of the bytes that it passes on. The destination gets them at once, so it can enforce a size limit.</summary>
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
