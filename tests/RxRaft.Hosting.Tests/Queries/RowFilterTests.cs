using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Queries;

/// <summary>Filters of the change feed that get their keys from a table.</summary>
public sealed class RowFilterTests : HelpdeskCluster
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Subscriber_gets_exactly_the_commands_that_change_its_rows(bool isRemote)
    {
        Start();
        var ofTicket = Collect(isRemote, desk => desk.ObserveFeed(Helpdesk.EditsOfTicket.For(10)));
        var ofOwner = Collect(isRemote, desk => desk.ObserveFeed(Helpdesk.EditsOfOwner.For(2)));
        Advance(1);
        var random = new Random(1);
        List<string> changesOfTicket = [], changesOfOwner = [];

        foreach (var round in Enumerable.Range(0, 80))
        {
            var (before, command) = (State.Tickets, round % 9 == 0 ? new([new(10, Owner: round % 2)], []) : EditTickets.Draw(random));
            Edit(command);
            var after = State.Tickets;
            if (before.GetValueOrDefault(10) != after.GetValueOrDefault(10)) changesOfTicket.Add(Describe(command));
            if (before.By(Ticket.ByOwner, 2).ToTable() != after.By(Ticket.ByOwner, 2).ToTable()) changesOfOwner.Add(Describe(command));
        }

        Assert.All([changesOfTicket.Count, changesOfOwner.Count], count => Assert.InRange(count, 5, 60));
        Assert.Equal(changesOfTicket, DescribeCommands(ofTicket));
        Assert.Equal(changesOfOwner, DescribeCommands(ofOwner));
    }

    [Fact]
    public void Reset_has_only_the_rows_of_the_subscriber()
    {
        Start();
        Store(new(1, Owner: 7), new(2, Owner: 8), new(3, Owner: 7));

        var ofTicket = Collect(isRemote: true, desk => desk.ObserveFeed(Helpdesk.EditsOfTicket.For(2)));
        var ofOwner = Collect(isRemote: true, desk => desk.ObserveFeed(Helpdesk.EditsOfOwner.For(7)));
        Advance(1);

        Assert.Equal([2], Assert.IsType<FeedItem<Desk>.Reset>(ofTicket[0]).State.Tickets.Keys);
        Assert.Equal([1, 3], Assert.IsType<FeedItem<Desk>.Reset>(ofOwner[0]).State.Tickets.Keys);
    }

    [Fact]
    public void Subscriber_continues_after_commands_that_were_applied_without_any_subscriber()
    {
        Start();
        var first = Collect(isRemote: true, desk => desk.ObserveFeed().Take(1));
        Advance(1);
        Store(new Ticket(1, Owner: 7));
        Store(new Ticket(2, Owner: 8));
        Edit(new([], Removed: [1]));

        var items = Collect(isRemote: true, desk => desk.ObserveFeed(Helpdesk.EditsOfOwner.For(7), after: first[0].Position));
        Advance(1);

        Assert.Equal(["+1 -", "+ -1"], DescribeCommands(items));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Command_that_changes_too_many_rows_resets_only_the_subscribers_of_row_filters(bool isRemote)
    {
        Start();
        var all = Collect(isRemote, desk => desk.ObserveFeed(allowReset: false));
        var ofOwner = Collect(isRemote, desk => desk.ObserveFeed(Helpdesk.EditsOfOwner.For(7)));
        Advance(1);

        Store([.. Enumerable.Range(0, 10_001).Select(id => new Ticket(id, Owner: id))]);
        Advance(5);
        Edit(new([], Removed: [7]));

        Assert.Equal(2, DescribeCommands(all).Count());
        Assert.Equal(["+ -7"], DescribeCommands(ofOwner));
        Assert.Equal([0, 1], ofOwner.OfType<FeedItem<Desk>.Reset>().Select(reset => reset.State.Tickets.Count));
    }

    [Fact]
    public void Remote_subscriber_gets_a_reset_that_follows_a_page_of_other_commands()
    {
        Start();
        var first = Collect(isRemote: true, desk => desk.ObserveFeed().Take(1));
        Advance(1);
        Store(new Ticket(20_000, Owner: 8));
        Store([.. Enumerable.Range(0, 10_001).Select(id => new Ticket(id, Owner: id))]);

        var items = Collect(isRemote: true, desk => desk.ObserveFeed(Helpdesk.EditsOfOwner.For(7), after: first[0].Position));
        Advance(5);

        Assert.Equal([7], Assert.Single(items.OfType<FeedItem<Desk>.Reset>()).State.Tickets.Keys);
    }

    [Fact]
    public void Filter_that_the_state_machine_does_not_list_is_refused()
    {
        var unlisted = RowFilter.ByKey("unlisted", (Desk desk) => desk.Tickets, tickets => new Desk(tickets, Edits: 0));

        Assert.Contains("make it a public static member", Assert.Single(FindFailures(unlisted)), StringComparison.Ordinal);
    }

    [Fact]
    public void Function_that_throws_fails_only_the_subscribers_of_its_filter()
    {
        Assert.EndsWith("no desk", Assert.Single(FindFailures(FaultyHelpdesk.Faulty)), StringComparison.Ordinal);
        Assert.Empty(FindFailures(FaultyHelpdesk.Sound));
    }

    private static List<string> FindFailures(FeedFilter<Desk, int> filter)
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new FaultyHelpdesk());
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        var desk = cluster.Start().GetClient<Desk>(cluster.Nodes[0]);
        List<string> failures = [];
        using var subscription = desk.ObserveFeed(filter.For(1)).Subscribe(_ => { }, failure => failures.Add(failure.Message));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.True(cluster.Await(desk.ProposeAsync(new EditTickets([new(1, Owner: 1)], []))));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        return failures;
    }

    private static IEnumerable<string> DescribeCommands(List<FeedItem<Desk>> items) =>
        items.OfType<FeedItem<Desk>.Applied>().Select(item => Describe((EditTickets)item.Command));

    private static string Describe(EditTickets command) =>
        $"+{string.Join(',', command.Stored.Select(ticket => ticket.Id))} -{string.Join(',', command.Removed)}";

    private sealed class FaultyHelpdesk() : RaftStateMachine<Desk>(commandTypes: [typeof(EditTickets)])
    {
        public static readonly FeedFilter<Desk, int> Sound = RowFilter.ByKey("sound", (Desk desk) => desk.Tickets, rows => new(rows, 0));

        public static readonly FeedFilter<Desk, int> Faulty = RowFilter.ByKey(
            "faulty", (Desk desk) => desk.Edits == 0 ? desk.Tickets : throw new InvalidOperationException("no desk"), rows => new(rows, 0));

        public override Desk InitialState => new([], Edits: 0);
    }
}
