using System.Buffers;
using System.Collections.Generic;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Serializes values as JSON in UTF-8 with System.Text.Json.</summary>
/// <remarks>
/// Uses a copy of the options that also supports tuples, dictionaries with typed keys, and these types of LanguageExt: <c>Option</c>,
/// <c>Either</c>, <c>Fin</c>, <c>Validation</c>, <c>Error</c>, <c>Seq</c>, <c>Arr</c>, <c>Lst</c>, <c>Set</c>, <c>HashSet</c>, <c>Map</c>
/// and <c>HashMap</c>. So that all machines read the same value, the sorted collections of .NET get <see cref="StringComparer.Ordinal"/>
/// for strings, and a local <see cref="DateTime"/> becomes one in UTC. Converters in the options take precedence. Thread-safe.
/// </remarks>
public sealed class SystemTextJsonSerializer<T> : ISerializer<T>, IAnswerSerializer<T>
{
    /// <summary>Whether any value is compared with its copy. Null until the first one is written.</summary>
    private bool? readsBack;

    /// <summary>Creates a serializer for commands, results and queries. It writes the usual JSON.</summary>
    /// <param name="options">By default <see cref="JsonSerializerOptions.Default"/>.</param>
    public SystemTextJsonSerializer(JsonSerializerOptions? options = null) : this(options, isForState: false) { }

    private SystemTextJsonSerializer(JsonSerializerOptions? options, bool isForState)
    {
        Options = StateJson.Extend(StateJson.Freeze(options), isForState);
        if (isForState) readsBack = false;      // the node reads each snapshot back
    }

    internal JsonSerializerOptions Options { get; }

    /// <summary>Null unless this is the serializer of a state machine's states.</summary>
    private Func<IEnumerable<T>>? GetInitialStates { get; init; }

    private JsonSerializerOptions OptionsWithoutRequirements => UnknownMembers.Reject(Options);

    private JsonTypeInfo<T> Contract => field ??= Options.GetContract<T>();

    private JsonTypeInfo<T> ReadContract => field ??= ReadOptions.GetContract<T>();

    private JsonTypeInfo<T> AnswerContract => field ??= AnswerReader.GetTolerantOptions(Options).GetContract<T>();

    private JsonSerializerOptions ReadOptions => GetInitialStates is null
        ? MissingMembers.Reject(OptionsWithoutRequirements)
        : MissingMembers.Reject(OptionsWithoutRequirements, GetInitialStates());

    /// <summary>Creates a serializer for states.</summary>
    /// <remarks>
    /// It also restores the class of a collection behind an interface, <see cref="StringComparer.OrdinalIgnoreCase"/>, JSON values, and
    /// texts with half a surrogate pair. Its JSON has labels and escapes for that, which other readers do not understand.
    /// With a <c>ReferenceHandler</c> it writes no labels.
    /// </remarks>
    internal static SystemTextJsonSerializer<T> ForState(
        JsonSerializerOptions? options = null, Func<IEnumerable<T>>? getInitialStates = null) =>
        new(options, isForState: true) { GetInitialStates = getInitialStates };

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
    /// The bytes are not valid JSON, or not of this type, or they contain an unknown member whose value is not null. Or they lack a
    /// member that is always written, is not nullable, and has no default value in the constructor.
    /// </exception>
    public T Deserialize(ReadOnlyMemory<byte> bytes) =>
        Read(bytes, static (data, contract) => JsonSerializer.Deserialize(data.Span, contract)!);

    /// <inheritdoc/>
    /// <exception cref="JsonException">As for <see cref="Deserialize"/>.</exception>
    public T DeserializeSequence(ReadOnlySequence<byte> bytes) => Read(bytes, SinglePassJson.ReadDocument);

    T IAnswerSerializer<T>.ReadAnswer(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize(bytes.Span, AnswerContract)!;

    private bool NeedsComparison(T value) => (readsBack ??= !JsonContractCheck.RestoresAllMembers(typeof(T), Options)) && value is not null;

    private void Write(T value, IBufferWriter<byte> writer)
    {
        // Not disposed: Dispose flushes even after an exception, which may have come from the destination.
        var json = new Utf8JsonWriter(writer);
        JsonSerializer.Serialize(json, value, Contract);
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

    private T Read<TBytes>(TBytes bytes, Func<TBytes, JsonTypeInfo<T>, T> read)
    {
        try
        {
            return read(bytes, ReadContract);
        }
        catch (JsonException failure)
        {
            // A missing member has no exception of its own. All other faults of the JSON are thrown again here.
            try
            {
                read(bytes, OptionsWithoutRequirements.GetContract<T>());
            }
            catch (Exception other) when (other is NullReferenceException or ArgumentException)
            {
                // A constructor has refused the null of the missing member.
            }

            throw MissingMembers.Explain(failure);
        }
    }
}
