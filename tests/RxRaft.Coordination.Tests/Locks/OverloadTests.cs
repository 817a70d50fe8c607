using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>Locks beside more commands of the application than the cluster can apply, in virtual time.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class OverloadTests : IDisposable
{
    private readonly SimulatedCluster cluster;
    private readonly SimulatedClient client;
    private readonly NodeId leader, follower;

    public OverloadTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddStateMachine(new Counter()).ServeClients().AddLocks());
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        client = cluster.AddClient("w1", services => services.AddRaftClient(_ => { }).AddStateMachine(new Counter()).AddLocks());
        cluster.RunFor(Seconds(3));
        leader = cluster.Leader!.Value;
        follower = cluster.Nodes[0] == leader ? cluster.Nodes[1] : cluster.Nodes[0];
    }

    public enum Place { Leader, Follower, Client }

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(Place.Leader)]
    [InlineData(Place.Follower)]
    [InlineData(Place.Client)]
    [Trait(Category.Name, Category.Slow)]
    public void Process_gets_and_keeps_a_lock_during_its_own_burst_of_commands(Place place)
    {
        SendBurst(place);

        var handle = cluster.Await(Invoke(place, AcquireAsync), Seconds(3));
        cluster.RunFor(Seconds(12));

        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    [Theory]
    [InlineData(Place.Follower)]
    [InlineData(Place.Client)]
    public void Holder_keeps_its_lock_if_the_leader_crashes_during_a_burst(Place place)
    {
        var handle = cluster.Await(Invoke(place, AcquireAsync));
        SendBurst(place);

        cluster.PowerOff(leader);
        cluster.RunFor(Seconds(15));

        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    [Theory]
    [InlineData(Place.Leader)]
    [InlineData(Place.Follower)]
    [InlineData(Place.Client)]
    public void Renewals_need_no_command(Place place)
    {
        var handle = cluster.Await(Invoke(place, AcquireAsync));
        cluster.RunFor(Seconds(12));        // beyond the first deadline of the lease
        var before = cluster[leader].Status.AppliedIndex;

        cluster.RunFor(Seconds(15));

        Assert.Equal(before, cluster[leader].Status.AppliedIndex);
        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    private static Task<RaftLockHandle> AcquireAsync(IServiceProvider services) =>
        services.GetRequiredService<RaftLockProvider>().CreateLock("import").AcquireAsync().AsTask();

    private T Invoke<T>(Place place, Func<IServiceProvider, T> call) =>
        place == Place.Client ? cluster.Invoke(client, call) : cluster.Invoke(place == Place.Leader ? leader : follower, call);

    /// <summary>Sends commands that take twice the lifetime of a lock.</summary>
    private void SendBurst(Place place)
    {
        foreach (var node in cluster.Nodes) cluster.SlowDownStateMachine(node, TimeSpan.FromMilliseconds(10));
        for (var i = 0; i < 2_000; i++)
            _ = Invoke(place, services => services.GetPlainClient<int, int, int>().ProposeAsync(1));
        cluster.RunFor(Seconds(0.5));
    }

    private sealed class Counter : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + command, state + command);
    }
}
