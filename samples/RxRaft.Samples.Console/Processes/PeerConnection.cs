namespace RxRaft.Samples;

/// <summary>The connections between this node and another one. Each node sends over the connection that it opened.</summary>
/// <param name="Outbound">Whether this node can send.</param>
/// <param name="Inbound">Whether the other node can send.</param>
internal readonly record struct PeerConnection(bool Outbound, bool Inbound)
{
    /// <summary>Returns the connections by peer after an event of the transport.</summary>
    public static Map<Ascending<NodeId>, NodeId, PeerConnection> Update(
        Map<Ascending<NodeId>, NodeId, PeerConnection> connections, TransportEvent transportEvent) => transportEvent switch
        {
            TransportEvent.Connected e => Set(connections, e.Peer, e.Direction, isConnected: true),
            TransportEvent.Disconnected e => Set(connections, e.Peer, e.Direction, isConnected: false),
            _ => connections,
        };

    public static PeerConnection Get(Map<Ascending<NodeId>, NodeId, PeerConnection> connections, NodeId peer) =>
        connections.Find(peer).IfNone(default(PeerConnection));

    public override string ToString() => (Outbound, Inbound) switch
    {
        (true, true) => "up",
        (true, false) => "out only",
        (false, true) => "in only",
        _ => "down",
    };

    private static Map<Ascending<NodeId>, NodeId, PeerConnection> Set(
        Map<Ascending<NodeId>, NodeId, PeerConnection> connections, NodeId peer, ConnectionDirection direction, bool isConnected)
    {
        var connection = Get(connections, peer);
        return connections.AddOrUpdate(peer, direction == ConnectionDirection.Outbound
            ? connection with { Outbound = isConnected }
            : connection with { Inbound = isConnected });
    }
}
