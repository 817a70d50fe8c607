using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>The states of several releases of one program.</summary>
internal static class ChangedTypes
{
    [JsonDerivedType(typeof(Add), "add")]
    public abstract record OneKind
    {
        public sealed record Add : OneKind;
    }

    [JsonDerivedType(typeof(Increase), "add")]
    public abstract record Order
    {
        public sealed record Increase : Order;
    }

    [JsonDerivedType(typeof(Add), "add"), JsonDerivedType(typeof(Bonus), "bonus")]
    public abstract record TwoKinds
    {
        public sealed record Add : TwoKinds;

        public sealed record Bonus(int Amount) : TwoKinds;
    }

    public sealed record Total(long Count);

    public sealed record Sum(long Count);

    public sealed record Noted(long Count, string? Note = null);

    public sealed record Omitting(
        long Count, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Note = null);

    public sealed record Renamed([property: JsonPropertyName("Count")] long Number);

    public sealed record InTransit(long? Count, long? Cents);
}
