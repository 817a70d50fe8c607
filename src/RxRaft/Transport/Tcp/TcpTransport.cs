using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A transport over TCP, with one connection to each peer and one from each peer.</summary>
/// <remarks>
/// raft.proto specifies the wire format. While there is no connection to a peer, only the latest message to it is kept, and
/// the others are dropped: Raft repeats those that still matter.
/// </remarks>
public sealed class TcpTransport : ITransport, IAsyncDisposable
{
    private readonly TcpTransportOptions options;
    private readonly TlsAuthenticator? tls;
    private readonly CertificateMonitor? certificates;
    private readonly TransportMonitor monitor = new();
    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly Subject<Seq<Input.Receive>> received = new();      // not synchronized: connections call it concurrently
    private readonly Subject<NodeId> refused = new();                   // likewise
    private readonly ConnectionListener listener;
    private readonly DedicatedThreadScheduler checkThread;
    private readonly DedicatedThreadScheduler keepAliveThread;          // separate, so that no observer of events delays Pongs
    private readonly SocketThread outboundThread;
    private readonly PeerTable peers;
    private ulong clusterIdentity;
    private DedicatedThreadScheduler? certificateThread;

    private TcpTransport(TcpTransportOptions options)
    {
        peers        = new(options, monitor, gate, CreatePeer, node => listener!.RemovePeer(node));
        clusterIdentity = options.GetClusterIdentity().Value;
        this.options = options with
        {
            GetClusterIdentity = () => new(Volatile.Read(ref clusterIdentity)),
            GetOwnAddresses    = () => peers.Book.OwnAddresses,
        };
        tls          = options.Tls is { } tlsOptions ? new TlsAuthenticator(tlsOptions, options.Cluster, options.Platform.Clock) : null;
        certificates = tls is null ? null : new(options.Platform, tls, FindTlsProblems, monitor.Publish) { SetAlarm = monitor.SetAlarm };
        listener     = new ConnectionListener(this.options, tls, monitor, gate, peers, PublishReceived, stopping.Token);
        checkThread  = new($"raft {options.NodeId} connection checks");
        keepAliveThread = new($"raft {options.NodeId} keep-alive");
        outboundThread  = new($"raft {options.NodeId} outbound connections");
        if (options.OnEvent is { } onEvent) monitor.Events.Subscribe(onEvent);
    }

    /// <summary>Starts to listen and to connect to the peers.</summary>
    /// <exception cref="ArgumentException">Options are invalid. The message names all of them, with their values.</exception>
    /// <exception cref="SocketException">The transport cannot listen at the address.</exception>
    public static TcpTransport Start(TcpTransportOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var transport = new TcpTransport(options.Validate());
        try
        {
            transport.StartListening();
            return transport;
        }
        catch (SocketException)
        {
            transport.listener.Dispose();
            transport.outboundThread.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public NodeId NodeId => options.NodeId;

    /// <summary>The local address, with the actual port.</summary>
    public IPEndPoint LocalEndPoint { get; private set; } = new(IPAddress.None, 0);

    /// <summary>
    /// The received messages. Each peer has its own thread, so observers are called concurrently. A slow observer delays
    /// further reads from the same peer.
    /// </summary>
    [Experimental("RXRAFT001")]
    public IObservable<Seq<Input.Receive>> Received => received.AsObservable();

    /// <inheritdoc/>
    public IObservable<NodeId> RefusedConnections => refused.AsObservable();

    /// <inheritdoc/>
    public IObservable<NodeId> ForeignPeers => monitor.ForeignPeers.AsObservable();

    /// <inheritdoc/>
    IObservable<NodeId> ITransport.BusyLinks => monitor.BusyLinks.AsObservable();

    /// <inheritdoc/>
    IObservable<IReadOnlyList<Alarm>> ITransport.Alarms => monitor.Alarms;

    /// <summary>
    /// Changes in the connections, for logging; at most 100 per second. Observers run on a thread of RxRaft, and delay neither the
    /// transport nor the node. One that throws is unsubscribed, and its exception is written to standard error.
    /// </summary>
    public IObservable<TransportEvent> Events => monitor.Events.ObserveOnOwnThreads().Guard($"{nameof(TcpTransport)}.{nameof(Events)}");

    /// <summary>The same events on the thread that raises them, which may be within a step of the node.</summary>
    internal IObservable<TransportEvent> SynchronousEvents => monitor.Events;

    /// <summary>Totals since the start.</summary>
    public TransportCounters Counters => monitor.Counters;

    /// <summary>The messages that currently wait to be sent, by receiver.</summary>
    public IReadOnlyDictionary<NodeId, SendQueueSize> SendQueueSizes =>
        NodeMap.From(peers.All.Select(peer => (peer.Id, peer.SendQueueSize))).ToValueDictionary();

    /// <summary>The addresses in use, as host:port, including that of this node if it is known. For any thread.</summary>
    public IReadOnlyDictionary<NodeId, string> PeerAddresses => peers.Book.OwnAddresses.HeadOrNone().Fold(
        NodeMap.From(peers.All.Select(peer => (peer.Id, PeerAddress.Format(peer.Address)))), (all, own) => all.Add(NodeId, own))
        .ToValueDictionary();

    /// <summary>This node's own entry in <see cref="TcpTransportOptions.Peers"/>; null if it has none that others could use.</summary>
    public string? Address => peers.Book.Own;

    /// <inheritdoc cref="OperatorChannel"/>
    internal OperatorChannel Operators => listener.Operators;

    /// <inheritdoc cref="ClientAdmission"/>
    internal ClientAdmission Clients => listener.Clients;

    /// <summary>When the certificate of this node or one of its issuers expires, whichever is first. Null without TLS.</summary>
    public DateTimeOffset? CertificateExpiry => tls?.Credentials.OwnChain.FirstToExpire.NotAfter.ToUniversalTime();

    /// <inheritdoc/>
    public long MaxMessageBytes => options.MaxFrameBytes;

    /// <inheritdoc/>
    public bool IsKnownNode(NodeId node) => node == NodeId || peers.Find(node) is not null || peers.Book.Configured.ContainsKey(node);

    /// <inheritdoc/>
    public bool IsReachable(NodeId node) => peers.Find(node) is { IsAnswering: true };

    /// <inheritdoc/>
    public string NormalizeAddress(string address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return PeerAddress.FindProblem(address, options) is { } problem
            ? throw new FormatException(problem)
            : PeerAddress.Format(PeerAddress.Parse(address)!);
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void SetMembers(Map<Ascending<NodeId>, NodeId, MemberRoute> members, Set<Ascending<NodeId>, NodeId> removed)
    {
        peers.SetMembers(members, removed);
        Clients.OnNodeStarted();
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void Send(NodeId to, RaftMessage message)
    {
        if (peers.Find(to) is { } peer) peer.Send(message);
        else monitor.CountDropped(1);
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void SetClusterIdentity(ClusterIdentity identity) => Volatile.Write(ref clusterIdentity, identity.Value);

    /// <inheritdoc/>
    public void Flush()
    {
        foreach (var peer in peers.All) peer.Flush();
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

        lock (gate)
        {
            ObjectDisposedException.ThrowIf(stopping.IsCancellationRequested, this);
            peers.Configure(node, PrintableDnsEndPoint.FromEndPoint(address));
        }
    }

    /// <summary>Removes a peer. This node closes the connections with it and rejects new ones, until it is added again.</summary>
    public void RemovePeer(NodeId node) => peers.Block(node);

    /// <summary>Replaces the certificate of this node and the authorities that it trusts. May be called from any thread.</summary>
    /// <remarks>
    /// Within a second, the node opens a new connection to each peer. The old one stays in use until the peer has accepted the new
    /// one. Connections with peers that are no longer trusted end. For files, use <see cref="TlsOptions.WatchPemFiles"/> instead.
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
        if (certificates is null)
            throw new InvalidOperationException($"The transport runs without TLS: set {nameof(options.Tls)} when you start it");
        certificates.Renew(tlsOptions);
    }

    /// <summary>
    /// Closes all connections. Completes when the threads of the transport have ended, except the calling thread. An observer
    /// of <see cref="Received"/> or <see cref="Events"/> may block until then. Other observers must not block, but may await it.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        lock (gate)
        {
            if (stopping.IsCancellationRequested) return;

            stopping.Cancel();
        }

        var listenerClosed = listener.CloseAsync();
        await peers.CloseAsync().ConfigureAwait(false);
        await listenerClosed.ConfigureAwait(false);
        outboundThread.Dispose();
        checkThread.Dispose();
        keepAliveThread.Dispose();
        certificateThread?.Dispose();
        await Task.WhenAll(checkThread.Completion, keepAliveThread.Completion, certificateThread?.Completion ?? Task.CompletedTask)
            .ConfigureAwait(false);
        received.OnCompleted();
        refused.OnCompleted();
        monitor.Complete();
    }

    private Seq<string> FindTlsProblems(TlsOptions next) => next.FindProblems(options.Cluster, NodeId);

    private RemotePeer CreatePeer(NodeId node, EndPoint address)
    {
        var refusals = new RefusalDetector(() => PublishRefusal(node));
        if (listener.HasConnectionFrom(node)) refusals.OnInboundOpened();
        return new(options, node, address, tls, monitor, refusals, outboundThread);
    }

    private void StartListening()
    {
        LocalEndPoint = listener.Listen();
        foreach (var (node, address) in options.Peers)
            if (node != NodeId) AddPeer(node, address);

        var shortestTimeout = Math.Min(options.HandshakeTimeout.TotalMilliseconds, options.FrameTimeout.TotalMilliseconds);
        var period          = TimeSpan.FromMilliseconds(Math.Clamp(shortestTimeout / 4, 10, 1_000));
        checkThread.Repeat(period, CheckConnections);
        keepAliveThread.Repeat(options.KeepAliveInterval, KeepConnectionsAlive);
        certificateThread = certificates?.Start($"{NodeId}", CheckCertificates);
        listener.StartAccepting();
    }

    private void PublishReceived(Seq<Input.Receive> messages)
    {
        peers.Find(messages[0].From)?.LastReceivedAt = Environment.TickCount64;
        if (!stopping.IsCancellationRequested) received.OnNext(messages);
    }

    private void PublishRefusal(NodeId peer)
    {
        try
        {
            if (!stopping.IsCancellationRequested) refused.OnNext(peer);
        }
        catch (Exception failure)
        {
            // An exception of an observer must not end the attempts to connect.
            monitor.Report(new TransportEvent.OperationFailed("report a refused connection", failure.Message));
        }
    }

    private void KeepConnectionsAlive()
    {
        listener.SendPongs();
        foreach (var peer in peers.All) peer.CheckAnswers();
    }

    private void CheckCertificates()
    {
        listener.CheckCertificates();
        foreach (var peer in peers.All) peer.CheckCertificates();
    }

    private void CheckConnections()
    {
        var now = Environment.TickCount64;
        listener.CheckDeadlines(now);
        peers.Check(now, listener.HasConnectionFrom);
        foreach (var peer in peers.All) peer.CheckSendProgress(now);
        monitor.ReportSuppressedEvents();
    }
}
