using System.Collections.Immutable;
using System.Text.Json.Serialization;
using LanguageExt;
using RxRaft;

namespace Orders;

[JsonConverter(typeof(JsonStringEnumConverter<Status>))]
internal enum Status { Unpaid, Paid, Expired }

/// <param name="Email">Has a default, because the orders in earlier snapshots lack it.</param>
internal sealed record Order(
    Guid Id, string Item, Status Status, DateTimeOffset PayBy, DateTimeOffset ChangedAt, string Email = Place.DefaultEmail);

internal sealed record Mail(string To, Guid OrderId, Status Status, string Text);

/// <summary>The replicated state.</summary>
/// <param name="Unpaid">The deadlines of the unpaid orders, earliest first.</param>
internal sealed record Book(
    ImmutableDictionary<Guid, Order> Orders, ImmutableSortedSet<(DateTimeOffset PayBy, Guid Id)> Unpaid, Outbox<Mail> Unsent);

[JsonDerivedType(typeof(Place), "place"), JsonDerivedType(typeof(Pay), "pay")]
[JsonDerivedType(typeof(Expire), "expire"), JsonDerivedType(typeof(MailSent), "mail-sent")]
internal abstract record Command;

/// <summary>The client chooses the id, so it can repeat the command at any replica.</summary>
internal sealed record Place(Guid Id, string Item, TimeSpan PayWithin, string Email = Place.DefaultEmail) : Command
{
    public const string DefaultEmail = "customer@example.com";
}

internal sealed record Pay(Guid Id) : Command;

internal sealed record Expire(Guid Id) : Command;

internal sealed record MailSent(string Key) : Command;

/// <summary>The rules of the shop. The result of a command is the order that it has changed; null if it has changed none.</summary>
internal sealed class Shop : JsonStateMachine<Book, Command, Order?>
{
    public override Book InitialState => new(ImmutableDictionary<Guid, Order>.Empty, [], new("mail"));

    public override Option<Timer<Command>> GetNextTimer(Book book) =>
        book.Unpaid.IsEmpty ? Prelude.None : At(book.Unpaid.Min.PayBy, new Expire(book.Unpaid.Min.Id));

    public override (Book State, Order? Result) Apply(Book book, Command command, ApplyContext context)
    {
        var now = context.WallClock;
        return command switch
        {
            Place(var id, var item, var payWithin, var email) when !book.Orders.ContainsKey(id) =>
                Change(book, new(id, item, Status.Unpaid, now + payWithin, now, email), context),

            // After an outage, a payment can come before the timer that is overdue.
            Pay(var id) when FindUnpaid(book, id) is { } order =>
                Change(book, order with { Status = now < order.PayBy ? Status.Paid : Status.Expired, ChangedAt = now }, context),
            Expire(var id) when FindUnpaid(book, id) is { } order && now >= order.PayBy =>
                Change(book, order with { Status = Status.Expired, ChangedAt = now }, context),
            MailSent(var key) => (book with { Unsent = book.Unsent.Remove(key) }, null),
            _ => (book, null),
        };
    }

    private static Order? FindUnpaid(Book book, Guid id) =>
        book.Orders.GetValueOrDefault(id) is { Status: Status.Unpaid } order ? order : null;

    /// <summary>The order, its deadline and its mail change together, so no failure can separate them.</summary>
    private static (Book, Order) Change(Book book, Order order, ApplyContext context)
    {
        var deadline = (order.PayBy, order.Id);
        var mail = new Mail(order.Email, order.Id, order.Status, $"Your order of {order.Item}: {order.Status}");

        // The group keeps the mails of an order in their order. The receiver keeps a dead mail server from delaying other domains.
        var domain = order.Email.Split('@')[^1].ToLowerInvariant();
        var changed = new Book(
            book.Orders.SetItem(order.Id, order),
            order.Status == Status.Unpaid ? book.Unpaid.Add(deadline) : book.Unpaid.Remove(deadline),
            book.Unsent.Add(mail, context, group: $"{order.Id}", receiver: domain));
        return (changed, order);
    }
}
