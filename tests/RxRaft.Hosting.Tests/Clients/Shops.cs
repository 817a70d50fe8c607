using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Client;

/// <summary>The first version of a state machine. Its result is its state.</summary>
internal sealed class OldShop(JsonSerializerOptions? options = null)
    : PlainStateMachine<OldShop.Stock, OldShop.Order, OldShop.Stock>(options)
{
    public static readonly RaftQuery<Stock, Stock[]> List = new("list", stock => [stock]);

    public enum Kind { Buy }

    public override Stock InitialState => new(0, new Aisle());

    public override (Stock State, Stock Result) Apply(Stock stock, Order order, ApplyContext context) =>
        (stock with { Count = stock.Count + 1 }, stock with { Count = stock.Count + 1 });

    public sealed record Order(Kind Kind = Kind.Buy);

    public sealed record Stock(int Count, Place Place);

    [JsonDerivedType(typeof(Aisle), "aisle")]
    public abstract record Place;

    public sealed record Aisle : Place;
}

/// <summary>Level 2 adds members at two depths, a value of an enum in the command, and a derived type in the result.</summary>
internal sealed class NewShop(int minLevel = 1, int minClientLevel = 1) : PlainStateMachine<NewShop.Stock, NewShop.Order, NewShop.Stock>
{
    public static readonly RaftQuery<Stock, Stock[]> List = new("list", stock => [stock]);

    public enum Kind { [FeatureLevel(Added = 2)] MoveToCellar, Buy }

    public override Stock InitialState => new(0, new Aisle());

    public override int MinFeatureLevel => minLevel;

    public override int MinClientFeatureLevel => minClientLevel;

    public override int GetFeatureLevel(Order order) => order is { Kind: Kind.Buy, Note: null } ? 1 : 2;

    public override (Stock State, Stock Result) Apply(Stock stock, Order order, ApplyContext context)
    {
        var next = stock with { Count = stock.Count + 1 };
        var isInCellar = order is { Kind: Kind.MoveToCellar } or { Note: "cellar" } || stock.Place is Cellar;
        if (context.FeatureLevel >= 2) next = next with { Note = "new", Place = isInCellar ? new Cellar() : new Aisle(Row: 1) };
        return (next, next);
    }

    public sealed record Order(Kind Kind = Kind.Buy, [FeatureLevel(Added = 2)] string? Note = null);

    public sealed record Stock(int Count, Place Place, [FeatureLevel(Added = 2)] string? Note = null);

    [JsonDerivedType(typeof(Aisle), "aisle"), JsonDerivedType(typeof(Cellar), "cellar")]
    public abstract record Place;

    public sealed record Aisle([FeatureLevel(Added = 2)] int? Row = null) : Place;

    [FeatureLevel(Added = 2)]
    public sealed record Cellar : Place;
}
