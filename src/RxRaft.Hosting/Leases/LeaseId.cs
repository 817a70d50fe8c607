using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>Identifies a lease. In JSON it is a text, so it can be the key of a dictionary.</summary>
/// <param name="Holder">The random id of a <see cref="LeaseKeeper"/>.</param>
/// <param name="Number">The keeper uses each number once, in ascending order.</param>
[JsonConverter(typeof(Converter))]
[SuppressMessage("Design", "CA1036", Justification = "The order has no meaning: it is only for sorted collections")]
public readonly record struct LeaseId(Guid Holder, long Number) : IComparable<LeaseId>
{
    /// <summary>Orders by the holder, and then by the number.</summary>
    public int CompareTo(LeaseId other) => Holder == other.Holder ? Number.CompareTo(other.Number) : Holder.CompareTo(other.Holder);

    /// <summary>Returns the holder, a slash and the number.</summary>
    public override string ToString() => TextFormat.Invariant($"{Holder}/{Number}");

    private sealed class Converter : JsonConverter<LeaseId>
    {
        public override LeaseId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString()?.Split('/') is [var holder, var number]
                ? new(Guid.Parse(holder), long.Parse(number, CultureInfo.InvariantCulture))
                : throw new JsonException("The id of a lease needs a holder, a slash and a number");

        public override LeaseId ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, LeaseId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());

        public override void WriteAsPropertyName(Utf8JsonWriter writer, LeaseId value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.ToString());
    }
}
