using System.Linq;
using System.Net;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using static RxRaft.Client.ServingCluster;

namespace RxRaft.Client;

/// <summary>Like <see cref="ServingCluster"/>, on simulated sockets and in virtual time. It begins with a leader.</summary>
internal sealed class VirtualServingCluster
{
    public static readonly IPAddress ClientHost = IPAddress.Loopback;

    private readonly TestScheduler time = new();

    public VirtualServingCluster(int count, ProtocolOptions? settings = null)
    {
        Sockets = new(time, seed: 1);
        NodeId[] ids = [.. Enumerable.Range(1, count).Select(id => new NodeId((ulong)id))];
        Members = [.. ids.Select(id => Start(id, ids, settings ?? ProtocolOptions.Paper))];
        RunUntil(() => Members.All(member => member.Node.State is { IsVoter: true, LeaderId.IsSome: true }));
    }

    public SimulatedSockets Sockets { get; }

    public Member[] Members { get; }

    public IRaftClient<StringMap> Connect(Func<RaftClientOptions, RaftClientOptions>? configure = null)
    {
        string[] addresses = [.. Members.Select(member => $"{member.Address}")];
        var options = new RaftClientOptions { Cluster = Name.Name, Addresses = addresses, Network = Sockets.StartProcess(ClientHost) };
        return RaftClient.Connect(configure?.Invoke(options) ?? options, KeyValueStateMachine.Instance).GetClient<StringMap>();
    }

    /// <summary>Loses all packets between two hosts.</summary>
    public void Cut(IPAddress one, IPAddress other) => Sockets.GetPath(one, other).IsBlocked = Sockets.GetPath(other, one).IsBlocked = true;

    public void Run(TimeSpan duration) => time.AdvanceBy(duration.Ticks);

    /// <summary>Returns the result of a request, or throws its exception.</summary>
    public T Run<T>(Task<T> request)
    {
        RunUntil(() => request.IsCompleted);
        return request.GetAwaiter().GetResult();
    }

    /// <returns>The milliseconds that it has taken.</returns>
    public int RunUntil(Func<bool> condition)
    {
        var elapsed = 0;
        for (; !condition() && elapsed < MaxWait.TotalMilliseconds; elapsed++) Run(TimeSpan.FromMilliseconds(1));
        Assert.True(condition());
        return elapsed;
    }

    private static IPEndPoint GetAddress(NodeId node) => new(new IPAddress([127, 0, 1, (byte)node.Value]), 7000);

    private Member Start(NodeId id, NodeId[] all, ProtocolOptions settings)
    {
        var process = Sockets.StartProcess(GetAddress(id).Address);
        var peers = all.ToDictionary(peer => peer, EndPoint (peer) => GetAddress(peer));
        var transport = TcpTransport.Start(new(Name, id, GetAddress(id)) { Peers = peers, Network = process });
        var node = RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = ClusterConfiguration.OfNodes(toSeq(all)),
            Transport = transport,
            Storage = new InMemoryStorage(),
            Protocol = settings with { Seed = 1 },
            Scheduler = time,
        }, KeyValueStore);
        node.ServeClients(transport);
        return new(node, transport, process);
    }

    public sealed record Member(RaftNode Node, TcpTransport Transport, SocketProcess Process)
    {
        public IPEndPoint Address => Transport.LocalEndPoint;

        public bool IsLeader => Node.State.LeaderId == Node.Id;
    }
}
