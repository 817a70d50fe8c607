using System.Collections.Immutable;
using RxRaft;

namespace Examples;

public sealed record Balances(ImmutableDictionary<string, long> ByAccount)
{
    public long Of(string account) => ByAccount.GetValueOrDefault(account);
}

[RaftCommand("deposit")]
public sealed record Deposit(string Account, long Amount) : ICommand<Balances, long>
{
    public (Balances, long) Apply(Balances balances, ApplyContext context)
    {
        var balance = balances.Of(Account) + Amount;
        return (new(balances.ByAccount.SetItem(Account, balance)), balance);
    }
}

public sealed class Bank : RaftStateMachine<Balances>
{
    public static readonly RaftQuery<Balances, string, long> Balance = new("balance", (balances, account) => balances.Of(account));

    public static readonly RaftQuery<Balances, long> Total = new("total", balances => balances.ByAccount.Values.Sum());

    public override Balances InitialState => new(ImmutableDictionary<string, long>.Empty);
}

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
            var bank = node.GetClient<Balances>();
            long balance = await bank.ProposeAsync(new Deposit("ada", 100));        // applied exactly once; call any node
            long seen    = await bank.ReadAsync(Bank.Balance.For("ada"));           // linearizable: never stale
            Assert.Equal(balance, seen);
        }

        Assert.Equal(300, await nodes[0].GetClient<Balances>().ReadAsync(Bank.Total));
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
        var bank = node.GetClient<Balances>();
        var printing = PrintAsync();

        await bank.ProposeAsync(new Deposit("ada", 100));
        Assert.False(printing.IsCompleted);
        await node.DisposeAsync();
        await printing;

        async Task PrintAsync()
        {
            await foreach (var item in bank.ReadFeedAsync())
                Console.WriteLine(item);        // Reset, Applied or CaughtUp
        }
    }
}
