using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace RxRaft;

/// <summary>Converts a client's values to and from the messages of client.proto.</summary>
internal static class SerializerExtensions
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> TolerantOptions = [];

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

    /// <summary>Reads a result or a state that a node has sent, and skips the JSON members that this program does not know.</summary>
    /// <remarks>A node must refuse them, because its state would differ from that of its peers. A client replicates nothing.</remarks>
    public static T ReadAnswer<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer is SystemTextJsonSerializer<T> json
            ? StateJson.Read(bytes.Span, TolerantOptions.GetValue(json.Options, CreateTolerantCopy).GetContract<T>())
            : serializer.Deserialize(bytes);

    private static JsonSerializerOptions CreateTolerantCopy(JsonSerializerOptions options) => new(options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
        TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(contract =>
        {
            if (contract.UnmappedMemberHandling is not null) contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip;
        }),
    };
}
