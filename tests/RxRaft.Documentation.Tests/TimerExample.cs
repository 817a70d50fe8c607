using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples.Reservations;

public sealed class TimerExample
{
    [Fact]
    public void Reservations_expire_once_although_their_leader_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Ledger());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var proposals = Enumerable.Range(0, 3).Select(_ => GetLeader().ProposeAsync(new Reserve("ada", 40))).ToList();
        var reservations = proposals.Select(proposal => cluster.Await(proposal)).ToList();
        Assert.Equal(2, reservations.Count(reservation => reservation is not null));

        cluster.PowerOff(cluster.AwaitLeader());
        cluster.RunFor(TimeSpan.FromMinutes(15) - TimeSpan.FromSeconds(1));
        Assert.Equal(20, cluster.Await(GetLeader().ReadStateAsync()).Balances["ada"]);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(100, cluster.Await(GetLeader().ReadStateAsync()).Balances["ada"]);

        IRaftClient<Accounts> GetLeader() => cluster.GetClient<Accounts>(cluster.AwaitLeader());
    }
}
