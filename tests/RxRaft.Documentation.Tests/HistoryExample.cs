using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace Examples.History;

// begin-snippet: history-correction
public sealed record Change(string Cart, int Before, int After, string Reason, DateTimeOffset Time);

public sealed record Carts(ImmutableDictionary<string, int> Totals, Outbox<Change> History);

[RaftCommand("correct")]        // returns false if the cart no longer has the expected total
public sealed record Correct(string Cart, int Expected, int Total, string Reason) : ICommand<Carts, bool>
{
    public (Carts, bool) Apply(Carts carts, ApplyContext context)
    {
        if (carts.Totals.GetValueOrDefault(Cart) != Expected) return (carts, false);

        var change = new Change(Cart, Expected, Total, Reason, context.WallClock);
        return (new(carts.Totals.SetItem(Cart, Total), carts.History.Add(change, context, group: Cart)), true);
    }
}
// end-snippet

[RaftCommand("recorded")]
public sealed record MarkRecorded(string Key) : ICommand<Carts, bool>
{
    public (Carts, bool) Apply(Carts carts, ApplyContext context) => (carts with { History = carts.History.Remove(Key) }, true);
}

public sealed class CartStore : RaftStateMachine<Carts>
{
    public override Carts InitialState => new([], new("history"));
}

public sealed class HistoryWriter(Dictionary<string, Change> table) : IOutboxHandler<Change>
{
    public Task HandleAsync(OutboxItem<Change> item, WorkContext context, CancellationToken cancellationToken) =>
        Task.FromResult(table.TryAdd(item.Key, item.Value));
}

public sealed class HistoryExample
{
    [Fact]
    public void Correction_is_applied_and_recorded_once()
    {
        var table = new Dictionary<string, Change>();
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services.AddSingleton(table)
            .AddRaft(_ => { })
            .AddStateMachine(new CartStore(), store => store
                .AddOutbox<Change, HistoryWriter>(all => all.History, key => new MarkRecorded(key))));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var carts = cluster.GetClient<Carts>(cluster.AwaitLeader());
        var correction = new Correct("c-17", Expected: 0, Total: 40, "ticket 812");

        Assert.True(cluster.Await(carts.ProposeAsync(correction)));
        Assert.False(cluster.Await(carts.ProposeAsync(correction)));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal("ticket 812", Assert.Single(table.Values).Reason);
    }
}
