using System.Buffers;
using System.Collections.Generic;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Converts single entries of a dictionary: the members of an object or, if the keys cannot be names, pairs in an array.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class JsonEntries<TKey, TValue>(JsonSerializerOptions options) where TKey : notnull
{
    private bool? areKeysNames;

    /// <summary>Whether a dictionary without entries is an object.</summary>
    public bool MayKeysBeNames =>
        FallbackContracts.IsScalar(typeof(TKey)) || Key is { Kind: JsonTypeInfoKind.None, Converter: JsonConverter<TKey> };

    private JsonTypeInfo<TKey> Key => field ??= options.GetContract<TKey>();

    private JsonTypeInfo<TValue> Value => field ??= options.GetContract<TValue>();

    private JsonTypeInfo<JsonPair<TKey, TValue>> Pair => field ??= JsonPair<TKey, TValue>.CreateContract(options);

    private JsonConverter<TKey> KeyConverter => (JsonConverter<TKey>)Key.Converter;

    /// <param name="sample">Any key. The first one decides for all.</param>
    public bool AreKeysNames(TKey sample) =>
        areKeysNames ??= FallbackContracts.IsScalar(typeof(TKey)) || (MayKeysBeNames && CanConvertName(sample));

    /// <inheritdoc cref="AreKeysNames" path="/param"/>
    public void WriteStart(Utf8JsonWriter writer, TKey sample)
    {
        if (AreKeysNames(sample)) writer.WriteStartObject();
        else writer.WriteStartArray();
    }

    public void Write(Utf8JsonWriter writer, TKey key, TValue value)
    {
        if (AreKeysNames(key))
        {
            KeyConverter.WriteAsPropertyName(writer, key, options);
            JsonSerializer.Serialize(writer, value, Value);
        }
        else
        {
            JsonSerializer.Serialize(writer, new() { Key = key, Value = value }, Pair);
        }
    }

    /// <summary>Reads the entry that begins at the current token.</summary>
    public KeyValuePair<TKey, TValue> Read(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.PropertyName)
        {
            var (first, second) = JsonPair<TKey, TValue>.ToTuple(JsonSerializer.Deserialize(ref reader, Pair));
            return new(first, second);
        }

        var key = KeyConverter.ReadAsPropertyName(ref reader, typeof(TKey), options);
        reader.Read();
        return new(key, JsonSerializer.Deserialize(ref reader, Value)!);
    }

    /// <summary>Reads only the key of an entry that <see cref="Write"/> has written.</summary>
    public TKey ReadKey(ReadOnlySpan<byte> entry)
    {
        if (JsonEntries.IsPair(entry))
        {
            var pair = MoveToKeyOfPair(entry);
            return JsonSerializer.Deserialize(ref pair, Key)!;
        }

        byte[] start = [(byte)'{', .. entry[..JsonEntries.GetNameLength(entry)]];
        var member = new Utf8JsonReader(start, isFinalBlock: false, state: default);
        member.Read();
        member.Read();
        return KeyConverter.ReadAsPropertyName(ref member, typeof(TKey), options);
    }

    /// <summary>Reads only the value of an entry that <see cref="Write"/> has written.</summary>
    public TValue ReadValue(ReadOnlySpan<byte> entry)
    {
        if (!JsonEntries.IsPair(entry)) return JsonSerializer.Deserialize(entry[JsonEntries.GetNameLength(entry)..], Value)!;

        var pair = MoveToKeyOfPair(entry);
        pair.Skip();
        pair.Read();
        return JsonSerializer.Deserialize(entry[(int)pair.BytesConsumed..^1], Value)!;
    }

    private static Utf8JsonReader MoveToKeyOfPair(ReadOnlySpan<byte> entry)
    {
        var reader = new Utf8JsonReader(entry);
        reader.Read();
        reader.Read();
        reader.Read();
        return reader;
    }

    /// <remarks>A converter does not say whether it supports names, and a native program cannot see its overrides.</remarks>
    private bool CanConvertName(TKey key)
    {
        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        writer.WriteStartObject();
        try
        {
            KeyConverter.WriteAsPropertyName(writer, key, options);
            writer.WriteNullValue();
            writer.Flush();
            ReadKey(json.WrittenSpan[1..]);
            return true;
        }
        catch (Exception failure) when (failure is NotSupportedException or JsonException)      // NodaTime throws the second
        {
            return false;
        }
    }
}

/// <summary>Looks into the JSON of an entry that <see cref="JsonEntries{TKey, TValue}"/> has written without white space.</summary>
internal static class JsonEntries
{
    public static bool IsPair(ReadOnlySpan<byte> entry) => entry[0] == '{';

    /// <summary>Returns a reader whose current token is the name, as a string.</summary>
    public static Utf8JsonReader ReadName(ReadOnlySpan<byte> entry)
    {
        var name = new Utf8JsonReader(entry[..(GetNameLength(entry) - 1)]);
        name.Read();
        return name;
    }

    /// <summary>Returns the length of the name, with its quotes and its colon.</summary>
    public static int GetNameLength(ReadOnlySpan<byte> entry)
    {
        var end = 1;
        while (entry[end] != '"') end += entry[end] == '\\' ? 2 : 1;
        return end + 2;
    }
}
