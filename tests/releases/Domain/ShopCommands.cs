using System;

namespace RxRaft.Releases.Domain;

/// <summary>Stores a value under a key, and returns the previous value.</summary>
[RaftCommand("put")]
public sealed record Put(string Key, string Value) : ICommand<ShopState, string?>
{
    public (ShopState, string?) Apply(ShopState state, ApplyContext context)
    {
        state.Values.TryGetValue(Key, out var previous);
        return (state with { Values = state.Values.SetItem(Key, Value) }, previous);
    }
}

/// <summary>Opens an order, and returns it. Returns null if the id is in use, and throws if the price is negative.</summary>
[RaftCommand("place-order")]
public sealed record PlaceOrder(Guid Id, string Customer, decimal Price, TimeSpan PayWithin, OrderDetails Details)
    : ICommand<ShopState, Order?>
{
    public (ShopState, Order?) Apply(ShopState state, ApplyContext context)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(Price);
        if (state.Orders.ContainsKey(Id)) return (state, null);

        var expiresAt = context.ElapsedTime + PayWithin;
        var order = new Order(Id, Customer, Price, OrderStatus.Open, context.WallClock, expiresAt, Details, Payment: null);
        return (state with { Orders = state.Orders.Add(Id, order), Customers = state.Customers.Add(Customer) }, order);
    }
}

/// <summary>Pays an open order, and returns the amount. From feature level 2 on, the amount includes a fee.</summary>
[RaftCommand("pay")]
public sealed record Pay(Guid Id, Payment Payment) : ICommand<ShopState, decimal?>
{
    public const decimal Fee = 0.30m;

    public (ShopState, decimal?) Apply(ShopState state, ApplyContext context)
    {
        if (!state.Orders.TryGetValue(Id, out var order) || order.Status != OrderStatus.Open) return (state, null);

        var isLevel2 = context.FeatureLevel >= 2;
        var amount = isLevel2 ? order.Price + Fee : order.Price;
        var paid = state with
        {
            Orders = state.Orders.SetItem(Id, order with { Status = OrderStatus.Paid, Payment = Payment }),
            Receipts = state.Receipts.Add(new(Id, amount), context, group: order.Customer, receiver: "mail"),
            Revenue = isLevel2 ? state.Revenue + amount : state.Revenue,
        };
        return (paid, amount);
    }
}

/// <summary>The command of the timer on the elapsed time.</summary>
[RaftCommand("expire")]
public sealed record Expire(Guid Id) : ICommand<ShopState, bool>
{
    public (ShopState, bool) Apply(ShopState state, ApplyContext context)
    {
        if (!state.Orders.TryGetValue(Id, out var order)) return (state, false);
        if (order.Status != OrderStatus.Open || context.ElapsedTime < order.ExpiresAt) return (state, false);

        return (state with { Orders = state.Orders.SetItem(Id, order with { Status = OrderStatus.Expired }) }, true);
    }
}

/// <summary>The command of the timer on the wall clock.</summary>
[RaftCommand("ship")]
public sealed record Ship(Guid Id) : ICommand<ShopState, bool>
{
    public (ShopState, bool) Apply(ShopState state, ApplyContext context)
    {
        if (!state.Orders.TryGetValue(Id, out var order)) return (state, false);

        var isDue = order.Status == OrderStatus.Paid && order.Details.ShipAt <= context.WallClock;
        if (!isDue) return (state, false);

        return (state with { Orders = state.Orders.SetItem(Id, order with { Status = OrderStatus.Shipped }) }, true);
    }
}

/// <summary>Removes a delivered item from the outbox.</summary>
[RaftCommand("mark-sent")]
public sealed record MarkSent(string Key) : ICommand<ShopState, bool>
{
    public (ShopState, bool) Apply(ShopState state, ApplyContext context) => (state with { Receipts = state.Receipts.Remove(Key) }, true);
}
