namespace RxRaft.Samples;

public sealed class SimulationControlsTests
{
    private static readonly NodeId S1 = new(1);
    private static readonly NodeId S2 = new(2);

    [Fact]
    public void Reconnecting_a_node_leaves_other_nodes_isolated()
    {
        using var driver = new SimulationDriver();
        driver.Press('1', 'i', '2', 'i', 'n');

        Assert.True(driver.Cluster.Network.IsIsolated(S1));
        Assert.False(driver.Cluster.Network.IsIsolated(S2));
    }

    [Fact]
    public void Keys_without_effect_in_the_current_state_are_ignored()
    {
        using var driver = new SimulationDriver();
        driver.Press('n', 'r', 'c', 'c', 'i', 'i', 'x', 'l', 'l', 'a', 'a');

        Assert.Equal(5, driver.Cluster.RunningNodes.Count);
        Assert.DoesNotContain(true, toSeq(driver.Cluster.Nodes).Map(driver.Cluster.Network.IsIsolated));
    }

    [Fact]
    public void One_key_isolates_the_leader()
    {
        using var driver = new SimulationDriver();
        var leader = driver.Leader;
        driver.Press('l');

        Assert.True(driver.Cluster.Network.IsIsolated(leader));
    }

    [Fact]
    public void Arrow_keys_continue_at_the_other_end()
    {
        var up = new ConsoleKeyInfo('\0', ConsoleKey.UpArrow, shift: false, alt: false, control: false);
        var down = new ConsoleKeyInfo('\0', ConsoleKey.DownArrow, shift: false, alt: false, control: false);

        Assert.Equal(new NodeId(5), SimulationControls.Initial.Press(up).SelectedNode);
        Assert.Equal(S1, SimulationControls.Initial.Press(up).Press(down).SelectedNode);
    }

    [Fact]
    public void Command_proposed_at_any_node_is_applied_by_all()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Leader, 'p');
        driver.SelectAndPress(driver.Follower, 'p');
        driver.RunFor(seconds: 1);

        Assert.Equal(Seq<long>(2, 2, 2, 2, 2), driver.Counts);
    }

    [Fact]
    public void Capital_p_proposes_100_commands()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Follower, 'P');
        driver.RunFor(seconds: 1);

        Assert.Equal(Seq<long>(100, 100, 100, 100, 100), driver.Counts);
    }

    [Fact]
    public void Command_proposed_at_isolated_follower_is_applied_after_reconnection()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Follower, 'i', 'p');
        driver.RunFor(seconds: 1);
        Assert.Equal(Seq<long>(0, 0, 0, 0, 0), driver.Counts);

        driver.Press('n');
        driver.RunFor(seconds: 1);
        Assert.Equal(Seq<long>(1, 1, 1, 1, 1), driver.Counts);
    }

    [Fact]
    public void Commands_proposed_at_isolated_leader_are_applied_once_under_the_next_leader()
    {
        using var driver = new SimulationDriver();
        var firstLeader = driver.Leader;
        driver.SelectAndPress(firstLeader, 'p');
        driver.RunFor(seconds: 1);

        driver.Press('l', 'P');
        driver.RunFor(seconds: 1);
        Assert.NotEqual(firstLeader, driver.Leader);
        Assert.Equal(Seq<long>(1, 1, 1, 1, 1), driver.Counts);

        driver.Press('a');
        driver.RunFor(seconds: 1);
        Assert.Equal(Seq<long>(101, 101, 101, 101, 101), driver.Counts);
    }

    [Fact]
    public void Crashed_node_accepts_no_commands_and_forgets_pending_ones()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Follower, 'i', 'P', 'c', 'p', 'a');
        driver.RunFor(seconds: 1);

        Assert.Equal(Seq<long>(0, 0, 0, 0, 0), driver.Counts);
    }

    [Fact]
    public void Follower_that_needs_dropped_entries_installs_a_snapshot()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Follower, 'i');
        driver.SelectAndPress(driver.Leader, 'P');
        driver.RunFor(seconds: 1);
        driver.Press('a');
        driver.RunFor(seconds: 1);

        Assert.Contains(driver.Events, line =>
            line.Node == driver.Follower && line.Text.Contains("installed", StringComparison.Ordinal));
        Assert.Equal(Seq<long>(100, 100, 100, 100, 100), driver.Counts);
    }
}
