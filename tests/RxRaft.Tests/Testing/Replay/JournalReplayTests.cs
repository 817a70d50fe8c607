using System.Linq;
using System.Net;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The replay of a journal reaches every recorded state: of simulated nodes, of nodes in memory, and over TCP.</summary>
public sealed class JournalReplayTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait(Category.Name, Category.Slow)]
    public void Replay_covers_crashes_snapshots_and_membership_changes(ulong seed)
    {
        using var journals = new TestJournals(toSeq(Range(1, 4)).Map(id => new NodeId((ulong)id)));

        var lastStates = journals.RecordCluster(seed);

        foreach (var (node, state) in lastStates)
        {
            var events = journals.Replay(node);
            Assert.Equal(state, Assert.IsType<ReplayEvent.Stopped>(events.Last).State);
            Assert.Equal(events.Count(each => each is ReplayEvent.StateLoaded), events.Count(each => each is ReplayEvent.Stopped));
        }

        Assert.Contains(
            lastStates.Keys, node => journals.Replay(node).Count(each => each is ReplayEvent.StateLoaded { IsNodeStart: true }) > 1);
        Assert.Contains(journals.Replay(new NodeId(4)), each => each is ReplayEvent.Stepped stepped
            && stepped.Transition.Reasons.Exists(reason => reason is Reason.SnapshotInstalled));
    }

    [Fact]
    public async Task Nodes_with_an_in_memory_network_are_replayed()
    {
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(cluster);
        using var journals = new TestJournals(toSeq(cluster.Members));

        await RecordAndReplayAsync(journals, cluster, network.Connect);
    }

    [Fact]
    [Trait(Category.Name, Category.Integration)]
    public async Task Nodes_with_a_TCP_network_are_replayed()
    {
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var clusterId = new ClusterName("recorded");
        var transports = cluster.Members.ToDictionary(
            id => id, id => TcpTransport.Start(new TcpTransportOptions(clusterId, id, new(IPAddress.Loopback, 0))));
        foreach (var (id, transport) in transports)
            foreach (var other in transports.Keys.Where(other => other != id)) transport.AddPeer(other, transports[other].LocalEndPoint);
        using var journals = new TestJournals(toSeq(cluster.Members));

        await RecordAndReplayAsync(journals, cluster, id => transports[id]);

        foreach (var transport in transports.Values) await transport.DisposeAsync();
    }

    /// <summary>Starts nodes in real time, proposes 50 commands, stops the nodes and replays their journals.</summary>
    private static async Task RecordAndReplayAsync(
        TestJournals journals, ClusterConfiguration cluster, Func<NodeId, ITransport> getTransport)
    {
        var nodes = cluster.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = getTransport(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper with { Snapshots = TestJournals.FrequentSnapshots },
            Journal = journals[id],
        }, KeyValueStateMachine.Instance)).ToArray();
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i =>
            nodes[i % nodes.Length].GetClient<StringMap>().ProposeAsync(new KeyValueCommand.Put($"k{i}", $"{i}"))));
        Assert.Equal("49", (await nodes[0].GetClient<StringMap>().ReadStateAsync())["k49"]);
        foreach (var node in nodes) await node.DisposeAsync();

        journals.Close();
        foreach (var node in nodes)
            Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(journals.Replay(node.Id).Last).State);
    }
}
