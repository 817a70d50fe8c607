using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Reads and writes the values of one type within a <see cref="JsonTemplate"/>. Thread-safe.</summary>
/// <remarks>A public method advances its span past what it has read or written. After a failure, that span is of no use.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.OwnResolver)]
internal abstract class JsonScalar(Type type)
{
    /// <summary>The characters that System.Text.Json does not escape by default.</summary>
    private static readonly SearchValues<byte> PlainCharacters =
        SearchValues.Create(" !#$%()*,-./0123456789:;=?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[]^_abcdefghijklmnopqrstuvwxyz{|}~"u8);

    private readonly TypeCode code = type.IsEnum ? TypeCode.Object : Type.GetTypeCode(type);

    /// <summary>Whether <see cref="TryWrite"/> knows the type.</summary>
    public bool CanWrite { get; } = type == typeof(string) || type == typeof(long) || type == typeof(int) || type == typeof(decimal)
        || type == typeof(bool) || type == typeof(Guid);

    /// <param name="contract">That of the value's type.</param>
    /// <param name="numbers">What the property or its owner demands, if anything.</param>
    /// <returns>Null unless the type is a scalar with the default JSON format.</returns>
    public static JsonScalar? Find(JsonTypeInfo contract, JsonNumberHandling? numbers)
    {
        var (type, options) = (contract.Type, contract.Options);
        var scalar = Nullable.GetUnderlyingType(type) ?? type;
        var hasDefaultFormat = FallbackContracts.IsScalar(scalar)
            && IsBuiltIn(contract.Converter) && IsBuiltIn(options.GetTypeInfo(scalar).Converter)
            && !(numbers ?? contract.NumberHandling ?? options.NumberHandling).HasFlag(JsonNumberHandling.WriteAsString);
        return hasDefaultFormat
            ? (JsonScalar)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(type), contract.Converter, options)!
            : null;
    }

    /// <returns>False if the value is null, has an unsupported type, needs escaping, or does not fit.</returns>
    public static bool TryWrite(ref Span<byte> free, object? value) => value switch
    {
        string text => TryAppend(ref free, "\""u8) && TryAppendPlainText(ref free, text) && TryAppend(ref free, "\""u8),
        long number => TryFormat(ref free, number),
        int number => TryFormat(ref free, number),
        decimal number => TryFormat(ref free, number),
        bool flag => TryAppend(ref free, flag ? "true"u8 : "false"u8),
        Guid id => TryAppend(ref free, "\""u8) && TryFormat(ref free, id) && TryAppend(ref free, "\""u8),
        _ => false,
    };

    /// <returns>False if the JSON does not fit.</returns>
    public static bool TryAppend(ref Span<byte> free, ReadOnlySpan<byte> json)
    {
        if (!json.TryCopyTo(free)) return false;

        free = free[json.Length..];
        return true;
    }

    /// <summary>Reads the value with which the JSON begins.</summary>
    /// <returns>False for a null that may not be allowed. Invalid JSON throws the exception of the converter.</returns>
    public bool TryRead(ref ReadOnlySpan<byte> json, out object? value)
    {
        value = code switch
        {
            TypeCode.String => ReadPlainText(ref json),
            TypeCode.Int32 when TryReadPositiveInteger(ref json, out var number) => checked((int)number),
            TypeCode.Int64 when TryReadPositiveInteger(ref json, out var number) => number,
            _ => null,
        };
        return value is not null || TryReadWithConverter(ref json, out value);
    }

    protected abstract bool TryReadWithConverter(ref ReadOnlySpan<byte> json, out object? value);

    private static bool IsBuiltIn(JsonConverter converter) =>
        converter is UtcDateTimeConverter || converter.GetType().Assembly == typeof(JsonConverter).Assembly;

    private static bool TryAppendPlainText(ref Span<byte> free, string text)
    {
        if (Ascii.FromUtf16(text, free, out var length) != OperationStatus.Done) return false;
        if (free[..length].ContainsAnyExcept(PlainCharacters)) return false;

        free = free[length..];
        return true;
    }

    private static bool TryFormat<T>(ref Span<byte> free, T value) where T : IUtf8SpanFormattable
    {
        if (!value.TryFormat(free, out var length, format: default, CultureInfo.InvariantCulture)) return false;

        free = free[length..];
        return true;
    }

    /// <returns>Null if the JSON begins with something else. Then nothing was read.</returns>
    private static string? ReadPlainText(ref ReadOnlySpan<byte> json)
    {
        if (json is not [(byte)'"', .. var rest]) return null;

        var length = rest.IndexOfAnyExcept(PlainCharacters);
        if (length < 0 || rest[length] != '"') return null;

        json = rest[(length + 1)..];
        return Encoding.Latin1.GetString(rest[..length]);
    }

    /// <returns>False if the JSON begins with something else. Then nothing was read.</returns>
    private static bool TryReadPositiveInteger(ref ReadOnlySpan<byte> json, out long number)
    {
        number = 0;
        var startsLikeJson = json is [>= (byte)'1' and <= (byte)'9', ..];       // the parser would also take +1 and 01
        if (!startsLikeJson || !Utf8Parser.TryParse(json, out number, out var length)) return false;

        json = json[length..];
        return true;
    }

    private sealed class Typed<T>(JsonConverter<T> converter, JsonSerializerOptions options)
        : JsonScalar(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T))
    {
        private readonly bool readsNull = default(T) is null && !options.RespectNullableAnnotations && !options.IgnoreNullValues;

        protected override bool TryReadWithConverter(ref ReadOnlySpan<byte> json, out object? value)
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
