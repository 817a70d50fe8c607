using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Starts and stops the peers of a transport, as its <see cref="AddressBook"/> and its <see cref="PeerRoster"/> decide.</summary>
/// <remarks>Thread-safe, because the node sends to a new member directly after it has named it. The peers run on the loop.</remarks>
/// <param name="context">The transport.</param>
/// <param name="hasInbound">Whether there is a connection from a node. Called on the loop.</param>
/// <param name="closeInbound">Closes that connection. Called on the loop.</param>
internal sealed class PeerTable(TransportContext context, Func<NodeId, bool> hasInbound, Action<NodeId> closeInbound)
{
    private readonly Lock gate = new();
    private PeerRoster roster = new(context.Options.UnresponsivePeerTimeout);
    private Seq<string> reportedProblems = [];

    /// <summary>Oldest first. Replaced as a whole.</summary>
    public RemotePeer[] All { get; private set; } = [];

    public AddressBook Book { get; private set; } = new(context.Options);

    public bool IsClosed { get; private set; }

    private IEventLoop Loop => context.Loop;

    public RemotePeer? Find(NodeId node)
    {
        foreach (var peer in All)
            if (peer.Id == node) return peer;
        return null;
    }

    /// <summary>Sets the configured address of a node. A connection to another address ends.</summary>
    public void Configure(NodeId node, EndPoint address)
    {
        lock (gate)
        {
            Book = Book with { Configured = Book.Configured.AddOrUpdate(node, address), Blocked = Book.Blocked.Remove(node) };
            if (Find(node) is { } previous && !previous.Address.Equals(address)) Stop(node);
            Update(node, []);
        }
    }

    /// <summary>Closes the connections with a node, until it is configured again or becomes a member again.</summary>
    public void Block(NodeId node)
    {
        lock (gate)
        {
            Book = Book with { Configured = Book.Configured.Remove(node), Blocked = Book.Blocked.TryAdd(node) };
            Disconnect(node);
        }
    }

    /// <inheritdoc cref="ITransport.SetMembers"/>
    public void SetMembers(Map<Ascending<NodeId>, NodeId, MemberRoute> members, NodeIds removed)
    {
        lock (gate)
        {
            var blocked = Book.Blocked.Filter(node => Book.Members.ContainsKey(node) || !members.ContainsKey(node));
            Book = Book with { Members = members, Removed = removed, Blocked = blocked };
            foreach (var member in members.Keys) Update(member, []);
        }
    }

    /// <summary>Says why a node must not connect, as the end of a sentence that may be empty; null if it may. Changes nothing.</summary>
    public string? FindObstacle(NodeId node, IEnumerable<string> offered)
    {
        lock (gate)
        {
            if (Find(node) is not null) return null;
            if (Book.GetAddresses(node, offered) is []) return Book.DescribeUnusable(node, offered);

            return roster.HasRoomFor(node, Book.IsPermanent, Loop.Time)
                ? null
                : TextFormat.Invariant($", and {PeerRoster.MaxTemporaryPeers} other nodes that are not members have just connected");
        }
    }

    /// <summary>Returns the peer for an authenticated inbound connection; null if the node must not connect.</summary>
    public RemotePeer? Admit(NodeId node, IEnumerable<string> offered)
    {
        lock (gate)
        {
            if (FindObstacle(node, offered) is not null) return null;

            if (Find(node) is null) roster.FindToEvict(node, Book.IsPermanent).IfSome(Disconnect);
            Update(node, offered);
            return Find(node);
        }
    }

    /// <summary>Stops temporary peers that have left, and checks the addresses of the members. Called periodically on the loop.</summary>
    public void Check()
    {
        if (All is [] && Book.Members.IsEmpty && reportedProblems.IsEmpty) return;

        lock (gate)
        {
            var now = Loop.Time;
            roster = roster.MarkNeeded(node => Book.IsPermanent(node) || hasInbound(node), now);
            foreach (var node in roster.FindUnneeded(now)) Stop(node);
        }

        var problems = Seq<string>();
        foreach (var (member, route) in Book.Members.Remove(context.Options.NodeId))
        {
            if (Find(member) is { } peer) peer.CheckAnnouncement(route.Announcements);
            else if (Book.DescribeUnusable(member, []) is not "" and var problem)
                problems = problems.Add($"{member} is not in Peers{problem}");
        }

        foreach (var problem in problems.Except(reportedProblems))
            context.Monitor.Report(new TransportEvent.OperationFailed("connect to a member", problem));
        reportedProblems = problems;
    }

    /// <summary>Starts and stops no more peers.</summary>
    public void Close()
    {
        lock (gate) IsClosed = true;
    }

    private void Update(NodeId node, IEnumerable<string> offered)
    {
        var addresses = System.Array.ConvertAll(Book.GetAddresses(node, offered), HostAddresses.ToHostAddress).AsSeq();
        if (IsClosed || addresses.IsEmpty) return;

        if (Find(node) is { } existing) Loop.Schedule(() => existing.SetAddresses(addresses));
        else Start(new(context, node, addresses));
    }

    private void Start(RemotePeer peer)
    {
        roster = roster.Add(peer.Id, Loop.Time);
        All = [.. All, peer];
        Loop.Schedule(() =>
        {
            if (hasInbound(peer.Id)) peer.Step(new LinkInput.InboundOpened());
            peer.Start();
        });
    }

    private void Stop(NodeId node)
    {
        if (IsClosed || Find(node) is not { } peer) return;

        roster = roster.Remove(node);
        All = [.. All.Where(other => other != peer)];
        Loop.Schedule(peer.Dispose);
    }

    private void Disconnect(NodeId node)
    {
        Stop(node);
        Loop.Schedule(() => closeInbound(node));
    }
}
