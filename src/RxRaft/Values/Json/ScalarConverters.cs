using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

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

/// <summary>Distinguishes the JSON value null from no value: it is written as <c>["$JsonElement",null]</c>.</summary>
/// <remarks>Other values get that label only if they look like one. So they are written as they are without this converter.</remarks>
internal sealed class OptionalJsonConverter : JsonConverter<JsonElement?>
{
    private const string Label = "$JsonElement";

    private readonly RawJsonConverter raw = new();

    public override JsonElement? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var value = JsonElement.ParseValue(ref reader);
        return HasLabel(value) ? value[1] : value;
    }

    public override void Write(Utf8JsonWriter writer, JsonElement? value, JsonSerializerOptions options)
    {
        var element = value!.Value;
        if (element.ValueKind != JsonValueKind.Null && !HasLabel(element))
        {
            raw.Write(writer, element, options);
            return;
        }

        MessageNotes.RequireMark();
        writer.WriteStartArray();
        writer.WriteStringValue(Label);
        raw.Write(writer, element, options);
        writer.WriteEndArray();
    }

    private static bool HasLabel(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array && value.GetArrayLength() == 2
        && value[0].ValueKind == JsonValueKind.String && value[0].ValueEquals(Label);
}
