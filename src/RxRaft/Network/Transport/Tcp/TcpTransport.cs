using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A transport over TCP, with one connection to each peer and one from each peer.</summary>
/// <remarks>
/// raft.proto specifies the wire format. While there is no connection to a peer, only the latest message to it is kept, and
/// the others are dropped: Raft repeats the messages that still matter.
/// </remarks>
public sealed class TcpTransport : ITransport, IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly TcpTransportOptions options;
    private readonly IEventLoop loop;
    private readonly ITls? tls;
    private readonly TransportMonitor monitor;
    private readonly PeerTable peers;
    private readonly InboundPeers inbound;
    private readonly ConnectionListener listener;
    private ulong clusterIdentity;

    private TcpTransport(TcpTransportOptions given)
    {
        clusterIdentity = given.GetClusterIdentity().Value;
        options = given with
        {
            GetClusterIdentity = () => new(Volatile.Read(ref clusterIdentity)),
            GetOwnAddresses = () => peers!.Book.OwnAddresses,
        };
        monitor = new(() => loop!.Time);
        if (options.OnEvent is { } onEvent) monitor.Events.Subscribe(onEvent);

        loop = options.Network.StartLoop($"raft {NodeId} connections", monitor.Halt);
        try
        {
            tls = StartTls();
            var context = new TransportContext(options, loop, tls, monitor);
            peers = new(context, node => inbound!.Contains(node), node => inbound!.Close(node, "The peer was removed"));
            Operators = new(context, peers.Find);
            Clients = new(context);
            inbound = new(context, peers, Operators);
            listener = new(context, inbound, Clients);
        }
        catch (Exception)
        {
            tls?.Dispose();
            loop.Dispose();
            throw;
        }
    }

    /// <summary>Starts to listen and to connect to the peers.</summary>
    /// <exception cref="ArgumentException">Options are invalid. The message names all of them, with their values.</exception>
    /// <exception cref="SocketException">The transport cannot listen at the address.</exception>
    public static TcpTransport Start(TcpTransportOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var loaded = options with { Tls = options.Tls?.LoadOrThrow() };
        var transport = new TcpTransport(loaded.Validate());
        transport.Open();
        return transport;
    }

    /// <inheritdoc/>
    public NodeId NodeId => options.NodeId;

    /// <summary>The local address, with the actual port.</summary>
    public IPEndPoint LocalEndPoint => listener.LocalEndPoint;

    /// <summary>
    /// The received messages. Each peer has its own thread, so observers are called concurrently. A slow observer delays
    /// further reads from the same peer.
    /// </summary>
    [Experimental("RXRAFT001")]
    public IObservable<Seq<Input.Receive>> Received => monitor.Received;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<NodeId> RefusedConnections => monitor.Refusals;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<NodeId> ForeignPeers => monitor.ForeignPeers.AsObservable();

    /// <inheritdoc/>
    IObservable<NodeId> ITransport.BusyLinks => monitor.BusyLinks.AsObservable();

    /// <inheritdoc/>
    IObservable<IReadOnlyList<Alarm>> ITransport.Alarms => monitor.Alarms;

    /// <summary>
    /// Changes in the connections, for logging; at most 100 per second. Observers run on a thread of RxRaft, and delay neither the
    /// transport nor the node. One that throws is unsubscribed, and its exception is written to standard error.
    /// </summary>
    [Experimental("RXRAFT001")]
    public IObservable<TransportEvent> Events =>
        monitor.Events.DeliverOn(options.Network.Workers).Guard($"{nameof(TcpTransport)}.{nameof(Events)}");

    /// <summary>The same events on the thread that raises them, which may be within a step of the node.</summary>
    internal IObservable<TransportEvent> SynchronousEvents => monitor.Events;

    /// <summary>Totals since the start.</summary>
    [Experimental("RXRAFT001")]
    public TransportCounters Counters => monitor.Counters;

    /// <summary>The messages that currently wait to be sent, by receiver.</summary>
    [Experimental("RXRAFT001")]
    public IReadOnlyDictionary<NodeId, SendQueueSize> SendQueueSizes =>
        NodeMap.From(peers.All.Select(peer => (peer.Id, peer.Queue.Size))).ToValueDictionary();

    /// <summary>The addresses in use, as host:port, including this node's address if it is known. Thread-safe.</summary>
    public IReadOnlyDictionary<NodeId, string> PeerAddresses => peers.Book.OwnAddresses.HeadOrNone().Fold(
        NodeMap.From(peers.All.Select(peer => (peer.Id, PeerAddress.Format(peer.Address)))), (all, own) => all.Add(NodeId, own))
        .ToValueDictionary();

    /// <summary>The address that this node announces, if it has one: see <see cref="TcpTransportOptions.Peers"/>.</summary>
    [Experimental("RXRAFT001")]
    public Option<string> Address => Optional(peers.Book.Own);

    /// <inheritdoc cref="OperatorChannel"/>
    internal OperatorChannel Operators { get; }

    /// <inheritdoc cref="ClientAdmission"/>
    internal ClientAdmission Clients { get; }

    /// <summary>When the certificate of this node or one of its issuers expires, whichever is first. None without TLS.</summary>
    public DateTimeOffset? CertificateExpiry => tls?.Expiry;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public long MaxMessageBytes => options.MaxFrameBytes;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public bool IsKnownNode(NodeId node) => node == NodeId || peers.Find(node) is not null || peers.Book.Configured.ContainsKey(node);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public bool IsReachable(NodeId node) => peers.Find(node) is { IsAnswering: true };

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public string? FindIncompatibility(NodeId node) => peers.Find(node)?.Incompatibility;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public string NormalizeAddress(string address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return PeerAddress.FindProblem(address, options) is { } problem
            ? throw new FormatException(problem)
            : PeerAddress.Format(PeerAddress.Parse(address)!);
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void SetMembers(Map<Ascending<NodeId>, NodeId, MemberRoute> members, NodeIds removed)
    {
        peers.SetMembers(members, removed);
        Clients.OnNodeStarted();
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void Send(NodeId to, RaftMessage message)
    {
        if (peers.Find(to) is { } peer) peer.Queue.Enqueue(message);
        else monitor.CountDropped(1);
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void SetClusterIdentity(ClusterIdentity identity) => Volatile.Write(ref clusterIdentity, identity.Value);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void Flush()
    {
        foreach (var peer in peers.All) peer.Queue.Flush();
    }

    /// <summary>Adds or changes an entry of <see cref="TcpTransportOptions.Peers"/>, for this transport only.</summary>
    /// <exception cref="ArgumentException">
    /// The node is this node or has id 0, or the address is invalid. The message names the problem.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The transport was disposed of.</exception>
    public void AddPeer(NodeId node, EndPoint address)
    {
        ArgumentNullException.ThrowIfNull(address);
        if (node == NodeId) throw new ArgumentException($"{node} is this node itself", nameof(node));
        options.FindPeerProblem(node, address).IfSome(problem => throw new ArgumentException(problem, nameof(address)));

        ObjectDisposedException.ThrowIf(peers.IsClosed, this);
        peers.Configure(node, PrintableDnsEndPoint.FromEndPoint(address));
    }

    /// <summary>Removes a peer. This node closes the connections with it and rejects new ones, until it is added again.</summary>
    public void RemovePeer(NodeId node) => peers.Block(node);

    /// <summary>Replaces the certificate of this node and the authorities that it trusts. May be called from any thread.</summary>
    /// <remarks>
    /// Within a second, the node opens a new connection to each peer. The old one stays in use until the peer has accepted the new
    /// one. Connections with peers that are no longer trusted end. For files, set <see cref="TlsOptions.CertificatePath"/> instead.
    /// </remarks>
    /// <param name="tlsOptions">The new certificates. Do not dispose of these or the previous ones while the transport runs.</param>
    /// <exception cref="ArgumentException">
    /// The certificate has no private key, does not name this node, is not valid now, would fail in a handshake as a server or a client, or
    /// is not trusted by the given authorities although the previous one was. The previous certificates stay in use, and the node has the
    /// alarm <see cref="AlarmKind.CertificateRefused"/> until a call succeeds.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transport runs without TLS.</exception>
    public void UpdateTls(TlsOptions tlsOptions)
    {
        ArgumentNullException.ThrowIfNull(tlsOptions);
        if (tls is null)
            throw new InvalidOperationException($"The transport runs without TLS: set {nameof(options.Tls)} when you start it");
        tls.Renew(tlsOptions);
    }

    /// <summary>
    /// Closes the port and all connections, and completes when they are closed. An observer of <see cref="Received"/> or
    /// <see cref="Events"/> may block until then, and is not waited for. Other observers must not block, but may await it.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        peers.Close();
        loop.Schedule(Close);
        return new(loop.Completion);
    }

    /// <summary>Returns the certificates that are in use now; null without TLS.</summary>
    internal TlsCredentials? GetCredentials() => (tls as TlsDriver)?.Credentials;

    private ITls? StartTls() => options.Network.StartTls(new(options.Tls, options.Cluster, $"{NodeId}")
    {
        FindProblems = next => next.FindProblems(options.Cluster, NodeId),
        Report = monitor.Publish,
        SetAlarm = monitor.SetAlarm,
    });

    private void Open()
    {
        foreach (var (node, address) in options.Peers)
            if (node != NodeId) AddPeer(node, address);

        loop.Repeat(CheckInterval, CheckPeers);
        loop.Schedule(listener.AcceptNext);
    }

    private void CheckPeers()
    {
        peers.Check();
        foreach (var peer in peers.All) peer.ReportDrops();
        monitor.ReportSuppressedEvents();
    }

    private void Close()
    {
        const string Reason = "The transport was stopped";
        loop.Dispose();
        listener.Dispose();
        foreach (var peer in peers.All) peer.Dispose();
        inbound.CloseAll(Reason);
        Clients.Close(new ConnectionClosedException(Reason));
        tls?.Dispose();
        monitor.Complete();
    }
}
