using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using RxRaft.Client;

namespace RxRaft.Benchmarks;

/// <summary>RxRaft as applications use it: with a state machine, results, and every command applied exactly once.</summary>
internal sealed class RxRaftCluster : IBenchmarkCluster
{
    /// <summary>Long election timeouts, so that no election disturbs the measurement.</summary>
    private static readonly ProtocolSettings Settings = ProtocolSettings.Paper with
    {
        MinElectionTimeout = TimeSpan.FromMilliseconds(1000),
        MaxElectionTimeout = TimeSpan.FromMilliseconds(2000),
    };

    private static readonly ClusterId ClusterId = new("benchmark");

    private readonly List<RaftNode<long, ReadOnlyMemory<byte>, long>> nodes = [];
    private readonly List<TcpTransport> transports = [];
    private readonly List<FileStorage> fileStorages = [];
    private readonly List<Journal> journals = [];
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-benchmark-");
    private RaftNode<long, ReadOnlyMemory<byte>, long>? leader;
    private bool servesClients;

    /// <param name="storage">Where the nodes store their logs.</param>
    /// <param name="allowSynchronousContinuations">Whether callers continue on the thread that completes their request.</param>
    public static Task<IBenchmarkCluster> StartAsync(StorageKind storage, bool allowSynchronousContinuations = false) =>
        StartAsync(storage, journalDirectory: null, allowSynchronousContinuations);

    /// <param name="storage">Where the nodes store their logs.</param>
    /// <param name="journalDirectory">Where the nodes write their journals; null for no journals.</param>
    /// <param name="allowSynchronousContinuations">Whether callers continue on the thread that completes their request.</param>
    public static async Task<IBenchmarkCluster> StartAsync(
        StorageKind storage, string? journalDirectory, bool allowSynchronousContinuations = false)
    {
        var cluster = new RxRaftCluster();
        var ports   = FreePorts.GetPorts(3);
        var peers   = NodeMap.From(ports.Select((port, i) =>
            (new NodeId((ulong)i + 1), (EndPoint)new IPEndPoint(IPAddress.Loopback, port))));
        foreach (var (id, endPoint) in peers)
            cluster.AddNode(id, (IPEndPoint)endPoint, peers, storage, journalDirectory, allowSynchronousContinuations);

        var elected = cluster.nodes.Select(node => node.Role.Where(role => role is NodeRole.Leader).Select(_ => node));
        cluster.leader = await elected.Merge().FirstAsync().ToTask();
        return cluster;
    }

    /// <summary>Starts a cluster with one observer on every stream of every node, except the raw steps. The observers do nothing.</summary>
    public static async Task<IBenchmarkCluster> StartObservedAsync(StorageKind storage, bool allowSynchronousContinuations)
    {
        var cluster = (RxRaftCluster)await StartAsync(storage, allowSynchronousContinuations);
        foreach (var transport in cluster.transports) transport.Events.Subscribe();
        foreach (var node in cluster.nodes)
        {
            node.Lease.Subscribe();
            node.Leadership.Subscribe();
            node.Role.Subscribe();
            node.Membership.Subscribe();
            node.Alarms.Subscribe();
            node.StatusChanges.Subscribe();
            node.States.Subscribe();
            node.WhileLeader(_ => Observable.Never<long>()).Subscribe();
        }

        return cluster;
    }

    public RaftNode<long, ReadOnlyMemory<byte>, long> Leader => leader!;

    public RaftNode<long, ReadOnlyMemory<byte>, long> Follower => nodes.First(node => node != leader);

    /// <summary>Lets the nodes serve remote clients, and connects one.</summary>
    public RemoteClient<long, ReadOnlyMemory<byte>, long> ConnectClient()
    {
        if (!servesClients)
            foreach (var (node, transport) in Enumerable.Zip(nodes, transports)) node.ServeClients(transport);
        servesClients = true;
        return RemoteClient.Connect(
            new() { Cluster = ClusterId.Name, Addresses = [$"{transports[0].LocalEndPoint}"] }, new CountingStateMachine());
    }

    public Task CommitAsync(byte[] command) => leader!.ProposeAsync(command);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes) await node.DisposeAsync();
        foreach (var transport in transports) await transport.DisposeAsync();
        foreach (var storage in fileStorages) storage.Dispose();
        foreach (var journal in journals) journal.Dispose();
        directory.Delete(recursive: true);
    }

    private void AddNode(
        NodeId id, IPEndPoint endPoint, Map<Ascending<NodeId>, NodeId, EndPoint> peers, StorageKind storage, string? journalDirectory,
        bool allowSynchronousContinuations)
    {
        var transport = TcpTransport.Start(
            new TcpTransportOptions(ClusterId, id, endPoint) { Peers = peers.AsEnumerable().ToDictionary() });
        transports.Add(transport);
        var journal = journalDirectory is null
            ? null
            : Journal.Open(Path.Combine(journalDirectory, $"{id}"), new() { MaxBytes = 16L << 30 });
        if (journal is not null) journals.Add(journal);
        nodes.Add(RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = ClusterConfiguration.OfNodes(toSeq(peers.Keys)),
            Transport = transport,
            Storage = OpenStorage(id, storage),
            Settings = Settings,
            Journal = journal,
            AllowSynchronousContinuations = allowSynchronousContinuations,
        }, new CountingStateMachine()));
    }

    private IStorage OpenStorage(NodeId id, StorageKind kind)
    {
        if (kind == StorageKind.Memory) return new InMemoryStorage();

        var storage = FileStorage.Open(Path.Combine(directory.FullName, $"{id}"), ClusterId, id);
        fileStorages.Add(storage);
        return storage;
    }
}
