using System.Collections.Generic;

namespace RxRaft;

/// <summary>Lets a node answer remote clients.</summary>
public static class ClientServing
{
    /// <summary>Serves remote clients at the port of a node, until it stops. In a host, use <c>RaftBuilder.ServeClients</c>.</summary>
    /// <param name="node">The node.</param>
    /// <param name="transport">Its transport. Its certificates and its rule for plain text apply to clients, too.</param>
    /// <param name="queries">Queries and filters; the same at every node. Clients can always read the whole state and feed.</param>
    /// <exception cref="ArgumentException">
    /// Two queries have one name, a query is for another type of state or command, or the transport is that of another node.
    /// </exception>
    /// <remarks>From now on, the node rejects other queries and filters also in its own process.</remarks>
    public static void ServeClients<TState, TCommand, TResult>(
        this RaftNode<TState, TCommand, TResult> node, TcpTransport transport, params IEnumerable<RaftQuery> queries)
    {
        RequireOwnTransport(node, transport);
        ArgumentNullException.ThrowIfNull(queries);
        node.ServeClients(transport.Clients, () => transport.PeerAddresses, queries);
    }

    /// <summary>Serves only the parts of a node to remote clients, until it stops. <c>ServeClients</c> serves them too.</summary>
    /// <param name="node">A node that was started with parts.</param>
    /// <param name="transport">Its transport. Its certificates and its rule for plain text apply to clients, too.</param>
    /// <exception cref="ArgumentException">The node has no parts, or the transport is that of another node.</exception>
    public static void ServeParts(this RaftNode node, TcpTransport transport)
    {
        RequireOwnTransport(node, transport);
        if (node.Runtime.Options.Parts is []) throw new ArgumentException("The node has no parts: call ServeClients", nameof(node));

        new ServedStateMachines(node, transport.Clients, () => transport.PeerAddresses).Start();
    }

    /// <summary>Serves the clients of a port. That of a simulated node has no peers, so the members' addresses come separately.</summary>
    internal static void ServeClients<TState, TCommand, TResult>(
        this RaftNode<TState, TCommand, TResult> node, ClientAdmission clients, Func<IReadOnlyDictionary<NodeId, string>> getAddresses,
        IEnumerable<RaftQuery> queries)
    {
        if (node.Part != PartLevel.Main) throw new ArgumentException($"This is the part '{node.Part}': pass its node", nameof(node));

        var served = new ServedStateMachines(node, clients, getAddresses);
        node.Queries.Offer(queries);
        served.Add(node);
        served.Start();
    }

    private static void RequireOwnTransport(RaftNode node, TcpTransport transport)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(transport);
        if (transport.NodeId != node.Id) throw new ArgumentException($"The transport is that of {transport.NodeId}, not of {node.Id}");
    }
}
