using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>A service may finish its work in <c>StopAsync</c>, but only while it has its lease.</summary>
public sealed class DrainTests
{
    private readonly List<string> events = [];

    [Theory]
    [InlineData("stop", "drained"), InlineData("cut", "cancelled"), InlineData("revoke", "cancelled")]
    [InlineData("stop, cut", "cancelled"), InlineData("stop, revoke", "cancelled")]
    [Trait(Category.Name, Category.Slow)]
    public void Restartable_service_ends_before_its_successor_starts(string faults, string expected)
    {
        using var fleet = new WorkerFleet();
        var owner = fleet.Cluster.AddClient("a", Register);
        fleet.Advance(2);
        fleet.Cluster.AddClient("b", Register);

        if (faults.StartsWith("stop", StringComparison.Ordinal)) fleet.Cluster.Stop(owner);
        fleet.Advance(1);
        if (faults.EndsWith("cut", StringComparison.Ordinal)) fleet.Cluster.Isolate(owner);
        if (faults.EndsWith("revoke", StringComparison.Ordinal)) fleet.Revoke(owner);
        fleet.Advance(25);

        Assert.Equal(["start", expected, "start"], events);

        void Register(IServiceCollection services) =>
            services.AddSingleton(events).AddRaftClient(_ => { }).AddSingletonService<Consumer>(OnLeaseLost.Restart, "shop");
    }

    [Theory, InlineData(false, "drained"), InlineData(true, "cancelled")]
    public void Leader_service_ends_before_its_successor_starts(bool isCutOff, string expected)
    {
        using var cluster = StartVoters((_, raft) => raft.AddLeaderService<Consumer>().Services
            .AddScoped(own => new Consumer(events, own.GetRequiredService<TimeProvider>()) { DrainTime = TimeSpan.FromSeconds(4) }));
        var leader = cluster.Leader!.Value;

        cluster.Stop(leader);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        if (isCutOff) cluster.Network.IsolateNode(leader);
        cluster.RunFor(TimeSpan.FromSeconds(25));

        Assert.Equal(["start", expected, "start"], events);
    }

    [Fact]
    public void Injected_client_lasts_until_a_service_that_starts_once_is_handed_over()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddStateMachine(new Counter()).ServeClients().AddWorkers());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var owner = cluster.AddClient("a", Register);
        cluster.RunFor(TimeSpan.FromSeconds(8));
        cluster.AddClient("b", Register);
        cluster.Invoke(owner, own => own.GetPlainClient<int, int, int>());

        cluster.Stop(owner);
        cluster.RunFor(TimeSpan.FromSeconds(22));

        Assert.Equal(["start", "drained", "start"], events);

        void Register(IServiceCollection services) =>
            services.AddSingleton(events).AddRaftClient(_ => { }).AddStateMachine(new Counter())
                .AddSingletonService<Consumer>(OnLeaseLost.Exit, "shop");
    }

    private SimulatedCluster StartVoters(Action<NodeId, RaftBuilder> register)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((node, services) =>
            register(node, services.AddSingleton(events).AddRaft(_ => { })));
        var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(8));
        return cluster;
    }

    private sealed class Consumer(List<string> events, TimeProvider time) : IHostedService
    {
        public TimeSpan DrainTime { get; init; } = TimeSpan.FromSeconds(20);

        public Action? OnStart { get; init; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            events.Add("start");
            OnStart?.Invoke();
            return Task.CompletedTask;
        }

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(DrainTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            events.Add(cancellationToken.IsCancellationRequested ? "cancelled" : "drained");
        }
    }
}
