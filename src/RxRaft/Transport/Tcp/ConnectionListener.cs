using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>
/// Accepts connections from other nodes. Limits the number of handshakes, and keeps at most one connection from each peer.
/// </summary>
/// <param name="gate">The lock of the transport, so that its peers and their inbound connections change together.</param>
/// <param name="peers">Decides which nodes may connect.</param>
/// <param name="onReceived">Processes the messages of all peers.</param>
/// <param name="stoppingToken">Cancelled when the transport stops. No connection is accepted after that.</param>
internal sealed class ConnectionListener(
    TcpTransportOptions options, TlsAuthenticator? tls, TransportMonitor monitor, Lock gate, PeerTable peers,
    Action<Seq<Input.Receive>> onReceived, CancellationToken stoppingToken) : IConnectionOwner, IDisposable
{
    private readonly Socket listener = new(options.Listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
    private readonly List<InboundConnection> connections = [];                          // oldest first
    private readonly Dictionary<NodeId, InboundConnection> connectionsByPeer = [];
    private Task acceptLoop = Task.CompletedTask;

    /// <inheritdoc/>
    public OperatorChannel Operators { get; } = new(peers.Find, monitor);

    /// <inheritdoc/>
    public ClientAdmission Clients { get; } = new(options);

    /// <summary>Starts to listen. Connections wait in the backlog until <see cref="StartAccepting"/> is called.</summary>
    /// <returns>The local address, with the actual port.</returns>
    /// <exception cref="SocketException">The address cannot be used. The message names it.</exception>
    public IPEndPoint Listen()
    {
        try
        {
            listener.Bind(options.Listen);
            listener.Listen(Math.Max(128, options.MaxConcurrentHandshakes));
            return (IPEndPoint)listener.LocalEndPoint!;
        }
        catch (SocketException failure)
        {
            throw new SocketException(
                (int)failure.SocketErrorCode, $"Cannot listen at {options.Listen}: {failure.Message}");
        }
    }

    /// <summary>Starts to accept connections, on a thread of its own.</summary>
    public void StartAccepting() => acceptLoop = Task.Factory.StartNew(
        AcceptConnections, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Closes connections if their handshake or current frame takes too long. Called periodically.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    public void CheckDeadlines(long now)
    {
        InboundConnection[] current;
        lock (gate) current = [.. connections];
        foreach (var connection in current) connection.CheckDeadline(now);
    }

    /// <summary>Answers on all admitted connections on which bytes have arrived. Called periodically.</summary>
    public void SendPongs()
    {
        InboundConnection[] current;
        lock (gate) current = [.. connectionsByPeer.Values];
        foreach (var connection in current) connection.Pongs.SendIfDue();
    }

    /// <summary>Closes the connections from peers and clients that are no longer trusted. Called periodically.</summary>
    public void CheckCertificates()
    {
        InboundConnection[] current;
        lock (gate) current = [.. connections.Where(connection => !connection.IsHandshaking && !connection.IsClosing)];
        foreach (var connection in current)
            if (connection.TlsStream is { } stream && tls?.FindTrustProblem(stream).Case is string problem)
                connection.Reject(ConnectionRejectionReason.TlsFailed, problem);
    }

    /// <summary>Whether an admitted connection from a node is still being read.</summary>
    public bool HasConnectionFrom(NodeId node)
    {
        lock (gate) return connectionsByPeer.ContainsKey(node);
    }

    /// <summary>Closes the connection from a node that is no longer a peer.</summary>
    public void RemovePeer(NodeId node)
    {
        lock (gate)
            if (connectionsByPeer.TryGetValue(node, out var connection)) connection.Close("The peer was removed");
    }

    /// <summary>
    /// Closes all connections. Call it after the stopping token was cancelled. Completes when the threads of all connections
    /// have ended, except the calling thread.
    /// </summary>
    public Task CloseAsync()
    {
        InboundConnection[] current;
        lock (gate) current = [.. connections];

        Task[] completions = [.. current.Where(connection => !connection.IsCurrentThread).Select(connection => connection.Completion)];
        listener.Dispose();
        foreach (var connection in current) connection.Close("The transport was stopped");
        return Task.WhenAll([acceptLoop, .. completions]);
    }

    /// <inheritdoc/>
    public void Dispose() => listener.Dispose();

    /// <summary>
    /// Selects the connection to close when there are too many handshakes: the oldest one of the host that has the most.
    /// </summary>
    /// <param name="handshaking">The connections in their handshakes, oldest first. At least one.</param>
    /// <param name="getAddress">Returns the remote address of a connection.</param>
    /// <remarks>
    /// A handshake takes only a few round trips, so the oldest one is the least likely to succeed. A host that opens
    /// connections without end replaces its own connections, and not those of other hosts, which have fewer.
    /// </remarks>
    public static T SelectConnectionToEvict<T>(IEnumerable<T> handshaking, Func<T, IPAddress> getAddress) =>
        handshaking.GroupBy(getAddress).MaxBy(host => host.Count())!.First();

    PeerTable IConnectionOwner.Peers => peers;

    bool IConnectionOwner.TryAdmit(InboundConnection connection, NodeId peer)
    {
        lock (gate)
        {
            if (stoppingToken.IsCancellationRequested || connection.IsClosing) return false;
            if (peers.Admit(peer, connection.OfferedAddresses) is not { } remotePeer) return false;

            if (connectionsByPeer.TryGetValue(peer, out var older))
                older.Close(connection.IsTentative
                    ? $"{peer} replaced this connection, which had ended or stalled on its side"
                      + (tls is null ? "" : ", or had old certificates")
                      + $"; if this repeats, check the network, and that only one process runs as {peer}"
                    : $"A newer connection from {peer} replaced this one; if this repeats, two processes run as {peer}");
            connectionsByPeer[peer] = connection;
            connection.IsHandshaking = false;
            remotePeer.Refusals.OnInboundOpened();
            remotePeer.ReconnectNow();                                  // the peer is running, so it can be reached
            return true;
        }
    }

    uint IConnectionOwner.AnswerOnCurrentConnection(NodeId peer)
    {
        PongSender? pongs;
        lock (gate) pongs = connectionsByPeer.GetValueOrDefault(peer)?.Pongs;
        pongs?.SendIfDue();
        return pongs?.Silence ?? uint.MaxValue;
    }

    void IConnectionOwner.OnMessagesReceived(Seq<Input.Receive> messages) => onReceived(messages);

    void IConnectionOwner.OnConnectionClosed(InboundConnection connection)
    {
        RefusalDetector? refusals = null;
        lock (gate)
        {
            connections.Remove(connection);
            foreach (var (peer, current) in connectionsByPeer)
                if (current == connection && connectionsByPeer.Remove(peer)) refusals = peers.Find(peer)?.Refusals;
            refusals?.OnInboundEnded();
        }

        refusals?.ReportIfDue();
    }

    private void AcceptConnections()
    {
        Thread.CurrentThread.Name = $"raft {options.NodeId} listener";
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                AddConnection(options.Platform.AcceptSocket(listener, stoppingToken));
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                // For example, there are no free handles or threads. There may be some after a pause.
                monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
                stoppingToken.WaitHandle.WaitOne(options.MinReconnectDelay);
            }
        }
    }

    private void AddConnection(Socket socket)
    {
        try
        {
            if (TryAddConnection(socket)) return;

            var remoteEndPoint = socket.RemoteEndPoint ?? options.Listen;
            socket.ShutdownAndDispose();
            monitor.ReportRejected(new(remoteEndPoint, None, ConnectionRejectionReason.TooManyHandshakes, TextFormat.Invariant(
                $"{2 * options.MaxConcurrentHandshakes} other connections are in their handshakes or being closed")));
        }
        catch (Exception)
        {
            socket.ShutdownAndDispose();                                // no thread could be started, or the transport stops
            throw;
        }
    }

    /// <summary>
    /// Starts the thread of a new connection. If there are too many handshakes, closes one of them. Its thread may take a
    /// moment to end.
    /// </summary>
    /// <returns>False if too many threads are still running.</returns>
    private bool TryAddConnection(Socket socket)
    {
        lock (gate)
        {
            stoppingToken.ThrowIfCancellationRequested();
            var handshaking = connections.Where(other => other.IsHandshaking).ToList();
            if (handshaking.Count >= 2 * (long)options.MaxConcurrentHandshakes) return false;

            var connection = new InboundConnection(options, socket, tls, this, monitor);
            connection.Start();
            connections.Add(connection);
            var open = handshaking.Where(other => !other.IsClosing).ToList();
            if (open.Count >= options.MaxConcurrentHandshakes)
                SelectConnectionToEvict(open, other => other.RemoteAddress).Reject(ConnectionRejectionReason.TooManyHandshakes,
                    TextFormat.Invariant($"Closed to make room for a new connection: {open.Count} were in their handshakes"));
            return true;
        }
    }
}
