using System.Reactive.Linq;
using RxRaft;

namespace Examples;

public sealed class CommandStreamExample
{
    [Fact]
    public async Task Stream_of_deposits_is_applied()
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

        // begin-snippet: ordering-example
        try
        {
            await bank.ProposeInOrder(deposits).ForEachAsync(balance => Console.WriteLine(balance));     // one result each, in order
        }
        catch (CommandStreamException failure)
        {
            Console.WriteLine($"{failure.AppliedCount} were applied, and perhaps up to {failure.UncertainCount} more");
        }
        // end-snippet

        Assert.Equal(6, await bank.ReadAsync(Bank.Total));
    }
}
