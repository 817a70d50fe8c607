using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting.Queries;

/// <summary>Live queries of tables, at hosted nodes and at a remote client, in virtual time.</summary>
public sealed class TableObserverTests : HelpdeskCluster
{
    /// <summary>A simulated node also runs each query whose keys have not changed, and fails if its result has.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_change_of_a_row_a_range_or_a_page_is_missed(int seed)
    {
        Start();
        var (random, checks) = (new Random(seed), new List<Action>());
        foreach (var argument in Enumerable.Range(0, 6))
        {
            Watch(Helpdesk.One.For(10 * argument));
            Watch(Helpdesk.PageFrom.For(10 * argument));
            Watch(Helpdesk.LastOwnersTo.For(argument));
            Watch(Helpdesk.Lazy.For(argument));
            Watch(Helpdesk.WithCounter.For(argument));
            Watch(Helpdesk.OfOwner.For(argument));
            Watch(RaftView.Combine(Helpdesk.Count, Helpdesk.All, Helpdesk.OfOwner.For(argument)));
        }

        for (var round = 0; round < 40; round++)
        {
            Edit(EditTickets.Draw(random));
            checks.ForEach(check => check());
        }

        void Watch<T>(IRaftView<Desk, T> view)
        {
            var values = Collect(isRemote: random.Next(2) == 0, desk => desk.Observe(view));
            checks.Add(() => Assert.Equal(view.Evaluate(State), values[^1]));
        }
    }

    [Fact]
    public void Change_runs_only_the_queries_that_have_read_its_row()
    {
        Start(checksKeys: false);
        Store([.. Enumerable.Range(0, 200).Select(id => new Ticket(id, Owner: id))]);
        foreach (var id in Enumerable.Range(0, 200))
        {
            Collect(isRemote: false, desk => desk.Observe(Helpdesk.One.For(id)));
            Collect(isRemote: false, desk => desk.Observe(Helpdesk.PageFrom.For(id)));
            Collect(isRemote: false, desk => desk.Observe(Helpdesk.OfOwner.For(id)));
        }

        Advance(1);
        var before = CountEvaluations();

        Store(new Ticket(100, Owner: 7));

        // Three pages show the row, and one has seen it as the row that follows.
        Assert.Equal([4, 2, 1], CountEvaluations().Zip(before, (now, then) => now - then));

        long[] CountEvaluations() => [.. Cluster[Cluster.Nodes[0]].Machines.Get<Desk>().LiveQueries.GetCounters()
            .OrderBy(query => query.Key, StringComparer.Ordinal).Select(query => query.Value.Evaluations)];
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_begin_with_all_rows_and_then_have_what_differs(bool isRemote)
    {
        Start();
        Store(new(1, Owner: 7), new(2, Owner: 7), new(3, Owner: 8));
        var changes = Collect(isRemote, desk => desk.ObserveChanges(Helpdesk.OfOwner.For(7)));
        Advance(1);

        Store(new Ticket(4, Owner: 8));
        Store(new(1, Owner: 7, "late"), new(2, Owner: 8), new(3, Owner: 7));

        Assert.Equal(["reset +1,2 ~ -", "+3 ~1 -2"], changes.Select(Describe));
        Assert.Equal(("late", 7), (changes[1].Updated[1].Text, changes[1].Removed[2].Owner));
    }

    [Fact]
    public void Remote_client_gets_a_table_that_is_larger_than_a_frame()
    {
        Start();
        foreach (var id in Enumerable.Range(0, 12)) Store(new Ticket(id, Owner: 1, new('x', 500_000)));
        var changes = Collect(isRemote: true, desk => desk.ObserveChanges(Helpdesk.All));
        Advance(5);

        Edit(new([], Removed: [3]));

        Assert.Equal([$"reset +{string.Join(',', Enumerable.Range(0, 12))} ~ -", "+ ~ -3"], changes.Select(Describe));
    }

    [Fact]
    public void Changes_add_up_to_the_table_through_failovers_and_snapshots()
    {
        Start();
        var (random, copy) = (new Random(1), new Dictionary<int, Ticket>());
        var changes = Collect(isRemote: true, desk => desk.ObserveChanges(Helpdesk.All));
        for (var round = 0; round < 30; round++)
        {
            Edit(EditTickets.Draw(random));
            if (round % 10 == 4) TakeSnapshots();
            if (round % 10 == 7) InterruptCluster(seconds: 1);
        }

        foreach (var change in changes)
        {
            foreach (var (id, ticket) in change.Added) copy.Add(id, ticket);
            foreach (var (id, ticket) in change.Updated) copy[id] = ticket;
            Assert.All(change.Removed.Keys, id => Assert.True(copy.Remove(id)));
        }

        Assert.Single(changes, change => change.IsReset);
        Assert.Equal(State.Tickets, copy.ToTable());
    }

    [Fact]
    public void Page_without_rows_is_a_mistake_of_the_caller()
    {
        var query = new RaftQuery<Desk, int, RowPage<Ticket>>("page", (desk, take) => desk.Tickets.Values.GetPage(take));
        var failure = Assert.ThrowsAny<ArgumentException>(() => query.For(0).Evaluate(new([], Edits: 0)));

        var rejection = new QueryTable<Desk>(new(1), new Helpdesk(), [query]).DescribeFailure(query.Name, failure);

        Assert.Equal(RejectionCause.InvalidValue, rejection.Cause);
    }

    [Fact]
    public void Unique_index_refuses_duplicates_only_from_its_level()
    {
        IStateMachine<Desk> machine = new Helpdesk();
        var context = ((Helpdesk)machine).CreateContext();
        var (desk, _) = machine.Apply(machine.InitialState, Create(1, 2), context with { FeatureLevel = 1 });

        Assert.Equal(2, machine.StateSerializer.Deserialize(machine.StateSerializer.ToBytes(desk)).Tickets.By(Ticket.ByCode, "#1").Count);
        Assert.Throws<ArgumentException>(() => machine.Apply(desk, Create(3), context));

        static EditTickets Create(params int[] ids) => new([.. ids.Select(id => new Ticket(id, Owner: 1, "#1"))], []);
    }

    [Fact]
    public void Workload_with_a_table_passes_the_swarm() => Swarm.Run([1, 2, 3, 4], swarm =>
        swarm.WithWorkload(new Workload<Desk>(new Helpdesk(), (random, _, _) => EditTickets.Draw(new(random.NextInt(1 << 30))))));

    private static string Describe(RowChanges<int, Ticket> changes) => (changes.IsReset ? "reset " : "")
        + $"+{string.Join(',', changes.Added.Keys)} ~{string.Join(',', changes.Updated.Keys)} -{string.Join(',', changes.Removed.Keys)}";
}
