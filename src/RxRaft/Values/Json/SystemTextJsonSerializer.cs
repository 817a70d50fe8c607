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
/// for strings, and a local <see cref="DateTime"/> becomes one in UTC. Enums are written as names, and computed members are left out.
/// <see cref="FeatureLevelAttribute"/>, <see cref="StoredNameAttribute"/> and <see cref="RaftCacheAttribute"/> apply. Converters in the
/// options take precedence, but a <c>JsonStringEnumConverter</c> and the <c>DictionaryKeyPolicy</c> are ignored. So is
/// <c>[JsonIgnore]</c> on a property that can be set. The default of <c>MaxDepth</c> is 256.
/// As the serializer of a command, result or query, it also keeps local times,
/// <see cref="StringComparer.OrdinalIgnoreCase"/> and texts with half a surrogate pair. Thread-safe.
/// </remarks>
public sealed class SystemTextJsonSerializer<T> : ISerializer<T>, IMessageSerializer<T>, IPagedSerializer<T>
{
    private readonly JsonSerializerOptions given;
    private readonly JsonSerializerOptions extended;
    private readonly JsonForm form;

    /// <summary>One for each <see cref="ValueSource"/>, created at its first use.</summary>
    private readonly JsonTypeInfo<T>?[] contracts = new JsonTypeInfo<T>?[3];

    /// <summary>Reads the bytes without a mark; null unless the form is <see cref="JsonForm.Message"/>.</summary>
    private readonly SystemTextJsonSerializer<T>? plain;

    /// <summary>Null until the first value is written.</summary>
    private CopyCheck? copyCheck;

    /// <summary>Creates a serializer that writes the usual JSON.</summary>
    /// <param name="options">By default <see cref="JsonSerializerOptions.Default"/>.</param>
    public SystemTextJsonSerializer(JsonSerializerOptions? options = null) : this(StateJson.Freeze(options), JsonForm.Plain) { }

    private SystemTextJsonSerializer(JsonSerializerOptions given, JsonForm form, SystemTextJsonSerializer<T>? plain = null)
    {
        (this.given, this.form, this.plain) = (given, form, plain);
        extended = StateJson.Extend(given, form);
        if (form == JsonForm.State) copyCheck = CopyCheck.None;      // the node reads each snapshot back
    }

    /// <summary>The options from which the stored contract is read. The labels of a message are no part of it.</summary>
    internal JsonSerializerOptions Options => plain?.Options ?? extended;

    /// <summary>Whether it writes a state that can contain a table.</summary>
    internal bool HasTables => form == JsonForm.State && TableTypes.MayContainTable(typeof(T));

    bool IPagedSerializer<T>.HasPages => HasTables;

    /// <summary>Creates a serializer for states.</summary>
    /// <remarks>
    /// It also restores the class of a collection behind an interface, <see cref="StringComparer.OrdinalIgnoreCase"/>, JSON values, local
    /// times, and texts with half a surrogate pair. Its JSON has labels and escapes for that, which other readers do not understand.
    /// With a <c>ReferenceHandler</c> it writes no labels.
    /// </remarks>
    internal static SystemTextJsonSerializer<T> ForState(JsonSerializerOptions? options = null) =>
        new(StateJson.Freeze(options), JsonForm.State);

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">System.Text.Json cannot write the type.</exception>
    /// <exception cref="InvalidOperationException">The value is nested too deeply, or would be read back as another one.</exception>
    /// <remarks>If the declarations do not show that all members are restored, each value but a state is read back and compared.</remarks>
    public void Serialize(T value, IBufferWriter<byte> writer)
    {
        var check = copyCheck ??= JsonContractCheck.ChooseCopyCheck(typeof(T), Options);
        var copying = check == CopyCheck.None || value is null ? null : new CopyingWriter(writer);
        var notes = Write(value, copying ?? writer);
        if (copying is not null) RequireSameContent(value, Deserialize(copying.Copy), check);
        if (notes.UnwrittenComparers > 0) RequireSameComparers(value, notes);
    }

    /// <inheritdoc/>
    /// <exception cref="JsonException">
    /// The bytes are not valid JSON, or not of this type, or they lack a constructor parameter that is not nullable and has no default.
    /// </exception>
    /// <remarks>Unknown members are skipped.</remarks>
    public T Deserialize(ReadOnlyMemory<byte> bytes) => Read(bytes.Span, ValueSource.Storage);

    /// <inheritdoc/>
    /// <exception cref="JsonException">As for <see cref="Deserialize"/>.</exception>
    public T DeserializeSequence(ReadOnlySequence<byte> bytes) =>
        plain is null ? SinglePassJson.ReadDocument(bytes, GetContract(ValueSource.Storage)) : Deserialize(bytes.ToArray());

    T IMessageSerializer<T>.Read(ReadOnlyMemory<byte> bytes, ValueSource source) => Read(bytes.Span, source);

    ReadOnlyMemory<byte> IMessageSerializer<T>.ToPlain(ReadOnlyMemory<byte> bytes)
    {
        if (plain is null || !IsMarked(bytes.Span)) return bytes;

        var buffer = new ArrayBufferWriter<byte>(bytes.Length);
        plain.Write(Deserialize(bytes), buffer);
        return buffer.WrittenMemory;
    }

    bool IMessageSerializer<T>.IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes) =>
        given.MaxDepth == 0 && ValueDepth.Exceeds(bytes.Span, ValueDepth.AtLevel1);

    Action<IBufferWriter<byte>> IPagedSerializer<T>.SerializeWithPages(T value, IBufferWriter<byte> writer)
    {
        var pages = new SnapshotPages();
        SerializeState(value, writer, pages);
        return pages.WriteSection;
    }

    T IPagedSerializer<T>.DeserializeWithPages(ReadOnlySequence<byte> bytes, ReadOnlySequence<byte> pages) =>
        DeserializeWithPages(bytes, pages, known: null);

    /// <inheritdoc cref="SnapshotPagesReader.Read" path="/*[not(self::summary)]"/>
    internal T DeserializeWithPages(
        ReadOnlySequence<byte> json, ReadOnlySequence<byte> section, IReadOnlyDictionary<ulong, TableContent>? known)
    {
        var (tables, rest) = SnapshotPagesReader.Read(json, section, known);
        return tables.Fill(() => DeserializeSequence(rest));
    }

    /// <summary>Writes a state, and leaves its tables to a sink.</summary>
    internal void SerializeState(T value, IBufferWriter<byte> writer, TableSink tables) => Write(value, writer, tables);

    /// <summary>Writes a state without the rows of its tables, and returns the function that reads it back with the same rows.</summary>
    internal Func<ReadOnlySequence<byte>, T> SerializeWithoutRows(T value, IBufferWriter<byte> writer)
    {
        var tables = new TableHoles([]);
        SerializeState(value, writer, tables);
        return bytes => tables.Fill(() => DeserializeSequence(bytes));
    }

    /// <summary>Returns a serializer with the same options that writes <see cref="JsonForm.Message"/>.</summary>
    internal SystemTextJsonSerializer<T> ForMessages() => form == JsonForm.Plain ? new(given, JsonForm.Message, plain: this) : this;

    private static bool IsMarked(ReadOnlySpan<byte> json) => json is [.., MessageNotes.Mark];

    private static void RequireSameContent(T value, T copy, CopyCheck check)
    {
        if (ValueDifference.FindInCopy(value, copy, check, "value") is { } path)
            throw new SerializationLossException($"{path} is read back with another value: correct its JsonConverter, setter or "
                + "constructor, or add [JsonInclude] and a setter. If it is only a cache, mark it with [RaftCache]");
    }

    private JsonTypeInfo<T> GetContract(ValueSource source) =>
        contracts[(int)source] ??= StateJson.Restrict(extended, source).GetContract<T>();

    private T Read(ReadOnlySpan<byte> json, ValueSource source) =>
        plain is null || IsMarked(json) ? JsonSerializer.Deserialize(json, GetContract(source))! : plain.Read(json, source);

    private MessageNotes Write(T value, IBufferWriter<byte> writer, TableSink? tables = null)
    {
        MessageNotes notes;
        var outer = MessageNotes.Exchange(default);
        try
        {
            WriteJson(value, writer, tables);
        }
        finally
        {
            notes = MessageNotes.Exchange(outer);
        }

        if (form != JsonForm.Message) return default;

        if (notes.NeedsMark) writer.Write([MessageNotes.Mark]);
        return notes;
    }

    private void WriteJson(T value, IBufferWriter<byte> writer, TableSink? tables)
    {
        // Not disposed: Dispose flushes even after an exception, which may have come from the destination.
        var json = new Utf8JsonWriter(writer, new() { MaxDepth = int.MaxValue });
        var isState = form == JsonForm.State;
        var outer = tables is null ? default : TableSink.Exchange((json, tables));
        try
        {
            JsonSerializer.Serialize(json, value, GetContract(ValueSource.Storage));
        }
        catch (JsonException) when (json.CurrentDepth >= Options.MaxDepth)
        {
            throw new SerializationLossException(ValueDepth.DescribeExcess(value, isState ? "state" : "value", Options.MaxDepth));
        }
        catch (Exception failure) when (isState && failure is ArgumentException or NotSupportedException or SerializationLossException)
        {
            var path = UnwritableParts.Locate(value, Options, failure.GetType(), "state");
            throw new SerializationLossException($"{path} cannot be written: {failure.Message}", failure);
        }
        finally
        {
            if (tables is not null) TableSink.Exchange(outer);
        }

        json.Flush();
    }

    private void RequireSameComparers(T value, MessageNotes notes)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Write(value, buffer);
        var ofCopy = Write(Deserialize(buffer.WrittenMemory), new ArrayBufferWriter<byte>());
        if (ofCopy.UnwrittenComparers < notes.UnwrittenComparers)
            throw new SerializationLossException($"{typeof(T).GetPlainName()} has {notes.FirstUnwrittenComparer}, which is not restored: "
                + (given.ReferenceHandler is null
                    ? "declare it as a list, or use a Dictionary, a HashSet or an immutable one with StringComparer.OrdinalIgnoreCase"
                    : "use the default comparer, or remove the ReferenceHandler from the options of the state machine"));
    }
}
