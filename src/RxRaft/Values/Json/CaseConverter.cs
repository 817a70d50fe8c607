using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>One of the forms that a value can have, such as the left side of an <c>Either</c>, or one type of command.</summary>
/// <param name="Name">Its name in JSON.</param>
/// <param name="Type">The declared type of its content.</param>
internal sealed record UnionCase(string Name, Type Type);

/// <summary>A converter of RxRaft for a type with several cases. The checks follow it into each of them.</summary>
internal interface ICaseConverter
{
    UnionCase[] Cases { get; }

    /// <summary>Creates the contract of its type, which no JSON context of the application has to list.</summary>
    JsonTypeInfo CreateContract(JsonSerializerOptions options);
}

/// <summary>Converts a type with several cases. Each is an object with one member, as in <c>{"Left":"too low"}</c>.</summary>
internal abstract class CaseConverter<T> : JsonConverter<T>, ICaseConverter
{
    public abstract UnionCase[] Cases { get; }

    public JsonTypeInfo CreateContract(JsonSerializerOptions options) => JsonMetadataServices.CreateValueInfo<T>(options, this);

    /// <remarks>Null is the default of a struct, so that an upgrade can add a member of such a type.</remarks>
    public sealed override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.Null) return default;
        if (reader.TokenType != JsonTokenType.StartObject || !reader.Read() || reader.TokenType != JsonTokenType.PropertyName)
            throw CreateMalformed();

        var value = ReadCase(ref reader, options);
        return reader.Read() && reader.TokenType == JsonTokenType.EndObject ? value : throw CreateMalformed();
    }

    /// <param name="reader">At the name of the case; afterwards at the last token of its content.</param>
    protected abstract T ReadCase(ref Utf8JsonReader reader, JsonSerializerOptions options);

    protected static JsonException CreateMalformed() =>
        new($"{typeof(T).GetPlainName()} needs an object whose only member names its case");
}

/// <summary>Supplies the contracts of the types that have an <see cref="ICaseConverter"/> in the options.</summary>
internal sealed class CaseContracts : IJsonTypeInfoResolver
{
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        foreach (var converter in options.Converters)
            if (converter.Type == type) return (converter as ICaseConverter)?.CreateContract(options);
        return null;
    }
}
