using System.Collections.Immutable;
using RxRaft;

namespace Examples;

// begin-snippet: guides-bank-in-examples
public sealed record Deposit(string Account, long Amount);

public sealed class Bank : JsonStateMachine<ImmutableDictionary<string, long>, Deposit, long>
{
    public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;

    public override (ImmutableDictionary<string, long> State, long Result) Apply(
        ImmutableDictionary<string, long> accounts, Deposit deposit, ApplyContext context)
    {
        var balance = accounts.GetValueOrDefault(deposit.Account) + deposit.Amount;
        return (accounts.SetItem(deposit.Account, balance), balance);
    }
}
// end-snippet

public sealed class StateMachineExample
{
    [Fact]
    public async Task Every_node_accepts_commands_and_reads()
    {
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(cluster);
        var nodes = cluster.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
        }, new Bank())).ToList();

        foreach (var node in nodes)
        {
            // begin-snippet: guides-bank-in-examples-2
            long balance = await node.ProposeAsync(new Deposit("ada", 100));        // applied exactly once; call any node
            long seen    = await node.ReadAsync(accounts => accounts["ada"]);       // linearizable: never stale
            // end-snippet
            Assert.Equal(balance, seen);
        }

        Assert.Equal(300, await nodes[0].ReadAsync(accounts => accounts["ada"]));
        foreach (var node in nodes) await node.DisposeAsync();
    }

    [Fact]
    public async Task Feed_ends_with_its_node()
    {
        var cluster = ClusterConfiguration.Of(1);
        var id = cluster.Members[0];
        var node = RaftNode.Start(
            new()
            {
                Id = id,
                InitialConfiguration = cluster,
                Transport = new InMemoryNetwork(cluster).Connect(id),
                Storage = new InMemoryStorage(),
            },
            new Bank());
        var printing = PrintAsync();

        await node.ProposeAsync(new Deposit("ada", 100));
        Assert.False(printing.IsCompleted);
        await node.DisposeAsync();
        await printing;

        async Task PrintAsync()
        {
            // begin-snippet: feed-example-2
            await foreach (var change in node.ReadChangesAsync())   // node.ObserveChanges() is the IObservable
                Console.WriteLine(change);                          // Reset, Applied or CaughtUp
            // end-snippet
        }
    }
}
