using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Complete nodes that are connected by real sockets.</summary>
public sealed class ClusterOverTcpTests
{
    private static readonly ClusterConfiguration Configuration = ClusterConfiguration.Of(1, 2, 3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Three_nodes_apply_all_proposals_also_after_one_of_them_restarted(bool useTls)
    {
        await using var cluster = new Cluster(useTls);
        await cluster.ProposeOnAllNodes("a", 50);

        await cluster.Restart(new NodeId(2));
        await cluster.ProposeOnAllNodes("b", 50);

        var states = await Task.WhenAll(cluster.Nodes.Values.Select(node => node.ReadAsync(state => state))).WaitAsync(MaxWait);
        Assert.All(states, state => Assert.Equal((300, 300), (state.Count, state.Distinct().Count())));

        // A node may be rejected as unknown at first, because the transports do not add each other as peers at the same time.
        Assert.All(cluster.Transports.Values, transport => Assert.Empty(
            transport.Transport.Counters.RejectedConnections.Keys.Except([ConnectionRejectionReason.UnknownNode])));
    }

    [Fact]
    public async Task Handshake_rejects_a_node_of_another_cluster_with_the_same_name()
    {
        await using var first = new Cluster(useTls: false);
        await using var second = new Cluster(useTls: false);
        await Task.WhenAll(first.ProposeOnAllNodes("a", 1), second.ProposeOnAllNodes("b", 1));

        second.Transports[S2].Transport.AddPeer(S1, first.Transports[S1].Transport.LocalEndPoint);

        var rejected = await first.Transports[S1].WaitForEvent<TransportEvent.Rejected>(
            rejection => rejection.Reason == ConnectionRejectionReason.WrongCluster);
        Assert.StartsWith("S2 and S1 belong to different clusters with the same name", rejected.Detail, StringComparison.Ordinal);
    }

    private sealed class Cluster : IAsyncDisposable
    {
        private readonly Dictionary<NodeId, InMemoryStorage> storages = [];
        private readonly bool useTls;

        public Cluster(bool useTls)
        {
            this.useTls = useTls;
            foreach (var id in Configuration.Members) Transports[id] = StartTransport(id, 0);
            ConnectAll([.. Transports.Values]);
            foreach (var id in Configuration.Members) StartNode(id);
        }

        public Dictionary<NodeId, TestTransport> Transports { get; } = [];

        public Dictionary<NodeId, PlainNode<Arr<string>, string, int>> Nodes { get; } = [];

        public Task ProposeOnAllNodes(string name, int commandsPerNode) =>
            Task.WhenAll(Nodes.Values.SelectMany(node => Enumerable.Range(0, commandsPerNode)
                .Select(n => Task.Run(() => node.ProposeAsync($"{name} {n} at {node.Id}"))))).WaitAsync(MaxWait);

        public async Task Restart(NodeId id)
        {
            var port = Transports[id].Transport.LocalEndPoint.Port;
            await Nodes[id].DisposeAsync();
            await Transports[id].DisposeAsync();
            Transports[id] = StartTransport(id, port);
            ConnectAll([.. Transports.Values]);
            StartNode(id);
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var node in Nodes.Values) await node.DisposeAsync();
            foreach (var transport in Transports.Values) await transport.DisposeAsync();
        }

        private void StartNode(NodeId id)
        {
            if (!storages.TryGetValue(id, out var storage)) storages[id] = storage = new();
            Nodes[id] = new(RaftNode.Start(new()
            {
                Id = id,
                InitialConfiguration = Configuration,
                Transport = Transports[id].Transport,
                Storage = storage,
                Protocol = ProtocolOptions.Paper,
            }, ListStateMachine.Instance));
        }

        private TestTransport StartTransport(NodeId id, int port) =>
            TestTransport.Start(CreateOptions(id, port) with { Tls = useTls ? TestCertificates.CreateTlsOptions(id) : null });
    }
}
