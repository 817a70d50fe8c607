using System.Collections.Immutable;
using System.Reactive.Concurrency;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A command is applied at the library level of its place in the log: at every node, and in every replay.</summary>
public sealed class LibraryLevelReplayTests
{
    private const int Level = ClusterMetadata.MaxLibraryLevel;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Commands_keep_their_levels_after_a_restart(bool hasSnapshot)
    {
        using var cluster = Start(holdsUpgrades: true);
        Record(cluster);
        cluster.Await(cluster[cluster.AwaitLeader()].Operators.TryFinishUpgrade());
        Record(cluster);
        if (hasSnapshot) cluster.Await(cluster[S1].Operators.TryTakeSnapshot());
        Record(cluster);

        cluster.PowerOff(S1);
        cluster.Restart(S1);

        Assert.Equal([1, Level, Level], ReadLevels(cluster, S1));
    }

    [Fact]
    public void New_member_replays_the_first_command_of_a_new_cluster_at_its_level()
    {
        using var cluster = Start(holdsUpgrades: false);
        Record(cluster);

        cluster.Await(cluster[cluster.AwaitLeader()].Operators.TryAddMember(S4));

        Assert.Equal([Level], ReadLevels(cluster, S4));
    }

    [Fact]
    public void Text_of_a_context_does_not_show_the_level_because_an_application_may_store_it() => Assert.Matches(
        "^ApplyContext { FeatureLevel = 1, ElapsedTime = 00:00:00, Index = #1, Term = T1, WallClock = [^=]* }$",
        new Levels().CreateContext().ToString());

    private static SimulatedCluster Start(bool holdsUpgrades)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Levels());
        options = options with { NewMembers = [S4], Protocol = options.Protocol with { HoldUpgrades = holdsUpgrades } };
        return new SimulatedCluster(options, new HistoricalScheduler()).Start();
    }

    private static void Record(SimulatedCluster cluster) =>
        cluster.Await(cluster.GetClient<ImmutableList<int>>(S1).ProposeAsync(new RecordLevel()));

    private static ImmutableList<int> ReadLevels(SimulatedCluster cluster, NodeId node) =>
        cluster.Await(cluster.GetClient<ImmutableList<int>>(node).ReadStateAsync());

    [RaftCommand("record-level")]
    private sealed record RecordLevel : ICommand<ImmutableList<int>, bool>
    {
        public (ImmutableList<int>, bool) Apply(ImmutableList<int> levels, ApplyContext context) =>
            (levels.Add(context.HasLibraryLevel(Level) ? Level : 1), true);
    }

    private sealed class Levels() : RaftStateMachine<ImmutableList<int>>(commandTypes: [typeof(RecordLevel)])
    {
        public override ImmutableList<int> InitialState => [];
    }
}
