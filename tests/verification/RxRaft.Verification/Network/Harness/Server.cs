using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>A shipped node on a shipped transport.</summary>
internal sealed class Server : Peer
{
    public Server(Cluster cluster, int id, int? at, IStorage storage) : base(cluster.World, id, cluster.Founders, at)
    {
        (Storage, Applying, Watch) = (storage, new(Clock), new(World));
        Node = cluster.StartNode(Transport, new()
        {
            Id = Id,
            Transport = Transport,
            Storage = storage,
            Scheduler = Clock,
            CheckDeterminism = false,
            InitialConfiguration = cluster.Founders.Contains(id)
                ? ClusterConfiguration.OfNodes(cluster.Founders.Select(founder => new NodeId((ulong)founder)))
                : null,
            Protocol = ProtocolOptions.Default.WithElectionTimeout(TimeSpan.FromMilliseconds(Cluster.ElectionTimeout)) with
            {
                Seed = World.Sockets.DrawBits(),
                HeartbeatInterval = TimeSpan.FromMilliseconds(100),
                Limits = cluster.Limits,
            },
            Host = new(Watch, () => Task.CompletedTask),
            Simulation = new() { Threads = CreateThreads },
        });
    }

    public RaftNode Node { get; }

    public IStorage Storage { get; }

    public NodeWatch Watch { get; }

    /// <summary>Runs the state machine.</summary>
    public PausingScheduler Applying { get; }

    public bool IsLeader => Process.IsRunning && Node.State.LeaderId.Is(Id);

    public Payload.Command? LastCommand => Node.State.Log[Node.State.Log.LastIndex].Payload as Payload.Command;

    public void Kill()
    {
        World.Check(!Node.Completion.IsFaulted, "No node halts", $"{Node.Completion.Exception}");
        World.Pick<Action>(Process.Kill, Process.PowerOff)();
        Node.StopImmediately();
    }

    public override void Stop()
    {
        base.Stop();
        Kill();
    }

    private NodeWatch CreateThreads(RequestQueue requests)
    {
        var batches = new BatchPlanner(World.Sockets.DrawBits(), World.BatchLimits);
        Watch.Inner = new(Clock, requests) { StateMachine = Applying, PlanBatch = batches.Next };
        return Watch;
    }
}
