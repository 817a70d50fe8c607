using System.Collections.Immutable;
using System.Reactive;
using System.Text.Json.Serialization;
using RxRaft;

namespace Orders;

[JsonConverter(typeof(JsonStringEnumConverter<Status>))]
internal enum Status { Unpaid, Paid, Expired }

internal sealed record Order(Guid Id, string Item, Status Status, DateTimeOffset PayBy, DateTimeOffset ChangedAt, string Email)
{
    public static readonly TableIndex<Order, string> ByCustomer = new(order => order.Email);
}

internal sealed record Mail(string To, Guid OrderId, Status Status, string Text);

/// <summary>The replicated state.</summary>
/// <param name="Unpaid">The deadlines of the unpaid orders, earliest first.</param>
internal sealed record Book(
    Table<Guid, Order> Orders, ImmutableSortedSet<(DateTimeOffset PayBy, Guid Id)> Unpaid, Outbox<Mail> Unsent)
{
    /// <summary>The order, its deadline and its mail change together, so no failure can separate them.</summary>
    public Book Store(Order order, ApplyContext context)
    {
        var deadline = (order.PayBy, order.Id);
        var mail = new Mail(order.Email, order.Id, order.Status, $"Your order of {order.Item}: {order.Status}");

        // The group keeps the mails of an order in their order. The receiver keeps a dead mail server from delaying other domains.
        var domain = order.Email.Split('@')[^1].ToLowerInvariant();
        return new(
            Orders.SetItem(order.Id, order),
            order.Status == Status.Unpaid ? Unpaid.Add(deadline) : Unpaid.Remove(deadline),
            Unsent.Add(mail, context, group: $"{order.Id}", receiver: domain));
    }
}

/// <summary>Returns the new order; null if the id is in use. The client chooses the id, so it can repeat the command anywhere.</summary>
[RaftCommand("place")]
internal sealed record Place(Guid Id, string Item, TimeSpan PayWithin, string Email = Place.DefaultEmail) : ICommand<Book, Order?>
{
    public const string DefaultEmail = "customer@example.com";

    public (Book, Order?) Apply(Book book, ApplyContext context)
    {
        if (book.Orders.ContainsKey(Id)) return (book, null);

        var order = new Order(Id, Item, Status.Unpaid, context.WallClock + PayWithin, context.WallClock, Email);
        return (book.Store(order, context), order);
    }
}

/// <param name="Order">After the payment; null if there is no such order.</param>
/// <param name="HasChanged">False if the order is unknown, or was already paid or expired.</param>
internal sealed record Payment(Order? Order, bool HasChanged);

[RaftCommand("pay")]
internal sealed record Pay(Guid Id) : ICommand<Book, Payment>
{
    public (Book, Payment) Apply(Book book, ApplyContext context)
    {
        var order = book.Orders.GetValueOrDefault(Id);
        if (order is not { Status: Status.Unpaid }) return (book, new(order, HasChanged: false));

        // After an outage, a payment can come before the timer that is overdue.
        var now = context.WallClock;
        var settled = order with { Status = now < order.PayBy ? Status.Paid : Status.Expired, ChangedAt = now };
        return (book.Store(settled, context), new(settled, HasChanged: true));
    }
}

/// <summary>The command of the timer. Returns the expired order; null unless it was unpaid and due.</summary>
[RaftCommand("expire")]
internal sealed record Expire(Guid Id) : ICommand<Book, Order?>
{
    public (Book, Order?) Apply(Book book, ApplyContext context)
    {
        if (book.Orders.GetValueOrDefault(Id) is not { Status: Status.Unpaid } order || context.WallClock < order.PayBy)
            return (book, null);

        var expired = order with { Status = Status.Expired, ChangedAt = context.WallClock };
        return (book.Store(expired, context), expired);
    }
}

[RaftCommand("mail-sent")]
internal sealed record MailSent(string Key) : ICommand<Book, Unit>
{
    public (Book, Unit) Apply(Book book, ApplyContext context) => (book with { Unsent = book.Unsent.Remove(Key) }, Unit.Default);
}

internal sealed class Shop : RaftStateMachine<Book>
{
    /// <summary>For <c>rxraft query order ID</c>. Null if there is no such order.</summary>
    public static readonly RaftQuery<Book, Guid, Order?> OrderById = new("order", (book, id) => book.Orders.GetValueOrDefault(id));

    public static readonly RaftQuery<Book, (string Email, string? After), RowPage<Order>> OrdersOf =
        new("orders-of", (book, page) => book.Orders.By(Order.ByCustomer, page.Email).GetPage(take: 50, page.After));

    /// <summary>For the Blazor page.</summary>
    public static readonly RaftQuery<Book, int> UnpaidCount = new("unpaid-count", book => book.Unpaid.Count);

    public override Book InitialState => new([], [], new("mail"));

    /// <summary>Returns the order that a command has changed; null if it has changed none.</summary>
    public static Order? FindChanged(object? result) => result switch
    {
        Order order => order,
        Payment { HasChanged: true } payment => payment.Order,
        _ => null,
    };

    public override RaftTimer<Book>? GetNextTimer(Book book) =>
        book.Unpaid.IsEmpty ? null : At(book.Unpaid.Min.PayBy, new Expire(book.Unpaid.Min.Id));
}
