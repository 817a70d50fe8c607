using System.Collections.Generic;
using System.Net;

namespace RxRaft.Samples;

public sealed class NodeViewTests
{
    private static readonly Map<Ascending<NodeId>, NodeId, PeerConnection> AllConnected =
        NodeMap.From(Range(1, 5).Map(id => (new NodeId((ulong)id), new PeerConnection(Outbound: true, Inbound: true))));

    [Theory]
    [InlineData(80, 24)]
    [InlineData(80, 16)]
    [InlineData(120, 40)]
    public void View_fills_all_lines_except_the_last(int width, int height)
    {
        using var driver = new SimulationDriver();
        var lines = GetLines(GetStatus(driver, driver.Leader), width, height);

        Assert.True(lines.Length == height - 1, string.Join("\n", lines));
        Assert.All(lines, line => Assert.InRange(line.Length, 0, width));
    }

    [Fact]
    public void Own_row_shows_the_complete_state()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Leader, 'P');
        driver.RunFor(seconds: 1);
        var (leader, follower) = (driver.Leader, driver.Follower);

        Assert.Equal([$"{leader}", "LEADER", "T1", $"{leader}", $"{leader}", "T1#102", "#102", "100"], GetRow(driver, leader, leader)[..8]);
        Assert.Equal(
            [$"{follower}", "follower", "T1", $"{leader}", $"{leader}", "T1#102", "#102", "100"],
            GetRow(driver, follower, follower)[..8]);
        Assert.Equal("self", GetRow(driver, follower, follower)[^1]);
    }

    [Fact]
    public void Leader_shows_progress_of_other_nodes_and_follower_only_the_leader()
    {
        using var driver = new SimulationDriver();
        driver.SelectAndPress(driver.Leader, 'P');
        driver.RunFor(seconds: 1);
        var (leader, follower) = (driver.Leader, driver.Follower);
        var other = driver.Cluster.Nodes.Find(node => node != leader && node != follower).IfNone(leader);

        Assert.Equal([$"{other}", "voter", "-", "-", "-", "#102", "#102", "-", "in", "sync", "up"], GetRow(driver, leader, other));
        Assert.Equal([$"{other}", "voter", "-", "-", "-", "-", "-", "-", "up"], GetRow(driver, follower, other));
        Assert.Equal([$"{leader}", "LEADER", "T1", "-", "-", "-", "-", "-", "up"], GetRow(driver, follower, leader));
    }

    [Fact]
    public void Appends_in_flight_and_connection_of_a_silent_node_are_shown()
    {
        using var driver = new SimulationDriver();
        var (leader, follower) = (driver.Leader, driver.Follower);
        driver.SelectAndPress(follower, 'i');
        driver.SelectAndPress(leader, 'p');
        driver.RunFor(seconds: 0.02);                           // the leader opens a session, and proposes the command

        var status = GetStatus(driver, leader) with
        {
            Connections = AllConnected.AddOrUpdate(follower, new PeerConnection(Outbound: false, Inbound: true)),
        };
        Assert.Equal(["2", "sent", "in", "only"], GetRow(status, follower)[^4..]);
        Assert.Contains("2 appends in flight", string.Join('\n', GetLines(status, 120, 24)), StringComparison.Ordinal);
    }

    [Fact]
    public void Known_node_that_is_no_member_is_shown_as_non_member()
    {
        using var driver = new SimulationDriver();
        var status = GetStatus(driver, driver.Leader) with { ConfiguredNodes = Seq1(new NodeId(9)) };

        Assert.Equal(["S9", "non-member", "-", "-", "-", "-", "-", "-", "down"], GetRow(status, new NodeId(9)));
    }

    [Fact]
    public void Child_processes_are_shown_with_the_keys_to_kill_them()
    {
        using var driver = new SimulationDriver();
        var text = string.Join('\n', GetLines(
            GetStatus(driver, driver.Leader), 80, 24, "  Process ids: S1 (this process), S2 4711"));

        Assert.Contains("S2 4711", text, StringComparison.Ordinal);
        Assert.Contains("kill -9", text, StringComparison.Ordinal);
    }

    private static NodeStatus GetStatus(SimulationDriver driver, NodeId node) => new(
        driver.Cluster.Now, driver.Cluster.GetState(node), SinceStep: TimeSpan.Zero, driver.Cluster.GetCount(node), AllConnected,
        ConfiguredNodes: [], new TransportCounters(1, 2, 3, 4, 5, 6, 7, 8, new Dictionary<ConnectionRejectionReason, long>()));

    /// <summary>Returns the words in the row of one node in the view of another.</summary>
    private static string[] GetRow(SimulationDriver driver, NodeId viewer, NodeId node) => GetRow(GetStatus(driver, viewer), node);

    private static string[] GetRow(NodeStatus status, NodeId node) =>
        System.Array.Find(GetLines(status, 80, 24), line => line.Trim('>', ' ').StartsWith($"{node} ", StringComparison.Ordinal))!
            .Trim('>', ' ').Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string[] GetLines(NodeStatus status, int width, int height, string? processList = null)
    {
        var self    = status.State.Self;
        var options = new NodeOptions(self, [], new IPEndPoint(IPAddress.Loopback, 7001), "data/1");
        var view    = new NodeView(options, status, MessageRate: 20, Events: [], self, Optional(processList));
        return ScreenText.GetLines(view.Draw(width, height), width);
    }
}
