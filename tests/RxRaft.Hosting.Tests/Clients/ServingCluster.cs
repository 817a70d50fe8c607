using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Threading.Tasks;
using RxRaft.Testing;

namespace RxRaft.Client;

/// <summary>Key-value nodes without hosts that serve remote clients over loopback. A stopped node keeps its storage.</summary>
internal sealed class ServingCluster : IAsyncDisposable
{
    public static readonly ClusterName Name = new("test");

    public static readonly RaftQuery<StringMap, string, string?> Get =
        new("get", (store, key) => store.Find(key).Case as string);
    public static readonly RaftQuery<StringMap, int, string> Repeat = new("repeat", (_, count) => new('x', count));

    public static readonly RaftStateMachine<StringMap> KeyValueStore = new QueriedStore(Get, Repeat);

    private readonly Dictionary<NodeId, (RaftNode Node, TcpTransport Transport)> running = [];
    private readonly Dictionary<NodeId, InMemoryStorage> storages = [];
    private readonly List<IAsyncDisposable> clients = [];

    public ServingCluster(int count) => Addresses = FreePorts.GetEndPoints([.. Enumerable.Range(1, count).Select(id => (ulong)id)]);

    public Dictionary<NodeId, IPEndPoint> Addresses { get; }

    public Func<TcpTransportOptions, TcpTransportOptions> ConfigureTransport { get; init; } = options => options;

    public Func<ProtocolOptions, ProtocolOptions> ConfigureNode { get; init; } = settings => settings;

    public bool ServesClients { get; init; } = true;

    public RaftNode this[NodeId id] => running[id].Node;

    public TcpTransport GetTransport(NodeId id) => running[id].Transport;

    public ServingCluster StartAll()
    {
        foreach (var id in Addresses.Keys) Start(id);
        return this;
    }

    public void Start(NodeId id) => Start(id, KeyValueStore);

    public void Start(NodeId id, RaftStateMachine program)
    {
        var transport = TcpTransport.Start(ConfigureTransport(
            new(Name, id, Addresses[id]) { Peers = Addresses.ToDictionary(peer => peer.Key, EndPoint (peer) => peer.Value) }));
        var node = RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = ClusterConfiguration.OfNodes(toSeq(Addresses.Keys)),
            Transport = transport,
            Storage = storages[id] = storages.GetValueOrDefault(id) ?? new(),
            Protocol = ConfigureNode(ProtocolOptions.Paper),
        }, program);
        if (ServesClients) node.ServeClients(transport);
        else transport.Clients.StartDeadline = MonotonicTime.Zero;
        running[id] = (node, transport);
    }

    public async Task Stop(NodeId id, bool losesStorage = false)
    {
        running.Remove(id, out var stopped);
        await stopped.Transport.DisposeAsync();
        await stopped.Node.DisposeAsync();
        if (losesStorage) storages.Remove(id);
    }

    /// <summary>Loses all commands. Unlike after a loss of the storage, clients follow to the new cluster.</summary>
    public async Task StopAndRestoreEmptyBackup(NodeId id)
    {
        await Stop(id);
        var old = storages[id].Recover();
        var restored = NewCluster.Create(old.Log.TruncateAfter(LogIndex.Zero), old.CurrentTerm, id, DateTimeOffset.UtcNow);
        var (term, vote, log) = restored;
        var write = new Effect.Persist(term, vote, log.Snapshot, log.Base, LogIndex.Zero, log.EntriesAfter(LogIndex.Zero), log.Last);
        storages[id] = new();
        await storages[id].Persist(write with { Metadata = restored.Metadata });
    }

    /// <summary>Waits until all running nodes are voters that know the same running leader.</summary>
    public async Task<NodeId> WaitForLeader()
    {
        NodeId leader = default;
        await WaitUntil(() => running.ContainsKey(leader = running.Values.First().Node.State.LeaderId.IfNone(default(NodeId)))
            && running.Values.All(other => other.Node.State is { IsVoter: true } state && state.LeaderId == leader));
        return leader;
    }

    public IRaftClient<StringMap> Connect(Func<RaftClientOptions, RaftClientOptions>? configure = null) =>
        ConnectTo(KeyValueStateMachine.Instance, configure);

    public PlainClient<TState, TCommand, TResult> Connect<TState, TCommand, TResult>(
        PlainStateMachine<TState, TCommand, TResult> program, Func<RaftClientOptions, RaftClientOptions>? configure = null) =>
        new(ConnectTo(program, configure));

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients) await client.DisposeAsync();
        foreach (var id in running.Keys.ToList()) await Stop(id);
    }

    public IRaftClient<TState> ConnectTo<TState>(
        RaftStateMachine<TState> program, Func<RaftClientOptions, RaftClientOptions>? configure = null)
    {
        string[] addresses = [.. Addresses.Values.Select(address => $"{address}")];
        var options = new RaftClientOptions { Cluster = Name.Name, Addresses = addresses, RequestTimeout = MaxWait };
        var client = RaftClient.Connect(configure?.Invoke(options) ?? options, program);
        clients.Add(client);
        return client.GetClient<TState>();
    }

    /// <summary>The <see cref="KeyValueStateMachine"/> with queries.</summary>
    public sealed class QueriedStore(params RaftQuery[] queries)
        : RaftStateMachine<StringMap>(commandTypes: typeof(KeyValueCommand).GetNestedTypes())
    {
        public override StringMap InitialState => KeyValueStateMachine.Instance.InitialState;

        public override IEnumerable<RaftQuery> Queries => queries;

        protected override ISerializer<T>? CreateSerializer<T>() =>
            ((ISerializerSource)KeyValueStateMachine.Instance).CreateSerializer<T>();
    }
}
