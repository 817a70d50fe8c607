using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.Releases.Domain;

/// <summary>
/// The main state machine of a user who upgrades RxRaft. It compiles against every release, and stored data depends on its types and
/// rules. So change them only as a user may, with a new feature level.
/// </summary>
/// <param name="maxFeatureLevel">With 1, this is the user's first release, which lacks the member of level 2.</param>
public sealed class Shop(int maxFeatureLevel = 2) : RaftStateMachine<ShopState>(maxFeatureLevel == 1 ? CreateLevel1Options() : null)
{
    /// <summary>All that <see cref="Put"/> has stored.</summary>
    public static readonly RaftQuery<ShopState, ImmutableSortedDictionary<string, string>> AllValues = new("values", state => state.Values);

    public static readonly RaftQuery<ShopState, Guid, Order?> OrderById = new("order", (state, id) => state.Orders.GetValueOrDefault(id));

    /// <summary>Keeps timers from firing, so that a timer that is due can be stored and read. It changes no rule.</summary>
    public bool SuspendsTimers { get; init; }

    public override int MaxFeatureLevel => maxFeatureLevel;

    public override ShopState InitialState => new(
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal),
        ImmutableDictionary<Guid, Order>.Empty,
        [],
        new Outbox<Receipt>("receipts"));

    public override ShopState UpgradeState(ShopState state, int featureLevel)
    {
        var paidOrders = state.Orders.Values.Where(order => order.Payment is not null);
        return featureLevel == 2 ? state with { Revenue = paidOrders.Sum(order => order.Price) } : state;
    }

    public override RaftTimer<ShopState>? GetNextTimer(ShopState state)
    {
        if (SuspendsTimers) return null;

        var open = state.Orders.Values.Where(order => order.Status == OrderStatus.Open);
        var toExpire = open.MinBy(order => (order.ExpiresAt, order.Id));
        var paid = state.Orders.Values.Where(order => order is { Status: OrderStatus.Paid, Details.ShipAt: not null });
        var toShip = paid.MinBy(order => (order.Details.ShipAt, order.Id));
        return Earliest(
            toExpire is null ? null : At(toExpire.ExpiresAt, new Expire(toExpire.Id)),
            toShip is { Details.ShipAt: { } shipAt } ? At(shipAt, new Ship(toShip.Id)) : null);
    }

    // A node refuses a MaxFeatureLevel below the level of a stored member.
    private static JsonSerializerOptions CreateLevel1Options() =>
        new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(RemoveRevenue) };

    private static void RemoveRevenue(JsonTypeInfo type)
    {
        if (type.Type != typeof(ShopState)) return;

        var revenue = type.Properties.Single(property => property.Name == nameof(ShopState.Revenue));
        revenue.Get = null;
        revenue.Set = null;
    }
}
