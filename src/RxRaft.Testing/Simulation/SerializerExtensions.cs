using System.Buffers;

namespace RxRaft.Testing;

internal static class SerializerExtensions
{
    public static ReadOnlyMemory<byte> ToBytes<T>(this ISerializer<T> serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, buffer);
        return buffer.WrittenMemory;
    }
}
