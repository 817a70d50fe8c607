using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Reads a large document in one pass.</summary>
/// <remarks>
/// In System.Text.Json 10, <c>JsonSerializer.Deserialize(ref reader)</c> first scans to the end of the value. So a state would be read from
/// its file once more for its root, and again for its dictionary. The converters themselves do not scan, but their errors have no path.
/// After an error, the document is therefore read again in the usual way.
/// </remarks>
internal sealed class SinglePassJson : IJsonTypeInfoResolver
{
    /// <summary>A converter of System.Text.Json asks the options for its contract, so the options must know these.</summary>
    private static readonly ConcurrentDictionary<Type, Func<JsonSerializerOptions, JsonTypeInfo>> OwnContracts = new();

    [ThreadStatic]
    private static bool isActive;

    /// <summary>Whether this thread is within the first attempt of <see cref="ReadDocument"/>.</summary>
    public static bool IsActive => isActive;

    /// <summary>Lets all extended options resolve a type of RxRaft, also without reflection.</summary>
    public static void AddContract<T>(Func<JsonSerializerOptions, JsonTypeInfo<T>> create) => OwnContracts.TryAdd(typeof(T), create);

    /// <exception cref="JsonException">The bytes are not one value of this type.</exception>
    public static T ReadDocument<T>(ReadOnlySequence<byte> bytes, JsonTypeInfo<T> contract)
    {
        try
        {
            return Read(bytes, contract, isSinglePass: true);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or FormatException or NotSupportedException)
        {
            return Read(bytes, contract, isSinglePass: false);
        }
    }

    /// <summary>Reads the object or array that begins at the current token. The contract must be that of its options.</summary>
    public static T ReadValue<T>(ref Utf8JsonReader reader, JsonTypeInfo<T> contract) =>
        ((JsonConverter<T>)contract.Converter).Read(ref reader, typeof(T), contract.Options)!;

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        OwnContracts.TryGetValue(type, out var create) ? create(options) : null;

    private static T Read<T>(ReadOnlySequence<byte> bytes, JsonTypeInfo<T> contract, bool isSinglePass)
    {
        // A converter that is called directly finds no contracts in options that have never been used.
        var options = contract.Options;
        options.MakeReadOnly();
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions
        {
            AllowTrailingCommas = options.AllowTrailingCommas,
            CommentHandling = options.ReadCommentHandling,
            MaxDepth = options.MaxDepth,
        });

        // Only the serializer checks that a converter of the application has read its whole value.
        var isKnown = contract.Kind != JsonTypeInfoKind.None || CollectionConverters.Contains(contract.Converter);
        var wasActive = isActive;
        isActive = isSinglePass;
        try
        {
            var isComposite = reader.Read() && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
            var value = isSinglePass && isKnown && isComposite
                ? ReadValue(ref reader, contract)
                : JsonSerializer.Deserialize(ref reader, contract)!;
            return reader.Read() ? throw new JsonException("More JSON follows the value") : value;
        }
        finally
        {
            isActive = wasActive;
        }
    }
}
