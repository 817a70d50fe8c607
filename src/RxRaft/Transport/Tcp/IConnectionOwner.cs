namespace RxRaft.Transport;

/// <summary>Manages the inbound connections of a node. They call it from their own threads.</summary>
internal interface IConnectionOwner
{
    /// <summary>The nodes that may connect.</summary>
    PeerTable Peers { get; }

    /// <summary>Admits a connection after its handshake. It replaces an older connection of the same peer.</summary>
    /// <returns>False if the node is no longer a peer, or the connection or the transport is closing.</returns>
    bool TryAdmit(InboundConnection connection, NodeId peer);

    /// <summary>Gives the place of a connection among the handshakes to another one.</summary>
    void EndHandshake(InboundConnection connection);

    /// <summary>Sends a Pong on the admitted connection of a peer if one is due, so that it arrives before the next Welcome.</summary>
    /// <returns>The <see cref="PongSender.Silence"/> of that connection; the largest value if there is none.</returns>
    uint AnswerOnCurrentConnection(NodeId peer);

    /// <summary>Processes the messages of one read, in their order.</summary>
    void OnMessagesReceived(Seq<Input.Receive> messages);

    /// <summary>Removes a connection after it has ended.</summary>
    void OnConnectionClosed(InboundConnection connection);

    /// <summary>Processes the requests of operators, and their replies.</summary>
    OperatorChannel Operators { get; }

    /// <summary>Takes over the connections of remote clients.</summary>
    ClientAdmission Clients { get; }
}
