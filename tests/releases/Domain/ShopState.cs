using System;
using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Releases.Domain;

/// <summary>The state of <see cref="Shop"/>. Its members have many types, because each type has its own stored form.</summary>
public sealed record ShopState(
    ImmutableSortedDictionary<string, string> Values,
    ImmutableDictionary<Guid, Order> Orders,
    ImmutableHashSet<string> Customers,
    Outbox<Receipt> Receipts,
    [FeatureLevel(Added = 2)] decimal Revenue = 0);

/// <summary>An order, which expires at <paramref name="ExpiresAt"/> of the elapsed time unless it is paid.</summary>
public sealed record Order(
    Guid Id,
    string Customer,
    decimal Price,
    OrderStatus Status,
    DateTimeOffset PlacedAt,
    TimeSpan ExpiresAt,
    OrderDetails Details,
    Payment? Payment);

/// <summary>What the customer chooses. A paid order is shipped at <paramref name="ShipAt"/> of the wall clock.</summary>
public sealed record OrderDetails(
    DateTimeOffset? ShipAt,
    string? Note,
    Packaging Packaging,
    double Weight,
    ImmutableList<(string Article, long Count)> Lines);

public enum OrderStatus
{
    Open,
    Paid,
    Shipped,
    Expired,
}

[Flags]
public enum Packaging
{
    None = 0,
    Gift = 1,
    Fragile = 2,
}

[JsonDerivedType(typeof(Card), "card")]
[JsonDerivedType(typeof(Invoice), "invoice")]
public closed record Payment
{
    public sealed record Card(string LastDigits) : Payment;

    public sealed record Invoice(DateOnly Due, int? DiscountPercent) : Payment;
}

public sealed record Receipt(Guid Order, decimal Amount);
