namespace RxRaft.Samples;

public sealed class SimulationViewTests
{
    [Theory]
    [InlineData(80, 24)]
    [InlineData(80, 17)]
    [InlineData(200, 60)]
    public void View_fills_all_lines_except_the_last(int width, int height)
    {
        var lines = DrawClusterWithFailures(width, height);

        Assert.Equal(height - 1, lines.Length);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, width));
    }

    [Fact]
    public void Too_small_terminal_is_reported() =>
        Assert.Contains("too small", Assert.Single(DrawClusterWithFailures(60, 12)), StringComparison.Ordinal);

    [Fact]
    public void Roles_and_failures_are_readable_without_colours()
    {
        var text = string.Concat(DrawClusterWithFailures(80, 24));

        foreach (var word in (string[])["LEADER", "follower", "crashed", "isolated", "down", "lease", "election"])
            Assert.Contains(word, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(120)]
    public void Table_shows_log_commit_index_and_count_of_every_node(int width)
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Leader, 'P');
        driver.RunFor(seconds: 1);
        driver.Press('l', 'p');                                 // the isolated leader appends an entry that it cannot commit
        driver.SelectAndPress(driver.Follower, 'c');
        driver.RunFor(seconds: 0.05);

        Assert.Equal(["T1#103", "#102", "100"], driver.GetRow(driver.Leader, width)[5..8]);
        Assert.Equal(["T1#102", "-", "-"], driver.GetRow(driver.Follower, width)[5..8]);
        Assert.Equal(["T1#102", "#102", "100"], driver.GetRow(driver.Cluster.RunningNodes[^1], width)[5..8]);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(100)]
    [InlineData(120)]
    public void Timer_is_readable_at_every_width(int width)
    {
        using var driver = new SimulationDriver();

        Assert.All(driver.Cluster.Nodes, node => Assert.InRange(int.Parse(driver.GetRow(node, width)[^3]), 1, 300));
    }

    [Fact]
    public void Commands_do_not_displace_other_events()
    {
        using var driver = new SimulationDriver();
        var eventCount = driver.Events.Count;
        foreach (var _ in Range(0, 10))
        {
            driver.SelectAndPress(driver.Leader, 'P');
            driver.RunFor(seconds: 1);
        }

        Assert.Single(driver.Events, line => line.Text.StartsWith("Committed up to", StringComparison.Ordinal));
        Assert.Contains(driver.Events, line => line.Text.StartsWith("Election won", StringComparison.Ordinal));
        Assert.InRange(driver.Events.Count - eventCount, 5, 5 + 2 * 4);     // a snapshot per node, and reordered messages
    }

    private static string[] DrawClusterWithFailures(int width, int height)
    {
        using var driver = new SimulationDriver();
        var cluster = driver.Cluster;
        cluster.PowerOff(driver.Follower);
        cluster.Network.IsolateNode(cluster.RunningNodes[^1]);
        driver.RunFor(seconds: 1);
        return driver.GetLines(width, height);
    }
}
