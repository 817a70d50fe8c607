using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Starts and stops the peers of a transport as its <see cref="AddressBook"/> changes. Thread-safe.</summary>
/// <remarks>
/// A node that is neither a member nor configured is a temporary peer: it may want to join, or be a leader that this node has not
/// heard of. So is a removed member. It gets answers while it keeps its own connection open.
/// </remarks>
/// <param name="gate">The lock of the transport.</param>
/// <param name="createPeer">Creates a peer with an address, without starting it.</param>
/// <param name="closeInbound">Closes the connection from a node.</param>
internal sealed class PeerTable(
    TcpTransportOptions options, TransportMonitor monitor, Lock gate, Func<NodeId, EndPoint, RemotePeer> createPeer,
    Action<NodeId> closeInbound)
{
    /// <summary>The limit for temporary peers. Each costs a thread and a send queue.</summary>
    public const int MaxTemporaryPeers = 16;

    private readonly Dictionary<NodeId, (long Added, long LastNeeded)> times = [];
    private readonly List<Task> disposals = [];
    private volatile RemotePeer[] peers = [];                           // replaced as a whole; oldest first
    private volatile AddressBook book = new(options);
    private Seq<string> reportedProblems = [];
    private bool isClosed;

    public RemotePeer[] All => peers;

    public AddressBook Book => book;

    private long GraceMilliseconds => (long)options.UnresponsivePeerTimeout.TotalMilliseconds;

    public RemotePeer? Find(NodeId node)
    {
        foreach (var peer in peers)
            if (peer.Id == node) return peer;
        return null;
    }

    /// <summary>Sets the configured address of a node. A connection to another address ends.</summary>
    public void Configure(NodeId node, EndPoint address)
    {
        lock (gate)
        {
            book = book with { Configured = book.Configured.AddOrUpdate(node, address), Blocked = book.Blocked.Remove(node) };
            if (Find(node) is { } previous && !previous.Address.Equals(address)) Stop(previous);
            Update(node, []);
        }
    }

    /// <summary>Closes the connections with a node, until it is configured again or becomes a member anew.</summary>
    public void Block(NodeId node)
    {
        lock (gate)
        {
            book = book with { Configured = book.Configured.Remove(node), Blocked = book.Blocked.TryAdd(node) };
            if (Find(node) is { } peer) Stop(peer);
            closeInbound(node);
        }
    }

    /// <inheritdoc cref="ITransport.SetMembers"/>
    public void SetMembers(Map<Ascending<NodeId>, NodeId, MemberRoute> members, Set<Ascending<NodeId>, NodeId> removed)
    {
        lock (gate)
        {
            var blocked = book.Blocked.Filter(node => book.Members.ContainsKey(node) || !members.ContainsKey(node));
            book = book with { Members = members, Removed = removed, Blocked = blocked };
            foreach (var member in members.Keys) Update(member, []);
        }
    }

    /// <summary>Says why a node must not connect, as the end of a sentence that may be empty; null if it may. Changes nothing.</summary>
    public string? FindObstacle(NodeId node, IEnumerable<string> offered)
    {
        lock (gate)
            return Find(node) is not null ? null
                : book.GetAddresses(node, offered) is [] ? book.DescribeUnusable(node, offered)
                : FindPeerToEvict(node) is { } oldest && Environment.TickCount64 - times[oldest.Id].Added < GraceMilliseconds
                    ? TextFormat.Invariant($", and {MaxTemporaryPeers} other nodes that are not members have just connected")
                : null;
    }

    /// <summary>Returns the peer for an authenticated inbound connection; null if the node must not connect.</summary>
    public RemotePeer? Admit(NodeId node, IEnumerable<string> offered)
    {
        lock (gate)
        {
            if (FindObstacle(node, offered) is not null) return null;
            if (Find(node) is null && FindPeerToEvict(node) is { } oldest)
            {
                Stop(oldest);
                closeInbound(oldest.Id);
            }

            Update(node, offered);
            return Find(node);
        }
    }

    /// <summary>Stops temporary peers that have left, and checks the addresses of the members. Called periodically.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    public void Check(long now, Func<NodeId, bool> hasInbound)
    {
        lock (gate)
        {
            if (isClosed) return;

            foreach (var peer in peers)
                if (book.IsPermanent(peer.Id) || hasInbound(peer.Id)) times[peer.Id] = (times[peer.Id].Added, now);
                else if (now - times[peer.Id].LastNeeded > GraceMilliseconds) Stop(peer);
        }

        var problems = Seq<string>();
        foreach (var (member, route) in book.Members.Remove(options.NodeId))
            if (Find(member) is { } peer) peer.CheckAnnouncement(route.Announcements);
            else if (book.DescribeUnusable(member, []) is not "" and var problem)
                problems = problems.Add($"{member} is not in Peers{problem}");
        foreach (var problem in problems.Except(reportedProblems))
            monitor.Report(new TransportEvent.OperationFailed("connect to a member", problem));
        reportedProblems = problems;
    }

    /// <summary>Stops all peers permanently. Call it only once.</summary>
    public Task CloseAsync()
    {
        lock (gate) isClosed = true;
        return Task.WhenAll([.. disposals, .. peers.Select(peer => peer.DisposeAsync().AsTask())]);
    }

    /// <summary>Returns the oldest temporary peer, if a new node needs its place.</summary>
    private RemotePeer? FindPeerToEvict(NodeId node) =>
        !book.IsPermanent(node) && peers.Where(peer => !book.IsPermanent(peer.Id)).ToArray() is { Length: >= MaxTemporaryPeers } temporary
            ? temporary[0]
            : null;

    private void Update(NodeId node, IEnumerable<string> offered)
    {
        if (isClosed || book.GetAddresses(node, offered) is not [var first, ..] addresses) return;

        var existing = Find(node);
        var peer = existing ?? createPeer(node, first);
        peer.SetAddresses(addresses);
        if (existing is not null) return;

        times[node] = (Environment.TickCount64, Environment.TickCount64);
        peers = [.. peers, peer];
        peer.Start();
    }

    private void Stop(RemotePeer peer)
    {
        if (isClosed) return;

        peers = [.. peers.Where(other => other != peer)];
        times.Remove(peer.Id);
        disposals.RemoveAll(disposal => disposal.IsCompleted);
        disposals.Add(peer.DisposeAsync().AsTask());
    }
}
