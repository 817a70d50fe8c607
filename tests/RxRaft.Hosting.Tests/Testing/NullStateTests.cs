using System.Reactive.Concurrency;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A <c>default</c> in one branch must not erase the state at all nodes.</summary>
public sealed class NullStateTests
{
    [Fact]
    public void Command_that_returns_a_null_state_fails_and_changes_nothing()
    {
        using var cluster = Start(new Desk("ada"));
        var desk = cluster.GetClient<string>(cluster.AwaitLeader());

        var failure = Assert.Throws<CommandFailedException>(() => cluster.Await(desk.ProposeAsync(new Take(""))));

        Assert.Contains("Take.Apply has returned a null state", failure.Message, StringComparison.Ordinal);
        Assert.All(cluster.Nodes, node => Assert.Equal("ada", cluster.Await(cluster.GetClient<string>(node).ReadStateAsync())));
    }

    [Fact]
    public void Migration_that_returns_a_null_state_stops_applying()
    {
        using var cluster = Start(new Desk("ada", maxLevel: 2));

        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Contains(
            cluster[cluster.Nodes[0]].Status.Alarms,
            alarm => alarm.Message.Contains("UpgradeState has returned a null state", StringComparison.Ordinal));
    }

    [Fact, Trait(Category.Name, Category.Integration)]
    public void State_may_begin_as_null_also_in_a_swarm() =>
        Swarm.Run(seed: 1, swarm => swarm.WithWorkload(new Workload<string>(new Desk(null!), (_, number, _) => new Take($"{number}"))));

    [Fact]
    public void Context_for_a_unit_test_has_the_highest_level_and_the_date_of_a_simulation()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 1, seed: 1), new HistoricalScheduler());

        var context = new Desk("ada", maxLevel: 3).CreateContext();

        Assert.Equal((3, cluster.WallClock), (context.FeatureLevel, context.WallClock));
    }

    private static SimulatedCluster Start(Desk desk) =>
        new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(desk), new HistoricalScheduler()).Start();

    [RaftCommand("take")]
    private sealed record Take(string Name) : ICommand<string, bool>
    {
        public (string, bool) Apply(string holder, ApplyContext context) => Name == "" ? default : (Name, true);
    }

    private sealed class Desk(string first, int maxLevel = 1) : RaftStateMachine<string>(commandTypes: [typeof(Take)])
    {
        public override string InitialState => first;

        public override int MaxFeatureLevel => maxLevel;

        public override string UpgradeState(string state, int featureLevel) => null!;
    }
}
