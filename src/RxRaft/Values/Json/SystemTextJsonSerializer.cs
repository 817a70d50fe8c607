using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Serializes values as JSON in UTF-8 with System.Text.Json.</summary>
/// <remarks>
/// Uses a copy of the options that also supports tuples, dictionaries with typed keys, and these types of LanguageExt: <c>Option</c>,
/// <c>Either</c>, <c>Fin</c>, <c>Validation</c>, <c>Error</c>, <c>Seq</c>, <c>Arr</c>, <c>Lst</c>, <c>Set</c>, <c>HashSet</c>, <c>Map</c>
/// and <c>HashMap</c>. So that all machines read the same value, the sorted collections of .NET get <see cref="StringComparer.Ordinal"/>
/// for strings, and a local <see cref="DateTime"/> becomes one in UTC. Enums are written as names, and computed members are left out.
/// <see cref="FeatureLevelAttribute"/> and <see cref="StoredNameAttribute"/> apply. Converters in the options take precedence, but a
/// <c>JsonStringEnumConverter</c> and the <c>DictionaryKeyPolicy</c> are ignored. Thread-safe.
/// </remarks>
public sealed class SystemTextJsonSerializer<T> : ISerializer<T>, IRequestSerializer<T>
{
    private readonly bool isForState;

    /// <summary>Whether any value is compared with its copy. Null until the first one is written.</summary>
    private bool? readsBack;

    /// <summary>Creates a serializer for commands, results and queries. It writes the usual JSON.</summary>
    /// <param name="options">By default <see cref="JsonSerializerOptions.Default"/>.</param>
    public SystemTextJsonSerializer(JsonSerializerOptions? options = null) : this(options, isForState: false) { }

    private SystemTextJsonSerializer(JsonSerializerOptions? options, bool isForState)
    {
        Options = StateJson.Extend(StateJson.Freeze(options), isForState);
        this.isForState = isForState;
        if (isForState) readsBack = false;      // the node reads each snapshot back
    }

    internal JsonSerializerOptions Options { get; }

    private JsonTypeInfo<T> Contract => field ??= Options.GetContract<T>();

    private JsonTypeInfo<T> RequestContract => field ??= RequestReader.GetStrictOptions(Options).GetContract<T>();

    /// <summary>Creates a serializer for states.</summary>
    /// <remarks>
    /// It also restores the class of a collection behind an interface, <see cref="StringComparer.OrdinalIgnoreCase"/>, JSON values, and
    /// texts with half a surrogate pair. Its JSON has labels and escapes for that, which other readers do not understand.
    /// With a <c>ReferenceHandler</c> it writes no labels.
    /// </remarks>
    internal static SystemTextJsonSerializer<T> ForState(JsonSerializerOptions? options = null) => new(options, isForState: true);

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">System.Text.Json cannot write the type.</exception>
    /// <exception cref="InvalidOperationException">The value would be read back with another class or without a member.</exception>
    /// <remarks>If the declarations do not show that all members are restored, each value but a state is read back and compared.</remarks>
    public void Serialize(T value, IBufferWriter<byte> writer)
    {
        if (NeedsComparison(value)) WriteAndCompare(value, writer);
        else Write(value, writer);
    }

    /// <inheritdoc/>
    /// <exception cref="JsonException">
    /// The bytes are not valid JSON, or not of this type, or they lack a constructor parameter that is not nullable and has no default.
    /// </exception>
    /// <remarks>Unknown members are skipped.</remarks>
    public T Deserialize(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize(bytes.Span, Contract)!;

    /// <inheritdoc/>
    /// <exception cref="JsonException">As for <see cref="Deserialize"/>.</exception>
    public T DeserializeSequence(ReadOnlySequence<byte> bytes) => SinglePassJson.ReadDocument(bytes, Contract);

    T IRequestSerializer<T>.ReadRequest(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize(bytes.Span, RequestContract)!;

    private bool NeedsComparison(T value) => (readsBack ??= !JsonContractCheck.RestoresAllMembers(typeof(T), Options)) && value is not null;

    private void Write(T value, IBufferWriter<byte> writer)
    {
        // Not disposed: Dispose flushes even after an exception, which may have come from the destination.
        var json = new Utf8JsonWriter(writer);
        try
        {
            JsonSerializer.Serialize(json, value, Contract);
        }
        catch (Exception failure) when (isForState && failure is ArgumentException or NotSupportedException or SerializationLossException)
        {
            var path = UnwritableParts.Locate(value, Options, failure.GetType(), "state");
            throw new SerializationLossException($"{path} cannot be written: {failure.Message}", failure);
        }

        json.Flush();
    }

    /// <remarks>It does not ask <c>Equals</c>, because that of an entity compares only its id.</remarks>
    private void WriteAndCompare(T value, IBufferWriter<byte> writer)
    {
        var written = new CopyingWriter(writer);
        Write(value, written);
        if (ValueDifference.FindInContent(value, Deserialize(written.Copy), "value") is { } path)
            throw new SerializationLossException($"{path} is read back with another value: "
                + "add [JsonInclude] and a setter, or a JsonConverter. If it is only a cache, mark it with [JsonIgnore]");
    }
}
