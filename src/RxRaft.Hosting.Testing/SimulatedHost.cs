using System.Net;
using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;
using RxRaft.Protocol;
using RxRaft.Transport;

namespace RxRaft.Testing;

/// <summary>The application of one start of a node. It gives that node the disk, the network and the clock of the simulation.</summary>
internal sealed class SimulatedHost : INodeHost, INodeEnvironment
{
    private readonly SimulatedCluster cluster;
    private readonly SimulatedNode node;

    /// <exception cref="InvalidOperationException">The registration has no node.</exception>
    public SimulatedHost(SimulatedHosts hosts, SimulatedNode node, Action<NodeId, IHostApplicationBuilder> register)
    {
        (cluster, this.node) = (hosts.Cluster, node);
        var deployment = new SimulatedDeployment($"{node.Id}", cluster.Nodes, node.Deployment.Protocol)
        {
            GetWallClockOffset = () => node.WallClockOffset,
        };
        Application = hosts.AddApplication(deployment, node.Clocks, Register);

        void Register(IHostApplicationBuilder builder)
        {
            register(node.Id, builder);
            if (!builder.Services.Any(SimulatedApplication.IsNode))
                throw new InvalidOperationException($"The services of {node.Id} have no node: call services.AddRaft(...) in WithServices");

            builder.Services.AddSingleton<INodeEnvironment>(this);
        }
    }

    public SimulatedApplication Application { get; }

    public TimeProvider Time => Application.Process.Time;

    /// <summary>Null before the node has started.</summary>
    public SimulatedPeerRequests? Peers { get; private set; }

    public IScheduler Bind(IScheduler scheduler) => Application.Process.Bind(scheduler);

    public void Start() => Application.Start(node.OnExited, kill: () => cluster.KillProcess(node.Id));

    public void Dispose() => Application.Dispose();

    public NodeResources Open(RaftOptions options, ResolvedRaftOptions resolved, NodeEventLogger eventLogger)
    {
        var ended = Application.Process.Ended;
        Peers = new(cluster, node.Id, this, ended);

        // The shipped transport, but only for clients. Messages between nodes stay in the network that can lose and reorder them.
        var port = TcpTransport.Start(resolved.Transport with
        {
            Cluster = new(ClientNetwork.ClusterName),
            Peers = new Dictionary<NodeId, EndPoint> { [node.Id] = resolved.Transport.Peers[node.Id] },
            Network = Application.Sockets,
            OnEvent = eventLogger.LogTransportEvent,
        });
        port.Clients.StartDeadline = MonotonicTime.Zero;        // the node starts at this instant
        return new(node.Storage, cluster.Network.CreateTransport(node.Id, ended), Peers, port.Clients, Journal: null, Close);

        Task Close()
        {
            _ = port.DisposeAsync().AsTask();       // not awaited, because a host whose start has failed blocks for this
            return Task.CompletedTask;
        }
    }

    public RaftNode StartNode(NodeStarter start, RaftNodeOptions options) => node.StartNode(start.Invoke, options with
    {
        InitialConfiguration = node.Deployment.ListedMembers,
        Host = options.Host! with { Work = Application.Work },
    });

    public void RunLogging(Action write) => write();
}
