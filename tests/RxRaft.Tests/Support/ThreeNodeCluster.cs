using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>A cluster of three nodes in virtual time, with the state machine <see cref="ListStateMachine"/>.</summary>
internal sealed class ThreeNodeCluster
{
    private readonly Dictionary<NodeId, RaftNode<Arr<string>, string, int>> nodes = [];
    private readonly Dictionary<NodeId, InMemoryStorage> storages = [];
    private readonly System.Collections.Generic.HashSet<NodeId> isolatedNodes = [];
    private readonly System.Collections.Generic.HashSet<NodeId> nodesWithHungStorage = [];
    private readonly Subject<NodeId> refusals = new();
    private readonly ClusterConfiguration initialConfiguration = ClusterConfiguration.Of(1, 2, 3);
    private readonly ProtocolOptions settings;
    private readonly TimeSpan? requestTimeout;

    /// <summary>Starts the nodes, but waits for no leader.</summary>
    public ThreeNodeCluster(Func<ProtocolOptions, ProtocolOptions>? configure = null, TimeSpan? requestTimeout = null)
    {
        this.requestTimeout = requestTimeout;
        settings = (configure ?? (unchanged => unchanged))(NodeHarness.SeededSettings);
        Network = new(initialConfiguration);
        foreach (var id in initialConfiguration.Members) Start(id);
    }

    /// <summary>Starts a cluster, and waits until all nodes have a leader.</summary>
    public static ThreeNodeCluster StartWithLeader(
        Func<ProtocolOptions, ProtocolOptions>? configure = null, TimeSpan? requestTimeout = null)
    {
        var cluster = new ThreeNodeCluster(configure, requestTimeout);
        cluster.RunUntil(() => cluster.nodes.Values.ForAll(node => node.State.LeaderId.IsSome), "all nodes have a leader");
        return cluster;
    }

    public TestScheduler Scheduler { get; } = new();

    public InMemoryNetwork Network { get; }

    /// <summary>Answers <see cref="ITransport.IsReachable"/> for the transport of the given node.</summary>
    public Func<NodeId, bool> ReachesOthers { get; set; } = _ => true;

    public RaftNode<Arr<string>, string, int> this[NodeId id] => nodes[id];

    public RaftNode<Arr<string>, string, int> this[ulong id] => nodes[new NodeId(id)];

    /// <summary>The leader of the latest term.</summary>
    public RaftNode<Arr<string>, string, int> Leader => nodes.Values
        .Filter(node => node.State.Role is Role.Leader)
        .Fold(Option<RaftNode<Arr<string>, string, int>>.None, (latest, node) =>
            latest.Exists(other => other.State.CurrentTerm > node.State.CurrentTerm) ? latest : Some(node))
        .IfNone(() => throw new InvalidOperationException("the cluster has no leader"));

    /// <summary>The follower with the lowest id.</summary>
    public RaftNode<Arr<string>, string, int> Follower => Followers[0];

    public Seq<RaftNode<Arr<string>, string, int>> Followers => toSeq(initialConfiguration.Members).Map(id => nodes[id])
        .Filter(node => node.State.Role is Role.Follower).Strict();

    public Seq<RaftNode<Arr<string>, string, int>> Nodes => toSeq(nodes.Values).Strict();

    /// <summary>Starts or restarts a node on its storage.</summary>
    public RaftNode<Arr<string>, string, int> Start(
        NodeId id, ListStateMachine? stateMachine = null, Func<ProtocolOptions, ProtocolOptions>? configure = null) =>
        nodes[id] = RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = initialConfiguration,
            RequestTimeout = requestTimeout ?? Timeout.InfiniteTimeSpan,
            Transport = Connect(id),
            Storage = new HangingStorage(GetStorage(id), () => nodesWithHungStorage.Contains(id)),
            Protocol = (configure ?? (unchanged => unchanged))(settings),
            Scheduler = Scheduler,
        }, stateMachine ?? ListStateMachine.Instance);

    /// <summary>Starts a new node that is not a member yet.</summary>
    public RaftNode<Arr<string>, string, int> Join(ulong id) => nodes[new NodeId(id)] =
        RaftNode.Join(new()
        {
            Id = new NodeId(id),
            Transport = Connect(new NodeId(id)),
            Storage = GetStorage(new NodeId(id)),
            Protocol = settings,
            Scheduler = Scheduler,
        }, ListStateMachine.Instance);

    /// <summary>Drops all messages from and to a node.</summary>
    public void Isolate(RaftNode node) => isolatedNodes.Add(node.Id);

    public void Reconnect(RaftNode node) => isolatedNodes.Remove(node.Id);

    /// <summary>Isolates a node, and lets all transports report that it refuses connections.</summary>
    public void RefuseConnections(RaftNode node)
    {
        Isolate(node);
        refusals.OnNext(node.Id);
    }

    /// <summary>Further writes of the node never complete, and never fail.</summary>
    public void HangStorage(RaftNode node) => nodesWithHungStorage.Add(node.Id);

    public InMemoryStorage GetStorage(NodeId id) => storages.TryGetValue(id, out var storage) ? storage : storages[id] = new();

    public void AdvanceBy(double milliseconds) => Scheduler.AdvanceBy(TimeSpan.FromMilliseconds(milliseconds).Ticks);

    /// <summary>Runs the cluster until a condition is true.</summary>
    public void RunUntil(Func<bool> condition, string description, double seconds = 10)
    {
        for (var milliseconds = 0; !condition() && milliseconds < seconds * 1000; milliseconds++) AdvanceBy(1);
        Assert.True(condition(), $"not within {seconds} s: {description}");
    }

    /// <summary>Runs the cluster until a request is completed, and returns its result.</summary>
    public T GetResult<T>(Task<T> request, double seconds = 10)
    {
        RunUntil(() => request.IsCompleted, "an answer", seconds);
        return request.GetAwaiter().GetResult();
    }

    /// <summary>Runs the cluster until a request has failed, and returns its exception.</summary>
    public TException GetException<TException>(Task request, double seconds = 10) where TException : Exception
    {
        RunUntil(() => request.IsCompleted, "an answer", seconds);
        return Assert.ThrowsAny<TException>(request.GetAwaiter().GetResult);
    }

    /// <summary>The commands that a node has applied.</summary>
    public static string[] GetAppliedCommands(RaftNode<Arr<string>, string, int> node) => [.. GetLatestState(node).State];

    /// <summary>The different commands in the log of a storage.</summary>
    public static string[] GetLoggedCommands(InMemoryStorage storage)
    {
        var log = storage.Recover().Log;
        var commands = new List<string>();
        for (var index = log.Base.Index.Next; index <= log.LastIndex; index = index.Next)
            if (log[index].Payload is Payload.Command command)
                commands.Add(ListStateMachine.Instance.CommandSerializer.Deserialize(command.Bytes));
        return [.. commands.Distinct()];
    }

    public static (LogIndex Index, Arr<string> State) GetLatestState(RaftNode<Arr<string>, string, int> node) => node.LatestState;

    private LossyTransport Connect(NodeId id) =>
        new(Network.Connect(id), other => isolatedNodes.Contains(id) || isolatedNodes.Contains(other), refusals, () => ReachesOthers(id));

    private sealed class LossyTransport(
        ITransport transport, Func<NodeId, bool> isIsolated, IObservable<NodeId> refusals, Func<bool> reachesOthers) : ITransport
    {
        public NodeId NodeId => transport.NodeId;

        public IObservable<Seq<Input.Receive>> Received => transport.Received;

        public IObservable<NodeId> RefusedConnections => refusals;

        public bool IsKnownNode(NodeId node) => transport.IsKnownNode(node);

        public bool IsReachable(NodeId node) => reachesOthers();

        public void Send(NodeId to, RaftMessage message)
        {
            if (!isIsolated(to)) transport.Send(to, message);
        }
    }

    private sealed class HangingStorage(IStorage storage, Func<bool> isHung) : IStorage
    {
        public PersistentState Recover() => storage.Recover();

        public IObservable<Unit> Persist(Effect.Persist change) => isHung() ? Observable.Never<Unit>() : storage.Persist(change);

        public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) => storage.WriteSnapshotChunk(chunk);

        public IObservable<Snapshot> SaveSnapshot(
            LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
            storage.SaveSnapshot(last, configuration, write);

        public Option<Stream> OpenSnapshot(Snapshot snapshot) => storage.OpenSnapshot(snapshot);
    }
}
