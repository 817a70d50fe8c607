using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>Connects the nodes of one process. Every message arrives exactly once and in order.</summary>
/// <remarks>Messages to nodes that are not connected or not running are lost.</remarks>
public sealed class InMemoryNetwork
{
    private readonly Lock gate = new();
    private volatile InboxTable inboxes;

    /// <summary>Creates a network for all members of a cluster. Other nodes can be connected later.</summary>
    public InMemoryNetwork(ClusterConfiguration cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        inboxes = new(cluster.MemberSet.Fold(NodeMap.Empty<Subject<Seq<Input.Receive>>>(), (map, node) => map.Add(node, CreateInbox())));
    }

    /// <summary>
    /// Returns the transport of one node. If the node is new, the other nodes can send to it from now on. Start only one
    /// node with the same id at a time: two of them would both receive all messages for that id.
    /// </summary>
    public ITransport Connect(NodeId node)
    {
        lock (gate)
        {
            if (!inboxes.ByNode.ContainsKey(node)) inboxes = new(inboxes.ByNode.Add(node, CreateInbox()));
            return new NodeTransport(this, node, inboxes.ByNode[node]);
        }
    }

    /// <summary>Not synchronized: a sender must not hold a lock while the receiver processes its message.</summary>
    private static Subject<Seq<Input.Receive>> CreateInbox() => new();

    /// <summary>Immutable and replaced as a whole, so that sending needs no lock.</summary>
    private sealed record InboxTable(Map<Ascending<NodeId>, NodeId, Subject<Seq<Input.Receive>>> ByNode);

    private sealed class NodeTransport(InMemoryNetwork network, NodeId self, Subject<Seq<Input.Receive>> inbox) : ITransport
    {
        public NodeId NodeId => self;

        public IObservable<Seq<Input.Receive>> Received => inbox.AsObservable();

        public bool IsKnownNode(NodeId node) => network.inboxes.ByNode.ContainsKey(node);

        public void Send(NodeId to, RaftMessage message) =>
            network.inboxes.ByNode.Find(to).IfSome(receiver => receiver.OnNext(Seq1(new Input.Receive(self, message))));
    }
}
