using RxRaft.Links;
using static RxRaft.Links.RouteInput;

namespace RxRaft.Tests;

public sealed class KnownLevelsTests
{
    private const string Main = StateMachineLevel.Main;

    private readonly ReducerRun<ClientRoute, RouteInput, RouteEffect> run = new(ClientRouteTests.Initial, new Tick());

    public KnownLevelsTests() => run.Given(new Start(Seq("a", "b")));

    [Fact]
    public void Level_is_unknown_while_no_node_knows_it()
    {
        run.Given(ClientRouteTests.Opened(1, leader: 1));

        Assert.Null(run.State.Levels.Find(Main));
    }

    [Fact]
    public void Node_that_names_no_levels_counts_as_level_1()
    {
        run.Given(Reported(1, []));

        Assert.Equal(1, run.State.Levels.Find(Main));
    }

    [Fact]
    public void Node_that_is_behind_or_names_no_levels_does_not_lower_the_level()
    {
        run.Given(Reported(1, [new(Main, 3)]), Reported(2, [new(Main, 2)]), Reported(1, []));

        Assert.Equal(3, run.State.Levels.Find(Main));
    }

    [Fact]
    public void Each_state_machine_has_its_own_level()
    {
        run.Given(Reported(1, [new(Main, 3)]), Reported(2, [new(Main, 3), new("orders", 2)]));

        Assert.Equal((3, 2, 1), (run.State.Levels.Find(Main), run.State.Levels.Find("orders"), run.State.Levels.Find("inactive")));
    }

    [Fact]
    public void Level_stays_without_a_connection()
    {
        run.Given(Reported(1, [new(Main, 2)]), ClientRouteTests.Lost(1));

        Assert.Equal(2, run.State.Levels.Find(Main));
    }

    [Fact]
    public void Level_of_another_cluster_is_ignored()
    {
        run.Given(Reported(1, [new(Main, 2)]), Reported(2, [new(Main, 3)], cluster: 9UL << 32));

        Assert.Equal(2, run.State.Levels.Find(Main));
    }

    [Fact]
    public void Level_falls_when_the_client_moves_to_a_restored_cluster()
    {
        run.Given(Reported(1, [new(Main, 3)]), Reported(1, [new(Main, 2)], cluster: 8, restoreTerm: 5));

        Assert.Equal(2, run.State.Levels.Find(Main));
    }

    private static LinkChanged Reported(long link, StateMachineLevel[] levels, ulong cluster = 7, ulong restoreTerm = 0) =>
        new(link, new LinkCondition.Open(new(new((ulong)link), Term: 1, Leader: 1, IsReady: true, Members: [])
        {
            Cluster = new(cluster),
            RestoreTerm = new(restoreTerm),
            FeatureLevels = levels,
        }));
}
