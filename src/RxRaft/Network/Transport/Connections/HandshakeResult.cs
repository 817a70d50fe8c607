namespace RxRaft.Transport;

/// <summary>The decision of a node about an inbound connection.</summary>
internal closed record HandshakeResult
{
    /// <summary>The peer may send messages.</summary>
    public sealed record Accepted(NodeId Peer) : HandshakeResult;

    /// <summary>The connection is closed.</summary>
    public sealed record Rejected(ConnectionRejectionReason Reason, string Detail) : HandshakeResult;
}
