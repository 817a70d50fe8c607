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
    private readonly List<InboundConnection> connections = [];                          // oldest first
    private readonly Dictionary<NodeId, InboundConnection> connectionsByPeer = [];
    private Socket? listener;
    private HandshakeQueue? queue;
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
            // [::] means all interfaces of both families, also on a machine that has only IPv4.
            var isDualStack = options.Listen.Address.Equals(IPAddress.IPv6Any);
            var address = isDualStack && !options.Platform.SupportsIPv6 ? new(IPAddress.Any, options.Listen.Port) : options.Listen;
            queue = new(options, monitor, GetHandshakes, StartHandshake);
            listener = SocketExtensions.CreateFor(address);
            if (isDualStack && options.Platform.SupportsIPv6) listener.DualMode = true;
            listener.Bind(address);
            listener.Listen(Math.Max(128, queue.Capacity));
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
        KeyValuePair<NodeId, InboundConnection>[] current;
        lock (gate) current = [.. connectionsByPeer];
        foreach (var (peer, connection) in current)
            if (connection.Pongs.SendIfDue()) monitor.BusyLinks.OnNext(peer);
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
        listener!.Dispose();
        foreach (var connection in current) connection.Close("The transport was stopped");
        return Task.WhenAll([CloseQueueAsync(), .. completions]);

        async Task CloseQueueAsync()
        {
            await acceptLoop.ConfigureAwait(false);
            await queue!.CloseAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        listener?.Dispose();
        queue?.Dispose();
    }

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
            EndHandshake(connection);
            remotePeer.Refusals.OnInboundOpened();
            remotePeer.ReconnectNow();                                  // the peer is running, so it can be reached
            return true;
        }
    }

    /// <inheritdoc/>
    public void EndHandshake(InboundConnection connection)
    {
        lock (gate) connection.IsHandshaking = false;
        queue!.OnHandshakeEnded();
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

        if (connection.IsHandshaking) queue!.OnHandshakeEnded();
        refusals?.ReportIfDue();
    }

    private void AcceptConnections()
    {
        Thread.CurrentThread.Name = $"raft {options.NodeId} listener";
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                queue!.Add(options.Platform.AcceptSocket(listener!, stoppingToken));
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                // For example, there are no free handles. There may be some after a pause.
                monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
                stoppingToken.WaitHandle.WaitOne(options.MinReconnectDelay);
            }
        }
    }

    private List<InboundConnection> GetHandshakes()
    {
        lock (gate) return connections.FindAll(connection => connection.IsHandshaking);
    }

    private void StartHandshake(Socket socket)
    {
        lock (gate)
        {
            stoppingToken.ThrowIfCancellationRequested();
            var connection = new InboundConnection(options, socket, tls, this, monitor);
            connection.Start();
            connections.Add(connection);
        }
    }
}
