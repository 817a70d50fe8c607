using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>Converts a local time to UTC. System.Text.Json would read it in the time zone of each node.</summary>
internal sealed class UtcDateTimeConverter : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        ToUtcIfLocal(reader.GetDateTime());

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        writer.WriteStringValue(ToUtcIfLocal(value));

    public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        ToUtcIfLocal(base.ReadAsPropertyName(ref reader, typeToConvert, options));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        base.WriteAsPropertyName(writer, ToUtcIfLocal(value), options);

    private static DateTime ToUtcIfLocal(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
}

/// <summary>Keeps the white space and the escape sequences of a JSON value, which its <c>ToString</c> shows.</summary>
internal sealed class RawJsonConverter : JsonConverter<JsonElement>
{
    public override JsonElement Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader);

    public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options)
    {
        try
        {
            writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value));
        }
        catch (JsonException)       // it was parsed with comments or trailing commas; nothing has been written
        {
            value.WriteTo(writer);
        }
    }
}

/// <summary>Distinguishes the JSON value null from no value: a value is written as an array of one item.</summary>
internal sealed class OptionalJsonConverter : JsonConverter<JsonElement?>
{
    public override JsonElement? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize<JsonElement[]>(ref reader, options) is [var value]
            ? value
            : throw new JsonException("A JsonElement? in a state is null, or an array of one item");

    public override void Write(Utf8JsonWriter writer, JsonElement? value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize<JsonElement[]>(writer, [value!.Value], options);
}
