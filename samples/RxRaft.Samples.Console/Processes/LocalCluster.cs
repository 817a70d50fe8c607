using System.Net;
using System.Threading.Tasks;

namespace RxRaft.Samples;

/// <summary>The node of this process, and the nodes in the child processes that it has started.</summary>
/// <param name="localNode">The node of this process.</param>
/// <param name="findFreePort">Returns the first free port from a number; none if this node runs alone.</param>
/// <remarks>Not thread-safe, except for <see cref="ProcessList"/>.</remarks>
internal sealed class LocalCluster(LocalNode localNode, Option<Func<int, int>> findFreePort) : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private Seq<ChildNode> children = [];
    private Seq<NodeCommand.SetPeerAddress> addedPeers = [];        // not in the options of the first nodes

    public LocalNode LocalNode => localNode;

    /// <summary>The process ids of the nodes in one line; none if this node runs alone.</summary>
    public Option<string> ProcessList => findFreePort.Map(_ =>
        $"  Process ids: {localNode.Self} (this process){string.Concat(children.Map(child => $", {child}"))}");

    /// <summary>Starts a node in a child process.</summary>
    public void StartChild(NodeOptions options)
    {
        var child = new ChildNode(options, (text, severity) => localNode.Report(text, severity));
        children = children.Add(child);
        child.Start(commands: []);
    }

    /// <summary>Sends a command to one node.</summary>
    public void Send(NodeId node, NodeCommand command)
    {
        if (FindChild(node).Case is ChildNode child) child.Send(command);
        else if (node == localNode.Self || findFreePort.IsNone) _ = localNode.ExecuteAsync(command);
    }

    /// <summary>
    /// Sends a command to the leader if that is a child process, else to the local node. If that is not leader, its result
    /// names the leader.
    /// </summary>
    public void SendToLeader(NodeCommand command) => Send(
        localNode.GetStatus().State.LeaderId.Filter(leader => FindChild(leader).IsSome).IfNone(localNode.Self), command);

    public void Kill(NodeId node) => WithChild(node, child => child.Kill());

    public void Restart(NodeId node) => WithChild(node, child =>
        child.Start(addedPeers.Filter(peer => peer.Node != node).Map(peer => (NodeCommand)peer)));

    /// <summary>Starts a node that is not a member yet, and sends its address to all other nodes.</summary>
    public void StartNewNode()
    {
        if (findFreePort.Case is not Func<int, int> findPort) return;

        var id = new NodeId(localNode.GetStatus().Nodes.Map(node => node.Value).Max() + 1);
        if (id.Value > ClusterDirectory.MaxNodeCount)
        {
            localNode.Report($"A cluster can have at most {ClusterDirectory.MaxNodeCount} nodes here", Severity.Warning);
            return;
        }

        var knownAddresses = addedPeers.Fold(
            localNode.Options.Cluster, (known, peer) => known.With(peer.Node, peer.Address));
        var lastPort = toSeq(knownAddresses.Values).Map(known => ((IPEndPoint)known).Port).Max();   // may be free after a crash
        var address  = new IPEndPoint(IPAddress.Loopback, findPort(lastPort + 1));
        var newPeer  = new NodeCommand.SetPeerAddress(id, address);

        _ = localNode.ExecuteAsync(newPeer);
        children.Filter(child => child.IsRunning).Iter(child => child.Send(newPeer));
        addedPeers = addedPeers.Add(newPeer);
        StartChild(localNode.Options with
        {
            Self = id,
            Listen = address,
            Data = ClusterDirectory.GetSiblingPath(localNode.Options.Data, id),
            Cluster = knownAddresses.With(id, address),
            Join = true,
            Journal = localNode.Options.Journal.Map(directory => ClusterDirectory.GetSiblingPath(directory, id)),
        });
        localNode.Report($"{id} is not a member of the cluster yet: select it and press a to add it", Severity.Information);
    }

    /// <summary>Stops all child processes. The local node continues.</summary>
    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(children.Map(child => child.StopAsync(StopTimeout))).ConfigureAwait(false);

    private void WithChild(NodeId node, Action<ChildNode> action)
    {
        if (FindChild(node).Case is ChildNode child) action(child);
        else localNode.Report($"{node} is not a child process, so it cannot be killed or restarted here", Severity.Warning);
    }

    private Option<ChildNode> FindChild(NodeId node) => children.Find(child => child.Node == node);
}
