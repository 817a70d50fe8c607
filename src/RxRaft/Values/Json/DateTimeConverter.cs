using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Lets all nodes read the same <see cref="DateTime"/>. System.Text.Json would convert a local one to the zone of each.</summary>
/// <param name="form">A plain local time becomes one in UTC. Any other keeps its date, its time of day and its kind.</param>
/// <param name="checksZone">Whether to refuse a local time that would be another instant on this machine.</param>
internal sealed class DateTimeConverter(JsonForm form, bool checksZone = false) : JsonConverter<DateTime>
{
    /// <summary>Returns the converter for requests and answers. Stored data must be read in any zone.</summary>
    public DateTimeConverter ForOtherMachines() => new(form, checksZone: true);

    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var time = reader.GetDateTime();
        return time.Kind == DateTimeKind.Local ? Restore(time, reader.GetDateTimeOffset()) : time;
    }

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Prepare(value));

    public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var time = base.ReadAsPropertyName(ref reader, typeToConvert, options);
        return time.Kind == DateTimeKind.Local
            ? Restore(time, JsonMetadataServices.DateTimeOffsetConverter.ReadAsPropertyName(ref reader, typeof(DateTimeOffset), options))
            : time;
    }

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        base.WriteAsPropertyName(writer, Prepare(value), options);

    private DateTime Prepare(DateTime time)
    {
        if (time.Kind != DateTimeKind.Local) return time;

        // Most servers are in UTC. Their local times then mean the same in any zone.
        if (form == JsonForm.Plain || (form == JsonForm.Message && TimeZoneInfo.Local.GetUtcOffset(time) == TimeSpan.Zero))
            return time.ToUniversalTime();

        MessageNotes.RequireMark();
        return time;
    }

    /// <param name="converted">The same instant in the zone of this machine.</param>
    /// <param name="written">The time and the offset in the JSON.</param>
    private DateTime Restore(DateTime converted, DateTimeOffset written)
    {
        if (form == JsonForm.Plain) return converted.ToUniversalTime();
        if (converted.Ticks == written.Ticks) return converted;     // it also knows which of two equal hours is meant in autumn

        var time = DateTime.SpecifyKind(written.DateTime, DateTimeKind.Local);
        return !checksZone || TimeZoneInfo.Local.GetUtcOffset(time) == written.Offset
            ? time
            : throw new JsonException("A local DateTime comes from another time zone, so its day or its instant would change: "
                + "use a DateTimeOffset, a DateOnly, or UTC");
    }
}
