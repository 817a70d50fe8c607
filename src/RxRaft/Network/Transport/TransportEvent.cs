using System.Net;

namespace RxRaft.Transport;

/// <summary>A change in the connections of a node, for logging. No event requires a reaction of the program.</summary>
/// <remarks>
/// Raised after the change, on the thread that caused it. At most 100 events are raised per second; the others are only
/// counted.
/// </remarks>
[Experimental("RXRAFT001")]
public closed record TransportEvent
{
    /// <summary>
    /// The handshake succeeded, and messages can be sent in one direction. Both nodes raise this event for the same
    /// connection, so that a pair of nodes raises four of them in total.
    /// </summary>
    /// <param name="Peer">The other node.</param>
    /// <param name="Direction">The direction of the messages.</param>
    /// <param name="RemoteEndPoint">The address of the other node.</param>
    /// <param name="ProtocolVersion">The latest protocol version that both nodes support.</param>
    public sealed record Connected(
        NodeId Peer, ConnectionDirection Direction, EndPoint RemoteEndPoint, int ProtocolVersion) : TransportEvent;

    /// <summary>
    /// A <see cref="Connected"/> connection ended: it broke, one node closed it, or a newer one replaced it. The node
    /// that opened it connects again. Not raised if the connection is <see cref="Rejected"/> because of received data.
    /// </summary>
    /// <param name="Peer">The other node.</param>
    /// <param name="Direction">The direction of the messages.</param>
    /// <param name="Detail">The cause, as far as it is known.</param>
    public sealed record Disconnected(NodeId Peer, ConnectionDirection Direction, string Detail) : TransportEvent;

    /// <summary>
    /// An inbound connection was rejected during the handshake, or closed later because of an error or timeout of the
    /// remote side. With <see cref="ConnectionRejectionReason.TooManyHandshakes"/> it was closed to make room for another.
    /// </summary>
    /// <param name="RemoteEndPoint">The remote address.</param>
    /// <param name="Peer">The node that the remote side claims to be, if it has sent an id.</param>
    /// <param name="Reason">The reason under which the connection is counted.</param>
    /// <param name="Detail">The cause, with the invalid values.</param>
    public sealed record Rejected(
        EndPoint RemoteEndPoint, Option<NodeId> Peer, ConnectionRejectionReason Reason, string Detail) : TransportEvent;

    /// <summary>
    /// An attempt to connect to another node failed: the node did not answer in time, or one of the two nodes rejected
    /// the other. The transport tries again. It raises this event again only if <paramref name="Detail"/> is new, or
    /// after a connection has succeeded.
    /// </summary>
    /// <param name="Peer">The other node.</param>
    /// <param name="RemoteEndPoint">The address of the other node.</param>
    /// <param name="Reason">Why one node rejected the other; none if the other node did not answer.</param>
    /// <param name="Detail">The cause, with the invalid values.</param>
    public sealed record ConnectFailed(
        NodeId Peer, EndPoint RemoteEndPoint, Option<ConnectionRejectionReason> Reason, string Detail) : TransportEvent;

    /// <summary>
    /// Messages to a peer were not sent: there was no connection, the send queue was full, a message was too large for a
    /// frame, or the connection was lost. Raised once, and not again before <see cref="DroppingEnded"/>.
    /// </summary>
    /// <param name="Peer">The receiver of the messages.</param>
    /// <param name="Count">Number of messages so far.</param>
    public sealed record MessagesDropped(NodeId Peer, long Count) : TransportEvent;

    /// <summary>After <see cref="MessagesDropped"/>: the peer is connected, and no message to it was dropped for two seconds.</summary>
    /// <param name="Peer">The receiver of the messages.</param>
    /// <param name="Count">Number of dropped messages in the whole period.</param>
    /// <param name="Duration">The time from the first to the last of them, to within a second.</param>
    public sealed record DroppingEnded(NodeId Peer, long Count, TimeSpan Duration) : TransportEvent;

    /// <summary>
    /// A message was skipped, because this version does not know its kind or a part of it: a later version sent it. It
    /// counts as lost. Raised once per connection; further messages are only counted.
    /// </summary>
    /// <param name="Peer">The sender.</param>
    /// <param name="MessageKind">The kind of the message, as a number.</param>
    public sealed record UnknownMessageSkipped(NodeId Peer, int MessageKind) : TransportEvent;

    /// <summary>The node uses new certificates, and moves its connections over to them. Never suppressed.</summary>
    /// <param name="Certificate">Subject, issuer and dates of this node's certificate.</param>
    /// <param name="Authorities">The subjects of the authorities that the node now trusts.</param>
    public sealed record CertificatesRenewed(string Certificate, string Authorities) : TransportEvent;

    /// <summary>
    /// Changed certificate files cannot be used (raised once), or this node's certificate or one of its issuers expires soon or is not
    /// valid now (raised daily). "Soon" means within the last fifth of its lifetime, at most 30 days. Never suppressed.
    /// </summary>
    /// <param name="Detail">The problem and what to do.</param>
    /// <param name="PreventsConnections">Whether other nodes already reject this one.</param>
    public sealed record CertificateProblem(string Detail, bool PreventsConnections) : TransportEvent;

    /// <summary>An operation of the transport failed. The transport keeps running.</summary>
    /// <param name="Operation">
    /// For example <c>accept</c> (an inbound connection), <c>connect to a member</c> or <c>check the certificates</c>.
    /// </param>
    /// <param name="Detail">The error.</param>
    public sealed record OperationFailed(string Operation, string Detail) : TransportEvent;

    /// <summary>
    /// Events were not raised, because there were more than 100 in a second or because an observer failed. Raised
    /// periodically. <see cref="TransportCounters"/> includes the suppressed events.
    /// </summary>
    /// <param name="Count">Number of suppressed events since the previous event of this type.</param>
    public sealed record EventsSuppressed(long Count) : TransportEvent;
}
