using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Transport;

/// <summary>The connections from other nodes, at most one from each. Use it on the transport's loop.</summary>
internal sealed class InboundPeers(TransportContext context, PeerTable peers, OperatorChannel operators)
{
    private readonly Dictionary<NodeId, InboundPeer> connections = [];

    private TcpTransportOptions Options => context.Options;

    /// <summary>Whether a connection from a node is still being read.</summary>
    public bool Contains(NodeId node) => connections.ContainsKey(node);

    public HandshakeResult Evaluate(Proto.Hello hello, IRemoteCertificate? certificate)
    {
        var obstacle = peers.FindObstacle(new(hello.From), hello.Addresses);
        return Handshake.EvaluateHello(hello, Options.Cluster, Options.NodeId, _ => obstacle is null, Options.GetClusterIdentity()) switch
        {
            HandshakeResult.Rejected(ConnectionRejectionReason.UnknownNode, _) unknown =>
                unknown with { Detail = unknown.Detail + obstacle },
            HandshakeResult.Accepted(var from) when certificate?.FindNodeProblem(from) is { } problem =>
                new HandshakeResult.Rejected(ConnectionRejectionReason.WrongCertificate, problem),
            var result => result,
        };
    }

    public Proto.Welcome CreateWelcome(Proto.Hello hello) => new()
    {
        Version = Handshake.Version,
        PongIntervalMs = (uint)context.LinkOptions.PongInterval.TotalMilliseconds,
        PreviousSilenceMs = hello.IsTentative ? AnswerOnCurrentConnection(new(hello.From)) : 0,
        Address = peers.Book.Own ?? "",
    };

    /// <summary>Reads a connection in place of an older one of the same peer. Throws if there is no free thread.</summary>
    /// <exception cref="ConnectionRejectedException">The node is no longer a peer.</exception>
    public void Admit(Connection connection, Proto.Hello hello)
    {
        var from = new NodeId(hello.From);
        var peer = peers.Admit(from, hello.Addresses)
            ?? throw new ConnectionRejectedException(ConnectionRejectionReason.UnknownNode, $"{from} was removed");

        var inbound = new InboundPeer(context, connection, new(from, Options.MaxFrameBytes, context.Monitor, operators), peers)
        {
            Release = Handshake.GetRelease(hello),
        };
        Close(from, DescribeReplacement(from, hello.IsTentative), isReplaced: true);
        connections[from] = inbound;
        peer.Step(new LinkInput.InboundOpened());
        context.Monitor.ReportConnected(new(from, ConnectionDirection.Inbound, connection.Socket.RemoteEndPoint, (int)Handshake.Version));
        inbound.Start(onEnded: reason => End(from, reason, isReplaced: false));
    }

    /// <summary>Closes the connection from a node, if there is one.</summary>
    public void Close(NodeId node, string reason) => Close(node, reason, isReplaced: false);

    public void CloseAll(string reason)
    {
        foreach (var node in connections.Keys.ToList()) Close(node, reason);
    }

    private void Close(NodeId node, string reason, bool isReplaced) => End(node, new ConnectionClosedException(reason), isReplaced);

    private void End(NodeId node, Exception reason, bool isReplaced)
    {
        if (!connections.Remove(node, out var inbound)) return;

        // The peer can connect again before this loop hears that the reader has closed the connection.
        reason = inbound.CloseReason ?? reason;
        inbound.Dispose();
        if (reason is InvalidFrameException) peers.Find(node)?.ReportIncompatibility(DescribeInvalidFrame(node, inbound.Release, reason));
        if (!isReplaced) peers.Find(node)?.Step(new LinkInput.InboundEnded());
        if (!context.Monitor.ReportIfRejected(inbound.RemoteEndPoint, node, reason))
            context.Monitor.Report(new TransportEvent.Disconnected(node, ConnectionDirection.Inbound, reason.Message));
    }

    private string DescribeInvalidFrame(NodeId peer, string release, Exception failure)
    {
        var self = Options.NodeId;
        var remedy = release == LibraryRelease.Own
            ? $"Both have RxRaft {release}: give them the same {nameof(Options.MaxFrameBytes)}, and check the network between them"
            : $"{peer} has RxRaft {release}, and {self} has {LibraryRelease.Own}: run the same release at both";
        return $"{self} cannot understand {peer} ({failure.Message}). {remedy}";
    }

    /// <summary>Sends a Pong if one is due, so that it arrives before the Welcome of a new connection.</summary>
    /// <returns>The silence of the current connection in milliseconds; the largest value if there is none.</returns>
    private uint AnswerOnCurrentConnection(NodeId peer) =>
        connections.TryGetValue(peer, out var current) ? uint.CreateSaturating(current.AnswerNow().TotalMilliseconds) : uint.MaxValue;

    private string DescribeReplacement(NodeId peer, bool isTentative) => isTentative
        ? $"{peer} replaced this connection, which had ended or stalled on its side"
            + (context.Tls is null ? "" : ", or had old certificates")
            + $"; if this repeats, check the network, and that only one process runs as {peer}"
        : $"A newer connection from {peer} replaced this one; if this repeats, two processes run as {peer}";
}
