using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting.Queries;

internal sealed record Ticket(int Id, int Owner, string Text = "")
{
    public static readonly TableIndex<Ticket, int> ByOwner = new(ticket => ticket.Owner);

    [FeatureLevel(Added = 2)]
    public static readonly TableIndex<Ticket, string> ByCode =
        new(ticket => ticket.Text is ['#', ..] ? ticket.Text : null) { IsUnique = true };
}

/// <param name="Edits">Changes with each command.</param>
internal sealed record Desk(Table<int, Ticket> Tickets, long Edits);

[RaftCommand("edit")]
internal sealed record EditTickets(ImmutableArray<Ticket> Stored, ImmutableArray<int> Removed) : ICommand<Desk, bool>
{
    public static EditTickets Draw(Random random) => new(
        [.. Enumerable.Range(0, random.Next(4)).Select(_ => new Ticket(random.Next(60), random.Next(6), $"{random.Next(3)}"))],
        [.. Enumerable.Range(0, random.Next(2)).Select(_ => random.Next(60))]);

    public (Desk, bool) Apply(Desk desk, ApplyContext context)
    {
        var tickets = desk.Tickets.SetItems(Stored.Select(ticket => KeyValuePair.Create(ticket.Id, ticket)));
        return (new(tickets.RemoveRange(Removed), desk.Edits + 1), true);
    }
}

internal sealed class Helpdesk() : RaftStateMachine<Desk>(commandTypes: [typeof(EditTickets)])
{
    public static readonly RaftQuery<Desk, int, Ticket?> One = new("one", (desk, id) => desk.Tickets.GetValueOrDefault(id));

    public static readonly RaftQuery<Desk, int, RowPage<Ticket>> PageFrom =
        new("from", (desk, id) => desk.Tickets.Values.From(id).GetPage(3));

    public static readonly RaftQuery<Desk, int, RowPage<Ticket>> LastOwnersTo =
        new("last", (desk, owner) => desk.Tickets.By(Ticket.ByOwner).To(owner).Reverse().GetPage(3));

    /// <summary>It reads its rows only while it is serialized.</summary>
    public static readonly RaftQuery<Desk, int, IEnumerable<Ticket>> Lazy =
        new("lazy", (desk, owner) => desk.Tickets.By(Ticket.ByOwner, owner));

    public static readonly RaftQuery<Desk, int, long> WithCounter =
        new("counter", (desk, id) => desk.Tickets.ContainsKey(id) ? desk.Edits : 0);

    public static readonly RaftQuery<Desk, int> Count = new("count", desk => desk.Tickets.Count);

    public static readonly RaftQuery<Desk, int, Table<int, Ticket>> OfOwner =
        new("of-owner", (desk, owner) => desk.Tickets.By(Ticket.ByOwner, owner).ToTable());

    public static readonly RaftQuery<Desk, Table<int, Ticket>> All = new("all", desk => desk.Tickets);

    public static readonly FeedFilter<Desk, int> EditsOfTicket =
        RowFilter.ByKey("edits-of-ticket", (Desk desk) => desk.Tickets, tickets => new Desk(tickets, Edits: 0));

    public static readonly FeedFilter<Desk, int> EditsOfOwner =
        RowFilter.ByIndex("edits-of-owner", (Desk desk) => desk.Tickets, Ticket.ByOwner, tickets => new Desk(tickets, Edits: 0));

    public override Desk InitialState => new([], Edits: 0);
}
