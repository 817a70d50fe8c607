using System.Collections.Immutable;
using System.Text.Json.Serialization;
using RxRaft;

namespace Examples;

// example
public sealed record Stock(ImmutableDictionary<string, int> Quantities);

[JsonDerivedType(typeof(Receive), "receive")]
[JsonDerivedType(typeof(Ship), "ship")]
public abstract record StockCommand(string Product);

public sealed record Receive(string Product, int Quantity) : StockCommand(Product);

public sealed record Ship(string Product, int Quantity) : StockCommand(Product);

public sealed record StockResult(bool IsAccepted, int InStock);

public sealed class Warehouse : JsonStateMachine<Stock, StockCommand, StockResult>
{
    public static readonly RaftQuery<Stock, string, int> InStock =
        new("in-stock", (stock, product) => stock.Quantities.GetValueOrDefault(product));

    public override Stock InitialState => new(ImmutableDictionary<string, int>.Empty);

    public override (Stock State, StockResult Result) Apply(Stock stock, StockCommand command, ApplyContext context)
    {
        var inStock = stock.Quantities.GetValueOrDefault(command.Product);
        return command switch
        {
            Receive { Quantity: > 0 } receive => Accept(checked(inStock + receive.Quantity)),
            Ship { Quantity: > 0 } ship when ship.Quantity <= inStock => Accept(inStock - ship.Quantity),
            _ => (stock, new(IsAccepted: false, inStock)),
        };

        (Stock, StockResult) Accept(int quantity) =>
            (new(stock.Quantities.SetItem(command.Product, quantity)), new(IsAccepted: true, quantity));
    }
}
// end
