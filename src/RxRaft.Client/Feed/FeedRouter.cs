namespace RxRaft.Client;

/// <summary>Chooses the node at which a subscription continues. It accepts a reset only when no node has the commands.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class FeedRouter(ConnectionPool pool)
{
    private readonly HashSet<NodeId> tried = [];
    private (NodeConnection Connection, ResetCause Cause)? firstRefusal;

    /// <summary>The route at the last choice. When it is replaced, the subscription should choose again.</summary>
    public Route Route { get; private set; } = pool.Route;

    /// <returns>A node, with a cause if it must be asked for a reset. Null if the subscription should pause, and ask again.</returns>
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

        // Without a leader, nodes are missing or behind, and one of them may still have the commands.
        var reset = route.Leader == 0 ? null : firstRefusal;
        Forget();
        return reset;
    }

    public void OnResetRequired(NodeConnection connection, ResetCause cause) => firstRefusal ??= (connection, cause);

    /// <summary>The position has moved, so what the other nodes have answered no longer counts.</summary>
    public void OnProgress(NodeConnection connection)
    {
        Forget();
        tried.Add(connection.Node);
    }

    private void Forget()
    {
        tried.Clear();
        firstRefusal = null;
    }
}
