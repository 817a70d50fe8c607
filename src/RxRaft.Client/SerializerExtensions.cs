using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>Serializes values for the messages of client.proto.</summary>
internal static class SerializerExtensions
{
    public static ByteString ToByteString<T>(this ISerializer<T> serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, buffer);
        return UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory);
    }
}
