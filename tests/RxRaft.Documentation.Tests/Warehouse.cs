using System.Collections.Immutable;
using RxRaft;

namespace Examples;

public sealed record Stock(ImmutableDictionary<string, long> Quantities);

public sealed record Shipment(bool IsAccepted, long InStock);

[RaftCommand("receive")]
public sealed record Receive(string Product, uint Quantity) : ICommand<Stock, long>
{
    public (Stock, long) Apply(Stock stock, ApplyContext context)
    {
        var inStock = stock.Quantities.GetValueOrDefault(Product) + Quantity;
        return (new(stock.Quantities.SetItem(Product, inStock)), inStock);
    }
}

[RaftCommand("ship")]
public sealed record Ship(string Product, uint Quantity) : ICommand<Stock, Shipment>
{
    public (Stock, Shipment) Apply(Stock stock, ApplyContext context)
    {
        var inStock = stock.Quantities.GetValueOrDefault(Product);
        if (inStock < Quantity) return (stock, new(IsAccepted: false, inStock));

        var rest = inStock - Quantity;
        return (new(stock.Quantities.SetItem(Product, rest)), new(IsAccepted: true, rest));
    }
}

public sealed class Warehouse : RaftStateMachine<Stock>
{
    public static readonly RaftQuery<Stock, string, long> InStock =
        new("in-stock", (stock, product) => stock.Quantities.GetValueOrDefault(product));

    public override Stock InitialState => new(ImmutableDictionary<string, long>.Empty);
}
