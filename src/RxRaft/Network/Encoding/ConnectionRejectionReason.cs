namespace RxRaft.Transport;

/// <summary>The reason why a connection was rejected or closed.</summary>
/// <remarks>The numbers are part of the wire format (raft.proto) and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum ConnectionRejectionReason
{
    /// <summary>The other node sent a reason that this version does not know.</summary>
    Other = 0,

    /// <summary>
    /// The remote side does not use this protocol: its first bytes or its first message are wrong, or it closed the
    /// connection in the middle of them.
    /// </summary>
    NotRaft = 1,

    /// <summary>The two nodes have no protocol version in common.</summary>
    NoCommonVersion = 2,

    /// <summary>The other node belongs to another cluster.</summary>
    WrongCluster = 3,

    /// <summary>The connection reached a different node than the intended one: an address is wrong.</summary>
    WrongTarget = 4,

    /// <summary>
    /// The other node sent no id, or was blocked by <see cref="TcpTransport.RemovePeer"/>. Or it is unknown, and either offers no usable
    /// address or exceeds the limit for unknown nodes.
    /// </summary>
    UnknownNode = 5,

    /// <summary>
    /// TLS failed: the remote side has no valid certificate from a trusted authority, or no allowed version or cipher suite, or does
    /// not use TLS.
    /// </summary>
    TlsFailed = 6,

    /// <summary>The certificate is valid, but belongs to another node.</summary>
    WrongCertificate = 7,

    /// <summary>
    /// The handshake was not complete within <see cref="TcpConnectionOptions.HandshakeTimeout"/>, or a frame made no
    /// progress for 30 s.
    /// </summary>
    TimedOut = 8,

    /// <summary>
    /// More than 64 connections needed a handshake, and this
    /// one was closed to make room: its handshake was slow, or too many were waiting.
    /// </summary>
    TooManyHandshakes = 9,

    /// <summary>
    /// A frame is longer than <see cref="TcpConnectionOptions.MaxFrameBytes"/>, or during the handshake longer than 4 KiB.
    /// </summary>
    FrameTooLarge = 10,

    /// <summary>The bytes of a frame are not a valid message.</summary>
    Malformed = 11,

    /// <summary>A remote client has connected to a node that serves none.</summary>
    ClientNotServed = 12,

    /// <summary>The node has no connection slot for this remote client: see <see cref="TcpConnectionOptions.MaxClients"/>.</summary>
    TooManyClients = 13,

    /// <summary>A remote client has connected to a node that is still starting. The node neither reports nor counts that.</summary>
    NodeStarting = 14,
}
