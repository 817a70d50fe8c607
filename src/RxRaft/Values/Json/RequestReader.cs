using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A serializer that reads requests more strictly than stored data: see <see cref="RequestReader"/>.</summary>
internal interface IRequestSerializer<out T>
{
    T ReadRequest(ReadOnlyMemory<byte> bytes);
}

/// <summary>Reads what a client has serialized for a node.</summary>
internal static class RequestReader
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> StrictOptions = [];

    /// <summary>Reads a command or an argument, and refuses the JSON members that this program does not know.</summary>
    /// <remarks>Stored data follows the contract of the cluster, but nothing has checked the contract of a client.</remarks>
    public static T ReadRequest<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer is IRequestSerializer<T> strict ? strict.ReadRequest(bytes) : serializer.Deserialize(bytes);

    /// <summary>Returns a copy of read-only options that refuses unknown members.</summary>
    public static JsonSerializerOptions GetStrictOptions(JsonSerializerOptions options) =>
        StrictOptions.GetValue(options, static tolerant => new(tolerant) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow });
}
