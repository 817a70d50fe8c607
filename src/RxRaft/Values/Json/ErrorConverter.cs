using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LanguageExt.Common;

namespace RxRaft;

/// <summary>Converts an <c>Error</c> of LanguageExt, as in <c>{"Expected":{"Code":409,"Message":"sold"}}</c>.</summary>
/// <param name="ownErrors">The application's classes that derive from <c>Error</c>, with their stored names.</param>
/// <remarks>Of an exception, only its code, its message and its inner errors are kept. Its stack trace differs between nodes.</remarks>
internal sealed class ErrorConverter(params UnionCase[] ownErrors) : CaseConverter<Error>
{
    public const string Many = "Many";

    /// <summary>What is written of an error of the library, and therefore what nodes compare.</summary>
    public static ValueMember[] Members =>
    [
        new(nameof(Error.IsExceptional), typeof(bool), error => error is Exceptional),
        new(nameof(Error.Code), typeof(int), error => ((Error)error).Code),
        new(nameof(Error.Message), typeof(string), error => error is ManyErrors ? null : ((Error)error).Message),
        new(nameof(Error.Inner), typeof(Error), error => error is ManyErrors many ? many.Errors : ((Error)error).Inner.Case),
    ];

    public override UnionCase[] Cases => ownErrors;

    public static bool IsLibraryError(Type type) => type.Namespace == "LanguageExt.Common" && type.IsAssignableTo(typeof(Error));

    /// <summary>Returns the errors that the class of a state machine lists, or one of its base classes.</summary>
    /// <exception cref="InvalidOperationException">A name is missing, or is used twice.</exception>
    public static UnionCase[] FindListed(Type machine)
    {
        var names = new[] { nameof(Expected), nameof(Exceptional), Many }.ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. GetListings(machine).Select(CreateCase)];

        static IEnumerable<JsonDerivedTypeAttribute> GetListings(Type? type) =>
            type is null ? [] : [.. type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false), .. GetListings(type.BaseType)];

        UnionCase CreateCase(JsonDerivedTypeAttribute listing) =>
            listing.DerivedType.IsSubclassOf(typeof(Error)) && listing.TypeDiscriminator is string name && names.Add(name)
                ? new(name, listing.DerivedType)
                : throw new InvalidOperationException($"{machine.Name} lists {listing.DerivedType.Name} with [JsonDerivedType]: "
                    + "list only classes that derive from Error of LanguageExt there, each with a name of its own");
    }

    public static string DescribeListing(Type error) =>
        $"add [JsonDerivedType(typeof({error.Name}), \"{error.Name}\")] to your class that derives from RaftStateMachine";

    /// <summary>Leaves out what an application's error inherits and cannot set. Browsers need its code and its message.</summary>
    public static void OmitComputedProperties(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || !contract.Type.IsSubclassOf(typeof(Error))) return;

        foreach (var property in contract.Properties.ToList())
            if (IsLibraryError(property.DeclaringType) && property is { Set: null, AssociatedParameter: null }
                && (property.AttributeProvider as MemberInfo)?.Name is not (nameof(Error.Code) or nameof(Error.Message)))
                contract.Properties.Remove(property);
    }

    public override bool CanConvert(Type typeToConvert) => IsLibraryError(typeToConvert);

    public override void Write(Utf8JsonWriter writer, Error value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        if (value is ManyErrors many) WriteMany(writer, many, options);
        else if (IsLibraryError(value.GetType())) WriteOne(writer, value, options);
        else WriteOwn(writer, value, options);
        writer.WriteEndObject();
    }

    protected override Error ReadCase(ref Utf8JsonReader reader, JsonSerializerOptions options)
    {
        var name = reader.GetString();
        var content = JsonElement.ParseValue(ref reader);
        if (ownErrors.FirstOrDefault(error => error.Name == name) is { } own) return ReadAs(own.Type, content);

        try
        {
            if (name == options.ConvertName(Many))
                return new ManyErrors(toSeq(content.EnumerateArray().Select(item => ReadAs(typeof(Error), item)).ToArray()));
            if (name == options.ConvertName(nameof(Expected))) return new Expected(ReadMessage(), ReadCode(), Optional(ReadInner()));
            if (name == options.ConvertName(nameof(Exceptional))) return CreateExceptional(ReadMessage(), ReadCode(), ReadInner());
        }
        catch (KeyNotFoundException failure)
        {
            throw new JsonException("An error needs a code and a message", failure);
        }

        throw new JsonException($"This program has no error with the name '{name}'. If it is new, upgrade this program");

        int ReadCode() => content.GetProperty(options.ConvertName(nameof(Error.Code))).GetInt32();

        string ReadMessage() => content.GetProperty(options.ConvertName(nameof(Error.Message))).Deserialize(options.GetContract<string>())!;

        Error? ReadInner() =>
            content.TryGetProperty(options.ConvertName(nameof(Error.Inner)), out var inner) ? ReadAs(typeof(Error), inner) : null;

        Error ReadAs(Type type, JsonElement json) =>
            (Error?)json.Deserialize(options.GetTypeInfo(type)) ?? throw new JsonException("An error is null");
    }

    /// <remarks>An exceptional error takes its inner error from its exception.</remarks>
    private static Error CreateExceptional(string message, int code, Error? inner) =>
        inner is not null ? Error.New(new StoredException(message, code, inner))
        : code == Errors.BottomCode && message == Errors.BottomText ? Errors.Bottom
        : new Exceptional(message, code);

    private static void WriteMany(Utf8JsonWriter writer, ManyErrors many, JsonSerializerOptions options)
    {
        writer.WriteStartArray(options.ConvertName(Many));
        foreach (var error in many.Errors) JsonSerializer.Serialize(writer, error, options.GetContract<Error>());
        writer.WriteEndArray();
    }

    private static void WriteOne(Utf8JsonWriter writer, Error error, JsonSerializerOptions options)
    {
        writer.WriteStartObject(options.ConvertName(error.IsExceptional ? nameof(Exceptional) : nameof(Expected)));
        writer.WriteNumber(options.ConvertName(nameof(Error.Code)), error.Code);
        writer.WritePropertyName(options.ConvertName(nameof(Error.Message)));
        JsonSerializer.Serialize(writer, error.Message, options.GetContract<string>());
        if (error.Inner.Case is Error inner)
        {
            writer.WritePropertyName(options.ConvertName(nameof(Error.Inner)));
            JsonSerializer.Serialize(writer, inner, options.GetContract<Error>());
        }

        writer.WriteEndObject();
    }

    private void WriteOwn(Utf8JsonWriter writer, Error error, JsonSerializerOptions options)
    {
        var type = error.GetType();
        var listed = ownErrors.FirstOrDefault(own => own.Type == type)
            ?? throw new SerializationLossException($"The error {type.Name} would lose its class: {DescribeListing(type)}");
        writer.WritePropertyName(listed.Name);
        JsonSerializer.Serialize(writer, error, options.GetTypeInfo(type));
    }

    /// <summary>What remains of an exception that was written as an error.</summary>
    [SuppressMessage("Design", "CA1064", Justification = "It stands for an exception of any class, so there is no reason to catch it")]
    private sealed class StoredException : Exception
    {
        public StoredException(string message, int code, Error? inner)
            : base(message, inner is null ? null : new StoredException(inner.Message, inner.Code, inner.Inner.Case as Error)) =>
            HResult = code;
    }
}
