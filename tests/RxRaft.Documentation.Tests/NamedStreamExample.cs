using System.Reactive.Linq;
using RxRaft;

namespace Examples;

public sealed class NamedStreamExample
{
    [Fact]
    public async Task Stream_of_deposits_is_applied_once()
    {
        var (id, cluster) = (new NodeId(1), ClusterConfiguration.Of(1));
        await using var node = RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = new InMemoryNetwork(cluster).Connect(id),
            Storage = new InMemoryStorage(),
        }, new Bank());
        var bank = node.GetClient<Balances>();
        var deposits = Observable.Range(1, 3).Select(amount => new Deposit("ada", amount));

        // begin-snippet: ordering-resuming-stream
        var import = bank.ProposeResumable("deposits-2030-01.csv", applied => deposits.Skip((int)applied));
        await import.Retry(3).ForEachAsync(balance => Console.WriteLine(balance));
        // end-snippet

        Assert.Equal(0, await import.Count());
        Assert.Equal(6, await bank.ReadAsync(Bank.Total));
    }
}
