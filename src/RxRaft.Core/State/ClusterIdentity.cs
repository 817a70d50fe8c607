using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>The random number that a cluster draws when it is bootstrapped. It distinguishes clusters with one name.</summary>
/// <param name="Value">0 if there is none yet. A restore under the same name, and a recovery, keep its upper 32 bits.</param>
[JsonConverter(typeof(ClusterIdentityJsonConverter))]
public readonly record struct ClusterIdentity(ulong Value)
{
    /// <summary>The identity of blank storage.</summary>
    public static readonly ClusterIdentity None;

    /// <summary>Returns 16 hexadecimal digits, or <c>none</c>.</summary>
    public override string ToString() => this == None ? "none" : TextFormat.Invariant($"{Value:x16}");

    /// <summary>Creates an identity other than <see cref="None"/>.</summary>
    internal static ClusterIdentity FromRandom(ulong random) => new(Math.Max(1, random));

    /// <summary>Creates the identity of a cluster that takes the place of this one, with its data.</summary>
    internal ClusterIdentity CreateSuccessor(ulong random) => FromRandom(Value ^ Math.Max(1, random & uint.MaxValue));

    /// <summary>Whether both clusters go back to one bootstrap or one clone for tests, through any number of restores.</summary>
    internal bool HasSameOrigin(ClusterIdentity other) => Value >> 32 == other.Value >> 32;
}

/// <summary>Writes a <see cref="ClusterIdentity"/> as its text, because JavaScript would round the number.</summary>
/// <remarks>It is public for the source generator of System.Text.Json.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterIdentityJsonConverter : JsonConverter<ClusterIdentity>
{
    /// <inheritdoc/>
    public override ClusterIdentity Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.GetString();
        if (text == ClusterIdentity.None.ToString()) return ClusterIdentity.None;

        return ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
            ? new(value)
            : throw new JsonException("The identity of a cluster must be 16 hexadecimal digits, or 'none'");
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, ClusterIdentity value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteStringValue(value.ToString());
    }

    /// <inheritdoc/>
    public override ClusterIdentity ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, ClusterIdentity value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WritePropertyName(value.ToString());
    }
}
