using System.Buffers;

namespace RxRaft;

/// <summary>Shows whether a value can be serialized, without the memory for its bytes.</summary>
internal sealed class DiscardingWriter : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> buffer = new(16 << 10);

    public void Advance(int count) { }

    public Memory<byte> GetMemory(int sizeHint = 0) => buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => buffer.GetSpan(sizeHint);
}
