namespace RxRaft.Client;

/// <summary>Chooses the node at which a subscription continues. It accepts a reset only when no node has the commands.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class FeedRouter(ConnectionPool pool)
{
    private readonly HashSet<NodeId> tried = [];
    private readonly Dictionary<NodeId, RequestOutcome.Rejected> full = [];
    private (NodeConnection Connection, ResetCause Cause)? firstRefusal;
    private bool wasServed;

    /// <summary>The route at the last choice. When it is replaced, the subscription should choose again.</summary>
    public Route Route { get; private set; } = pool.Route;

    /// <returns>A node, with a cause if it must be asked for a reset. Null if the subscription should pause, and ask again.</returns>
    /// <exception cref="RaftRequestException">The subscription is new, and no node has room for it.</exception>
    public (NodeConnection Connection, ResetCause? Reset)? Choose()
    {
        var (route, connections, isConnecting) = pool.GetConnections();
        if (!ReferenceEquals(route, Route)) Forget();
        Route = route;

        if (connections.FirstOrDefault(connection => !tried.Contains(connection.Node)) is { } untried)
        {
            tried.Add(untried.Node);
            return (untried, null);
        }

        if (isConnecting && firstRefusal is not null) return null;

        // A subscription that has only lost its node waits for room, as it waits for a connection.
        if (!wasServed && !isConnecting && connections is [var best, ..] && connections.All(other => full.ContainsKey(other.Node)))
            throw new RaftRequestException(full[best.Node]);

        // Without a leader, nodes are missing or behind, and one of them may still have the commands.
        var reset = route.Leader == 0 ? null : firstRefusal;
        Forget();
        return reset;
    }

    public void OnResetRequired(NodeConnection connection, ResetCause cause) => firstRefusal ??= (connection, cause);

    /// <exception cref="RaftRequestException">Another node would reject the subscription too.</exception>
    public void OnRejected(NodeConnection connection, RequestOutcome.Rejected rejection)
    {
        if (rejection.Cause != RejectionCause.TooManySubscribers) throw new RaftRequestException(rejection);

        full[connection.Node] = rejection;
    }

    /// <summary>The position has moved, so what the other nodes have answered no longer counts.</summary>
    public void OnProgress(NodeConnection connection)
    {
        Forget();
        tried.Add(connection.Node);
        wasServed = true;
    }

    private void Forget()
    {
        tried.Clear();
        full.Clear();
        firstRefusal = null;
    }
}
