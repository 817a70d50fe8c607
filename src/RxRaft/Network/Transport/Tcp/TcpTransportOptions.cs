using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Net;

namespace RxRaft.Transport;

/// <summary>The options of a <see cref="TcpTransport"/>.</summary>
public sealed record TcpTransportOptions : TcpConnectionOptions
{
    /// <summary>Creates the options of a node, with the default limits and timeouts.</summary>
    /// <param name="cluster">See <see cref="Cluster"/>.</param>
    /// <param name="nodeId">See <see cref="NodeId"/>.</param>
    /// <param name="listen">See <see cref="Listen"/>.</param>
    public TcpTransportOptions(ClusterName cluster, NodeId nodeId, IPEndPoint listen) : this(cluster, nodeId, listen, new()) { }

    internal TcpTransportOptions(ClusterName cluster, NodeId nodeId, IPEndPoint listen, TcpConnectionOptions connections)
        : base(connections)
    {
        Cluster = cluster;
        NodeId = nodeId;
        Listen = listen;
    }

    /// <summary>The name of the cluster. Nodes of other clusters are rejected.</summary>
    public ClusterName Cluster { get; init; }

    /// <summary>The id of this node. Must not be 0.</summary>
    public NodeId NodeId { get; init; }

    /// <summary>The address and port where this node accepts connections. Port 0 selects a free port.</summary>
    /// <remarks>[::] means all interfaces, with IPv6 and IPv4, also on a machine without IPv6. 0.0.0.0 means only IPv4.</remarks>
    public IPEndPoint Listen { get; init; }

    /// <summary>
    /// Nodes and their addresses. Default: empty. The transport learns further addresses from the cluster's log, and from nodes that
    /// connect. For a member that has never moved, it uses only the address given here, which may belong to a relay.
    /// </summary>
    /// <remarks>
    /// An address is an <see cref="IPEndPoint"/> or a <see cref="DnsEndPoint"/>, with a port above 0. DNS names are resolved
    /// again after a failure. Ids must not be 0. The entry for this node itself is the address that it announces, unless others
    /// could not use it, such as 0.0.0.0 or port 0. Without that entry it announces <see cref="Listen"/> by the same rule. So the entry is
    /// required if the node listens on all interfaces at a fixed port.
    /// </remarks>
    public IReadOnlyDictionary<NodeId, EndPoint> Peers { get; init; } =
        ImmutableDictionary<NodeId, EndPoint>.Empty;

    /// <summary>The certificates for TLS. Default: null, for connections without TLS.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>
    /// Whether to allow connections without TLS over addresses that are not loopback addresses. Every host that can reach this
    /// node can then act as a node of the cluster and read its data. Default: false.
    /// </summary>
    public bool AllowPlaintext { get; init; }

    /// <summary>
    /// The permissions of remote clients, by the names in their certificates; the same at every node. Each has the lists <c>Read</c> and
    /// <c>Write</c>, with names of state machines, and <c>IsOperator</c>. With TLS, a client that is not listed may do nothing.
    /// Without TLS the list must be empty, and every client may read and change all state machines.
    /// </summary>
    public IReadOnlyDictionary<string, ClientPermissions> Clients { get; init; } = ImmutableDictionary<string, ClientPermissions>.Empty;

    /// <summary>Returns the identity for handshakes, on any thread. The transport calls it once, then uses its own function.</summary>
    internal Func<ClusterIdentity> GetClusterIdentity { get; init; } = () => ClusterIdentity.None;

    /// <summary>Returns the addresses of this node for a Hello, on any thread. The transport sets it.</summary>
    internal Func<Seq<string>> GetOwnAddresses { get; init; } = () => [];

    /// <summary>The sockets, threads and clock to use.</summary>
    internal INetwork Network { get; init; } = SocketNetwork.Default;

    /// <summary>
    /// Called with each event of the transport. Unlike a subscriber of <see cref="TcpTransport.Events"/>, it also receives the
    /// events that are raised during the start.
    /// </summary>
    internal Action<TransportEvent>? OnEvent { get; init; }

    /// <summary>Returns these options, if they are valid.</summary>
    /// <exception cref="ArgumentException">Options are invalid. The message names all of them, with their values.</exception>
    internal TcpTransportOptions Validate()
    {
        ArgumentNullException.ThrowIfNull(Listen);
        if (Cluster == default) throw new ArgumentException($"{nameof(Cluster)} has no name");

        var problems = Problems.ConcatStrict(FindMissingOwnEntry().ToSeq());
        return problems.IsEmpty ? this : throw new ArgumentException(string.Join("; ", problems));
    }

    /// <summary>Returns the address that this node announces; null if it has none that others could use.</summary>
    internal string? FindOwnAddress()
    {
        var own = PeerAddress.Format(Peers.GetValueOrDefault(NodeId) ?? Listen);
        return PeerAddress.FindProblem(own, this) is null ? own : null;
    }

    /// <summary>Returns an error message if a node cannot be a peer at an address.</summary>
    internal Option<string> FindPeerProblem(NodeId peer, EndPoint address) =>
        peer.Value == 0 ? $"{peer} is among the peers: {NodeIdRules.StartAtOne}"
        : address is not (IPEndPoint or DnsEndPoint)
            ? $"The address of {peer}, {address}, is neither an {nameof(IPEndPoint)} nor a {nameof(DnsEndPoint)}"
        : address is IPEndPoint { Port: 0 } or DnsEndPoint { Port: 0 }
            ? $"The address of {peer}, {PrintableDnsEndPoint.FromEndPoint(address)}, has port 0"
        : Tls is null && !AllowPlaintext && !IsLoopback(address) ? DescribePlaintextProblem($"The address of {peer}", address)
        : None;

    /// <summary>An error message for each invalid option, with its value.</summary>
    internal Seq<string> Problems => toSeq(FindProblems()).Strict();

    /// <remarks>Port 0 is exempt, because the address is not known before the start.</remarks>
    private Option<string> FindMissingOwnEntry() =>
        !Peers.ContainsKey(NodeId) && Listen.Port > 0 && PeerAddress.FindProblem($"{Listen}", allowsAnyHost: true) is not null
            ? $"{nameof(Peers)} lacks {NodeId} itself, and new members cannot answer it at {Listen}: add the address where others reach it"
            : None;

    private IEnumerable<string> FindProblems()
    {
        if (NodeId.Value == 0) yield return $"{nameof(NodeId)} is {NodeId}: {NodeIdRules.StartAtOne}";
        foreach (var problem in ConnectionProblems) yield return problem;
        if (Tls is null && !AllowPlaintext && !IsLoopback(Listen)) yield return DescribePlaintextProblem(nameof(Listen), Listen);
        foreach (var (peer, address) in Peers)
            if (peer != NodeId && FindPeerProblem(peer, address).Case is string problem) yield return problem;
        if (Clients.Count > 0 && Tls is null) yield return $"{nameof(Clients)} needs {nameof(Tls)}, because certificates name the clients";
        foreach (var name in Clients.Keys.Where(name => !CertificateOwner.IsValidName(name)))
            yield return $"{nameof(Clients)} has the name '{name}': {CertificateOwner.NameRule}";
        foreach (var problem in Tls?.FindProblems(Cluster, NodeId) ?? []) yield return problem;
    }

    private static string DescribePlaintextProblem(string name, EndPoint address) =>
        $"{name} is {PrintableDnsEndPoint.FromEndPoint(address)}: without {nameof(Tls)} it must be a loopback address, unless "
        + $"{nameof(AllowPlaintext)} is true";

    internal static bool IsLoopback(EndPoint address) => address switch
    {
        IPEndPoint ip => IPAddress.IsLoopback(ip.Address),
        DnsEndPoint dns => dns.Host == "localhost"
            || (IPAddress.TryParse(dns.Host, out var ip) && IPAddress.IsLoopback(ip)),
        _ => false,
    };
}
