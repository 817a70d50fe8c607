using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace Examples;

public sealed class SimulationExamples
{
    // begin-snippet: simulation-scenarios-of-your-own
    [Fact]
    public void Isolated_leader_is_replaced_and_follows_the_new_one()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 5, seed: 42), new TestScheduler());
        Transcript.Describe(cluster).Subscribe(Console.WriteLine);              // what each node did, and why
        cluster.Start();
        var oldLeader = cluster.AwaitLeader();

        cluster.Network.IsolateNode(oldLeader);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        var newLeader = Assert.Single(cluster.NodesInLeaderRole);
        Assert.NotEqual(oldLeader, newLeader);

        cluster.Network.ReconnectNode(oldLeader);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(newLeader, cluster[oldLeader].Status.Leader);
    }

    [Fact]
    public void Deposit_is_applied_once_although_the_leader_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 7).WithStateMachine(new Bank());
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        cluster.Start();
        var leader   = cluster.AwaitLeader();
        var follower = cluster.RunningNodes.First(node => node != leader);

        var balance = cluster.GetClient<Balances>(follower)
            .ProposeAsync(new Deposit("ada", 100));                             // time stands still until Await
        cluster.PowerOff(leader);

        Assert.Equal(100, cluster.Await(balance));
    }
    // end-snippet

    // begin-snippet: simulation-example
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void Bank_keeps_every_deposit_whatever_fails(ulong seed)
    {
        var workload = new Workload<Balances>(
            new Bank(), (random, number, _) => new Deposit(random.NextBool(0.5) ? "ada" : "bob", number));

        Swarm.Run(seed, swarm => swarm.WithWorkload(workload));
    }
    // end-snippet
}
