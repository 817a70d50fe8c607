using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class ManyObserversExample
{
    [Fact]
    public void Keys_lead_a_deposit_to_its_observer()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Bank());
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        var bank = cluster.Start().GetClient<Balances>(cluster.Nodes[0]);

        // begin-snippet: many-observers-example
        var balanceOf = new RaftQuery<Balances, string, long>("balance", (balances, account) => balances.Of(account))
            .ChangedBy((Deposit deposit) => [deposit.Account]);
        // end-snippet

        // begin-snippet: many-observers-example-2
        using var subscription = bank.Observe(balanceOf.For("ada")).Subscribe(balance => Console.WriteLine(balance));
        // end-snippet

        var value = bank.Observe(balanceOf.For("ada")).Skip(1).FirstAsync().ToTask();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Await(bank.ProposeAsync(new Deposit("bob", 1)));
        cluster.Await(bank.ProposeAsync(new Deposit("ada", 7)));

        Assert.Equal(7, cluster.Await(value));
    }
}
