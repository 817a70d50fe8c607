using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class TimerExample
{
    [Fact]
    public void Hold_expires_although_its_leader_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new BoxOffice());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        _ = GetLeader().ProposeAsync(new HoldSeat("A1"));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        cluster.PowerOff(cluster.AwaitLeader());
        cluster.RunFor(TimeSpan.FromSeconds(28));
        Assert.Single(cluster.Await(GetLeader().ReadStaleStateAsync()).State.BySeat);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.Empty(cluster.Await(GetLeader().ReadStaleStateAsync()).State.BySeat);

        IRaftClient<Holds> GetLeader() => cluster.GetClient<Holds>(cluster.AwaitLeader());
    }
}
