using Google.Protobuf;

namespace RxRaft;

/// <summary>Converts a client's values for the messages of client.proto.</summary>
internal static class SerializerExtensions
{
    /// <exception cref="ArgumentException">The serializer has thrown the inner exception.</exception>
    public static ByteString ToByteString<T>(this ISerializer<T> serializer, T value, string parameterName)
    {
        try
        {
            return serializer.SerializeForFrame(value, int.MaxValue);
        }
        catch (Exception failure)
        {
            throw new ArgumentException($"The {parameterName} cannot be serialized: {failure.Message}", parameterName, failure);
        }
    }

    /// <inheritdoc cref="SerializationBuffer.Serialize"/>
    public static ByteString SerializeForFrame<T>(this ISerializer<T> serializer, T value, int maxFrameBytes) =>
        UnsafeByteOperations.UnsafeWrap(SerializationBuffer.Serialize(serializer, value, maxFrameBytes));
}
