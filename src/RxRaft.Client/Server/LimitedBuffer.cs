using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>Serializes a value for one frame, and stops a serializer early if the value is much larger.</summary>
internal sealed class LimitedBuffer : IBufferWriter<byte>
{
    /// <summary>Room for the frame's header and the other fields of a message.</summary>
    public const int EnvelopeBytes = 128;

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly int maxFrameBytes;

    private LimitedBuffer(int maxFrameBytes) => this.maxFrameBytes = maxFrameBytes;

    /// <exception cref="InvalidOperationException">The value does not fit.</exception>
    public static ByteString Serialize(int maxFrameBytes, Action<IBufferWriter<byte>> write)
    {
        var limited = new LimitedBuffer(maxFrameBytes);
        write(limited);
        return UnsafeByteOperations.UnsafeWrap(limited.buffer.WrittenMemory);
    }

    public void Advance(int count)
    {
        if ((long)buffer.WrittenCount + count > maxFrameBytes - EnvelopeBytes)
            throw new InvalidOperationException($"it does not fit into MaxFrameBytes, {maxFrameBytes}: ask for less, or raise that limit");
        buffer.Advance(count);
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => buffer.GetSpan(sizeHint);
}
