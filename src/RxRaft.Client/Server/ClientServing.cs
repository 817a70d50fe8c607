namespace RxRaft.Client;

/// <summary>Lets a node answer remote clients.</summary>
public static class ClientServing
{
    /// <summary>Serves remote clients at the port of a node, until it stops. In a host, use <c>RaftBuilder.ServeClients</c>.</summary>
    /// <param name="node">The node.</param>
    /// <param name="transport">Its transport. Its certificates and its rule for plain text apply to clients, too.</param>
    /// <param name="queries">Queries and filters; the same at every node. Clients can always read the whole state and feed.</param>
    /// <exception cref="ArgumentException">
    /// Two queries have one name, a query is for another type of state, or the transport is that of another node.
    /// </exception>
    /// <remarks>From now on, the node rejects other queries and filters also in its own process.</remarks>
    public static void ServeClients<TState, TCommand, TResult>(
        this RaftNode<TState, TCommand, TResult> node, TcpTransport transport, params IEnumerable<RaftQuery> queries)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(transport);
        ArgumentNullException.ThrowIfNull(queries);
        if (transport.NodeId != node.Id) throw new ArgumentException($"The transport is that of {transport.NodeId}, not of {node.Id}");

        node.ServeClients(transport.Clients, () => transport.PeerAddresses, queries);
    }

    /// <summary>Serves only the parts of a node to remote clients, until it stops. <c>ServeClients</c> serves them too.</summary>
    /// <param name="node">A node that was started with parts, and without a main state machine.</param>
    /// <param name="transport">Its transport. Its certificates and its rule for plain text apply to clients, too.</param>
    /// <exception cref="ArgumentException">It is another kind of node, or the transport is that of another node.</exception>
    public static void ServeParts(this RaftNode node, TcpTransport transport)
    {
        if (node is not RaftNode<Nothing, Nothing, Nothing> withOnlyParts)
            throw new ArgumentException("The node has no parts, or has a main state machine: then call ServeClients", nameof(node));
        withOnlyParts.ServeClients(transport);
    }

    /// <summary>Serves the clients of a port. That of a simulated node has no peers, so the members' addresses come separately.</summary>
    /// <param name="servesMain">False to serve only the parts.</param>
    internal static void ServeClients<TState, TCommand, TResult>(
        this RaftNode<TState, TCommand, TResult> node, ClientAdmission clients, Func<IReadOnlyDictionary<NodeId, string>> getAddresses,
        IEnumerable<RaftQuery> queries, bool servesMain = true)
    {
        if (node.Part != PartLevel.Main) throw new ArgumentException($"This is the part '{node.Part}': pass its node", nameof(node));

        var byName = servesMain ? node.Queries.Offer(queries) : [];
        var served = new ServedStateMachines(node, clients.Options, getAddresses);
        var handler = new RequestHandler<TState, TCommand, TResult>(node, clients.Options, getAddresses, byName, served);
        if (servesMain && node.StateMachine is not NoStateMachine) served.Add(PartLevel.Main, handler);
        foreach (var part in node.Runtime.Options.Parts) served.Add(part.Name, part.Accept(served));
        clients.FindRejection = handler.FindRejection;
        clients.Handler = (connection, client) => ClientConnection.Serve(connection, client, handler, clients.Options);
    }
}
