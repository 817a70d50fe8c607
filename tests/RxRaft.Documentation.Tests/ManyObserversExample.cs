using System.Collections.Immutable;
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
        var node = cluster.Start().GetNode<ImmutableDictionary<string, long>, Deposit, long>(cluster.Nodes[0]);

        // begin-snippet: many-observers-example
        var balanceOf = new RaftQuery<ImmutableDictionary<string, long>, string, long>(
                "balance", (accounts, name) => accounts.GetValueOrDefault(name))
            .ChangedBy((Deposit deposit) => [deposit.Account]);
        // end-snippet

        // begin-snippet: many-observers-example-2
        using var subscription = node.Observe(balanceOf, "ada").Subscribe(balance => Console.WriteLine(balance));
        // end-snippet

        var value = node.Observe(balanceOf, "ada").Skip(1).FirstAsync().ToTask();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Await(node.ProposeAsync(new("bob", 1)));
        cluster.Await(node.ProposeAsync(new("ada", 7)));

        Assert.Equal(7, cluster.Await(value));
    }
}
