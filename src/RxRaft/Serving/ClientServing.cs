namespace RxRaft;

/// <summary>Lets a node answer remote clients.</summary>
public static class ClientServing
{
    /// <summary>Serves all state machines of a node to remote clients, until it stops. A host has its own <c>ServeClients</c>.</summary>
    /// <param name="node">The node.</param>
    /// <param name="transport">Its transport. Its port, its certificates and its rule for plain text apply to clients, too.</param>
    /// <exception cref="ArgumentException">The node has no state machine, or the transport is that of another node.</exception>
    /// <remarks>From now on, the node accepts only the <see cref="RaftStateMachine.Queries"/>, also in its own process.</remarks>
    public static void ServeClients(this RaftNode node, TcpTransport transport)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(transport);
        if (transport.NodeId != node.Id) throw new ArgumentException($"The transport belongs to {transport.NodeId}, not to {node.Id}");

        new ServedStateMachines(node, transport.Clients, () => transport.PeerAddresses).Start(node.Machines.All);
    }
}
