using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Reads a scalar, or a record of scalars, from JSON that is exactly as this program writes it. Thread-safe.</summary>
/// <remarks>
/// Every node reads every command, and System.Text.Json spends most of that time on handling arbitrary JSON. Here the text between the
/// values is known in advance, and only compared. The serializer's converters still read all values except plain strings and positive
/// integers. A template never rejects anything: whatever does not match is left to the serializer.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.OwnResolver)]
internal sealed class JsonTemplate
{
    private readonly byte[] start;
    private readonly Member[] members;
    private readonly byte[] end;
    private readonly Func<object?[], object?> create;

    private JsonTemplate(string start, Member[] members, string end, Func<object?[], object?> create) =>
        (this.start, this.members, this.end, this.create) = (Encoding.UTF8.GetBytes(start), members, Encoding.UTF8.GetBytes(end), create);

    /// <summary>Returns the template of a type, or one for each of its derived types. Types that are not simple enough have none.</summary>
    public static JsonTemplate[] CreateAll(JsonTypeInfo contract)
    {
        if (contract.Options.ReferenceHandler is not null) return [];
        if (ScalarReader.Find(contract, contract.NumberHandling) is { } scalar)
            return [new(start: "", [new(Prefix: [], scalar, ValueIndex: 0)], end: "", values => values[0])];
        if (contract.PolymorphismOptions is not { } union) return ForRecord(contract, "{") is { } template ? [template] : [];

        var start = $"{{{Quote(union.TypeDiscriminatorPropertyName)}:";
        return [.. union.DerivedTypes.Where(derived => derived.TypeDiscriminator is not null)
            .Select(derived => ForRecord(contract.Options.GetTypeInfo(derived.DerivedType), start + Quote(derived.TypeDiscriminator!)))
            .OfType<JsonTemplate>()];
    }

    /// <returns>False if the JSON does not match, or is invalid.</returns>
    public bool TryRead(ReadOnlySpan<byte> json, out object? result)
    {
        result = null;
        if (!TrySkip(ref json, start)) return false;

        try
        {
            var values = new object?[members.Length];
            foreach (var member in members)
                if (!TrySkip(ref json, member.Prefix) || !member.Reader.TryRead(ref json, out values[member.ValueIndex])) return false;
            if (!json.SequenceEqual(end)) return false;

            result = create(values);
            return true;
        }
        catch (Exception)       // the serializer fails too, and names the place
        {
            return false;
        }
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> json, ReadOnlySpan<byte> text)
    {
        if (!json.StartsWith(text)) return false;

        json = json[text.Length..];
        return true;
    }

    private static JsonTemplate? ForRecord(JsonTypeInfo contract, string start)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, OnDeserializing: null, OnDeserialized: null })
            return null;

        // The values are kept in the order in which they are used: the constructor's arguments, then those of the setters.
        var constructor = contract.CreateObject is null ? contract.ConstructorAttributeProvider as ConstructorInfo : null;
        var properties = contract.Properties.Where(property => property.Get is not null || property.IsRequired).ToArray();
        var arguments = properties.Where(property => constructor is not null && property.AssociatedParameter is not null)
            .OrderBy(property => property.AssociatedParameter!.Position).ToArray();
        var settable = properties.Except(arguments).ToArray();
        if (contract.CreateObject is null && constructor?.GetParameters().Length != arguments.Length) return null;
        if (contract.Properties.Any(property => property.AssociatedParameter?.IsMemberInitializer == true)) return null;
        if (settable.Any(property => property.Set is null)) return null;

        JsonPropertyInfo[] inOrderOfUse = [.. arguments, .. settable];
        var members = new Member[properties.Length];
        for (var i = 0; i < members.Length; i++)
        {
            if (FindReader(contract, properties[i]) is not { } reader) return null;

            var comma = i == 0 && start == "{" ? "" : ",";
            members[i] = new(Encoding.UTF8.GetBytes($"{comma}{Quote(properties[i].Name)}:"), reader, inOrderOfUse.IndexOf(properties[i]));
        }

        var invoker = constructor is null ? null : ConstructorInvoker.Create(constructor);
        return new(start, members, "}", values =>
        {
            var record = invoker?.Invoke(values.AsSpan(0, arguments.Length)) ?? contract.CreateObject!();
            for (var i = 0; i < settable.Length; i++) settable[i].Set!(record, values[arguments.Length + i]);
            return record;
        });
    }

    private static ScalarReader? FindReader(JsonTypeInfo owner, JsonPropertyInfo property) =>
        property.CustomConverter is null && !property.Name.StartsWith('$')
            ? ScalarReader.Find(owner.Options.GetTypeInfo(property.PropertyType), property.NumberHandling ?? owner.NumberHandling)
            : null;

    private static string Quote(object name) =>
        name is string text ? $"\"{JsonEncodedText.Encode(text)}\"" : TextFormat.Invariant($"{name}");

    /// <param name="Prefix">The text before the value.</param>
    /// <param name="ValueIndex">The index of the value among those from which the record is created.</param>
    private readonly record struct Member(byte[] Prefix, ScalarReader Reader, int ValueIndex);

    private abstract class ScalarReader
    {
        /// <returns>Null unless the type is a scalar that is written as usual.</returns>
        public static ScalarReader? Find(JsonTypeInfo contract, JsonNumberHandling? numbers)
        {
            var (type, options) = (contract.Type, contract.Options);
            var scalar = Nullable.GetUnderlyingType(type) ?? type;
            var hasDefaultFormat = FallbackContracts.IsScalar(scalar)
                && IsBuiltIn(contract.Converter) && IsBuiltIn(options.GetTypeInfo(scalar).Converter)
                && !(numbers ?? options.NumberHandling).HasFlag(JsonNumberHandling.WriteAsString);
            return hasDefaultFormat
                ? (ScalarReader)Activator.CreateInstance(typeof(ScalarReader<>).MakeGenericType(type), contract.Converter, options)!
                : null;
        }

        /// <summary>Reads the value with which the JSON begins, and removes it.</summary>
        public abstract bool TryRead(ref ReadOnlySpan<byte> json, out object? value);

        private static bool IsBuiltIn(JsonConverter converter) =>
            converter is UtcDateTimeConverter || converter.GetType().Assembly == typeof(JsonConverter).Assembly;
    }

    private sealed class ScalarReader<T>(JsonConverter<T> converter, JsonSerializerOptions options) : ScalarReader
    {
        private readonly bool readsNull = default(T) is null && !options.RespectNullableAnnotations && !options.IgnoreNullValues;

        public override bool TryRead(ref ReadOnlySpan<byte> json, out object? value)
        {
            if (typeof(T) == typeof(string) && TryReadPlainText(ref json, out value)) return true;
            if ((typeof(T) == typeof(long) || typeof(T) == typeof(int)) && TryReadInteger(ref json, out value)) return true;
            return ReadWithConverter(ref json, out value);
        }

        private static bool TryReadPlainText(ref ReadOnlySpan<byte> json, out object? value)
        {
            value = null;
            if (json is not [(byte)'"', ..]) return false;

            var end = 1;
            while (end < json.Length && IsPlainText(json[end])) end++;
            if (json[end..] is not [(byte)'"', ..]) return false;

            value = Encoding.Latin1.GetString(json[1..end]);
            json = json[(end + 1)..];
            return true;
        }

        /// <summary>Whether a byte is an ASCII character that needs no escaping in a JSON string.</summary>
        private static bool IsPlainText(byte character) => (char)character is >= ' ' and <= '~' and not ('"' or '\\');

        private static bool TryReadInteger(ref ReadOnlySpan<byte> json, out object? value)
        {
            value = null;
            var startsLikeJson = json is [>= (byte)'1' and <= (byte)'9', ..];       // the parser would also take +1 and 01
            if (!startsLikeJson || !Utf8Parser.TryParse(json, out long number, out var length)) return false;

            value = typeof(T) == typeof(int) ? checked((int)number) : (object)number;
            json = json[length..];
            return true;
        }

        private bool ReadWithConverter(ref ReadOnlySpan<byte> json, out object? value)
        {
            var reader = new Utf8JsonReader(json);
            reader.Read();
            var isNull = reader.TokenType == JsonTokenType.Null;
            value = isNull ? null : converter.Read(ref reader, typeof(T), options);
            json = json[(int)reader.BytesConsumed..];
            return !isNull || readsNull;
        }
    }
}
