using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>A serializer that reads answers more tolerantly than stored data: see <see cref="AnswerReader"/>.</summary>
internal interface IAnswerSerializer<out T>
{
    T ReadAnswer(ReadOnlyMemory<byte> bytes);
}

/// <summary>Reads what a node has serialized for a local or remote caller.</summary>
internal static class AnswerReader
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> TolerantOptions = [];

    /// <summary>Reads a result or a state that a node has sent, and skips the JSON members that this program does not know.</summary>
    /// <remarks>In commands and snapshots a node must refuse them, or its state would differ. A caller replicates nothing.</remarks>
    public static T ReadAnswer<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer is IAnswerSerializer<T> tolerant ? tolerant.ReadAnswer(bytes) : serializer.Deserialize(bytes);

    /// <summary>Returns a copy of read-only options that skips unknown members.</summary>
    public static JsonSerializerOptions GetTolerantOptions(JsonSerializerOptions options) =>
        TolerantOptions.GetValue(options, CreateTolerantCopy);

    private static JsonSerializerOptions CreateTolerantCopy(JsonSerializerOptions options) => new(options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
        TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(contract =>
        {
            if (contract.UnmappedMemberHandling is not null) contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip;
        }),
    };
}
