using System.Buffers;

namespace RxRaft;

internal static class SerializedBytes
{
    public static ReadOnlyMemory<byte> ToBytes<T>(this ISerializer<T> serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, buffer);
        return buffer.WrittenMemory;
    }
}
