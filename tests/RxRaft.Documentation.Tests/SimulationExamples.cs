using Examples.Composing;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace Examples;

public sealed class SimulationExamples
{
    // begin-snippet: testing-network-partition
    [Fact]
    public void Transfer_is_applied_once_after_a_network_partition()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithStateMachine(new Ledger());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var oldLeader = cluster.AwaitLeader();
        var ledger    = cluster.GetClient<Accounts>(oldLeader);

        cluster.Network.IsolateNode(oldLeader);
        var transfer = ledger.ProposeAsync(new Transfer("ada", "bob", 30));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.False(transfer.IsCompleted);                                     // this node has no majority
        Assert.NotEqual(oldLeader, cluster.AwaitLeader());

        cluster.Network.HealAll();
        Assert.Equal(70, cluster.Await(transfer));
        Assert.Equal(30, cluster.Await(ledger.ReadAsync(Ledger.Balance.For("bob"))));
    }
    // end-snippet

    // begin-snippet: testing-workload
    [Fact]
    public void Ledger_can_be_replicated()
    {
        var workload = new Workload<Accounts>(new Ledger(), (random, number, _) =>
            random.NextBool(0.5) ? new Transfer("ada", "bob", number) : new Transfer("bob", "ada", number));

        Swarm.Run([1, 2, 3], swarm => swarm.WithWorkload(workload));
    }
    // end-snippet
}
