using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>Identifies a lease, or a claim that is attached to a lease. In JSON it is a string, so it can be a dictionary key.</summary>
/// <param name="Holder">The random id of a <see cref="LeaseKeeper"/>.</param>
/// <param name="Number">A number that the keeper uses only once.</param>
[JsonConverter(typeof(LeaseIdJsonConverter))]
[SuppressMessage("Design", "CA1036", Justification = "The order has no meaning: it is only for sorted collections")]
public readonly record struct LeaseId(Guid Holder, long Number) : IComparable<LeaseId>
{
    /// <summary>Orders by the holder, and then by the number.</summary>
    public int CompareTo(LeaseId other) => Holder == other.Holder ? Number.CompareTo(other.Number) : Holder.CompareTo(other.Holder);

    /// <summary>Returns the holder, a slash and the number.</summary>
    public override string ToString() => TextFormat.Invariant($"{Holder}/{Number}");

    /// <summary>Parses the text that <see cref="ToString"/> returns.</summary>
    /// <returns>False if the text is null or has another form.</returns>
    public static bool TryParse(string? text, out LeaseId id)
    {
        id = default;
        if (text?.Split('/') is not [var first, var second]) return false;
        if (!Guid.TryParse(first, out var holder) || !long.TryParse(second, CultureInfo.InvariantCulture, out var number)) return false;

        id = new(holder, number);
        return true;
    }
}

/// <summary>Converts a <see cref="LeaseId"/> to its text. It is public so that generated JSON contracts can name it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeaseIdJsonConverter : JsonConverter<LeaseId>
{
    /// <inheritdoc/>
    public override LeaseId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        LeaseId.TryParse(reader.GetString(), out var id) ? id : throw new JsonException("The id of a lease needs the form holder/number");

    /// <inheritdoc/>
    public override LeaseId ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, LeaseId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, LeaseId value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value.ToString());
}
