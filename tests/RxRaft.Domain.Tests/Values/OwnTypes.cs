using System.Text.Json.Serialization;
using Ardalis.SmartEnum;
using LanguageExt.Common;
using Vogen;

namespace RxRaft.Domain.Values;

internal sealed record OrderId(int Value);

internal readonly struct SeatId(int value)
{
    public int Value { get; } = value;

    public override string ToString() => $"seat {Value}";
}

[method: JsonConstructor]
internal readonly struct MarkedSeatId(int value)
{
    public int Value { get; } = value;
}

internal sealed record Verdict
{
    public static Verdict Refused => new() { IsRefused = true };

    public bool IsRefused { get; private init; }
}

internal sealed record MarkedVerdict
{
    public static MarkedVerdict Refused => new() { IsRefused = true };

    [JsonInclude]
    public bool IsRefused { get; private init; }
}

internal sealed record Price(decimal Net)
{
    public decimal Gross { get; } = Net * 1.2m;
}

internal sealed record Preferences(Switch Mails, Fin<int> Last, int Retries = 3, int? Limit = 100)
{
    public static Preferences Cleared => new(new() { IsOn = false }, Error.New("no"), Retries: 0, Limit: null);
}

internal sealed record Switch
{
    public bool IsOn { get; init; } = true;
}

internal sealed record SoldOut(OrderId Order) : Expected("sold out", 410);

[ValueObject<int>]
internal readonly partial struct CustomerId;

[ValueObject<string>]
internal sealed partial class Sku;

internal sealed class Tier : SmartEnum<Tier>
{
    public static readonly Tier Silver = new(nameof(Silver), 1), Gold = new(nameof(Gold), 2);

    private Tier(string name, int value) : base(name, value) { }
}
