using System.Collections.Generic;
using System.Linq;
using System.Net;

namespace RxRaft.Transport;

/// <summary>Decides to which nodes a transport connects, and at which addresses. Immutable.</summary>
internal sealed record AddressBook(TcpTransportOptions Options)
{
    private const int MaxOfferedAddresses = 4;

    /// <summary>The address that this node announces; null if it has none that others could use.</summary>
    public string? Own { get; } = Options.FindOwnAddress();

    /// <summary>From the options and <see cref="TcpTransport.AddPeer"/>.</summary>
    public Map<Ascending<NodeId>, NodeId, EndPoint> Configured { get; init; } = [];

    public Map<Ascending<NodeId>, NodeId, MemberRoute> Members { get; init; } = [];

    /// <summary>Former members.</summary>
    public NodeIds Removed { get; init; } = [];

    /// <summary>From <see cref="TcpTransport.RemovePeer"/>.</summary>
    public NodeIds Blocked { get; init; } = [];

    /// <summary>Where this node can be reached, according to the log and to itself.</summary>
    public Seq<string> OwnAddresses =>
        Members.Find(Options.NodeId).ToSeq().Bind(route => route.Addresses).ConcatStrict(Optional(Own)).Distinct().Strict();

    /// <summary>Whether the transport connects to a node even if that node does not connect to it.</summary>
    public bool IsPermanent(NodeId node) => Members.ContainsKey(node) || (Configured.ContainsKey(node) && !Removed.Contains(node));

    /// <summary>Returns the addresses to try for a node, in order.</summary>
    /// <param name="offered">From its Hello. That does not show its disk, so they never replace an address of a member.</param>
    public EndPoint[] GetAddresses(NodeId node, IEnumerable<string> offered)
    {
        if (node == Options.NodeId || Blocked.Contains(node)) return [];

        var route = Members.Find(node).Case as MemberRoute;
        var learned = (route is { Addresses.IsEmpty: false } ? route.Addresses : offered.Take(MaxOfferedAddresses))
            .Where(address => PeerAddress.FindProblem(address, Options) is null)
            .Select(address => PrintableDnsEndPoint.FromEndPoint(PeerAddress.Parse(address)!)).ToArray();
        if (Configured.Find(node).Case is not EndPoint configured) return learned;

        // A blank node has no log that tells it about a move. But only a node that has moved offers more than one address.
        var mayHaveMoved = route?.MayHaveMoved ?? (Removed.Contains(node) || learned.Length > 1);
        return !mayHaveMoved ? [configured] : learned.Contains(configured) ? learned : [configured, .. learned];
    }

    /// <summary>Says why there is no address for a node, as the end of a sentence; empty if it has none at all.</summary>
    public string DescribeUnusable(NodeId node, IEnumerable<string> offered) =>
        (Members.Find(node).Bind(route => route.Addresses.HeadOrNone()) || offered.HeadOrNone()).Case is string address
        && PeerAddress.FindProblem(address, Options) is { } problem
            ? $", and its address is '{Handshake.SanitizeForLog(address)}': {problem}"
            : "";
}
