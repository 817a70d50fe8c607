using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Keeps half a surrogate pair, which remains when code cuts a text within a character.</summary>
/// <remarks>
/// System.Text.Json 10 writes U+FFFD for it, and has no way to write an escape sequence into the key of a dictionary. So the half becomes
/// U+FFFF, which Unicode reserves for internal use, and four hexadecimal digits. U+FFFF itself is written in the same way.
/// </remarks>
internal sealed class ExactStringConverter : JsonConverter<string>
{
    private const char Marker = '\uFFFF', FirstSurrogate = '\uD800';
    private const int Digits = 4;

    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Unescape(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Escape(value));

    public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        JsonMetadataServices.StringConverter.WriteAsPropertyName(writer, Escape(value), options);

    public static string Escape(string text)
    {
        if (!text.AsSpan().ContainsAnyInRange(FirstSurrogate, Marker)) return text;

        var escaped = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            var isInPair = char.IsSurrogatePair(text, i) || (i > 0 && char.IsSurrogatePair(text, i - 1));
            var isHalf = char.IsSurrogate(text[i]) && !isInPair;
            if (isHalf || text[i] == Marker) escaped.Append(CultureInfo.InvariantCulture, $"{Marker}{(int)text[i]:X4}");
            else escaped.Append(text[i]);
        }

        if (escaped.Length > text.Length) MessageNotes.RequireMark();
        return escaped.ToString();
    }

    public static string Unescape(string escaped)
    {
        if (!escaped.AsSpan().Contains(Marker)) return escaped;

        var parts = escaped.Split(Marker);
        var text = new StringBuilder(parts[0]);
        foreach (var part in parts.AsSpan(1))
        {
            var code = ushort.Parse(part.AsSpan(0, Digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
            text.Append((char)code).Append(part.AsSpan(Digits));
        }

        return text.ToString();
    }
}

/// <summary>Does for a single character what <see cref="ExactStringConverter"/> does for a text.</summary>
internal sealed class ExactCharConverter : JsonConverter<char>
{
    public override char Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        ExactStringConverter.Unescape(reader.GetString() ?? "") is [var single] ? single : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
        writer.WriteStringValue(ExactStringConverter.Escape(value.ToString()));

    public override char ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
        writer.WritePropertyName(ExactStringConverter.Escape(value.ToString()));
}
