using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A cluster of one node on real threads that serves clients over TCP. Each start uses the same storage.</summary>
internal sealed class ServingNode(RaftStateMachine stateMachine) : IAsyncDisposable
{
    private readonly InMemoryStorage storage = new();
    private (TcpTransport Transport, RaftNode Node, RaftClient Remote)? running;

    public RaftNode Node => running!.Value.Node;

    public RaftClient Remote => running!.Value.Remote;

    /// <summary>Starts the node and a new client, after it has stopped the earlier ones.</summary>
    public async Task StartAsync()
    {
        await DisposeAsync();
        var transport = TcpTransport.Start(TestTransport.CreateOptions(TestTransport.S1));
        var node = RaftNode.Start(new()
        {
            Id = TestTransport.S1,
            InitialConfiguration = ClusterConfiguration.Of(1),
            Transport = transport,
            Storage = storage,
            Protocol = ProtocolOptions.Paper with { Snapshots = new() { TrailingEntries = 0 } },
            RequestTimeout = TestTransport.MaxWait,
        }, stateMachine);
        node.ServeClients(transport);
        var options = new RaftClientOptions
        {
            Cluster = $"{TestTransport.TestClusterId}",
            Addresses = [$"{transport.LocalEndPoint}"],
            RequestTimeout = TestTransport.MaxWait,
        };
        running = (transport, node, RaftClient.Connect(options, stateMachine));
    }

    public async ValueTask DisposeAsync()
    {
        if (running is not var (transport, node, remote)) return;

        await remote.DisposeAsync();
        await node.DisposeAsync();
        await transport.DisposeAsync();
    }
}
