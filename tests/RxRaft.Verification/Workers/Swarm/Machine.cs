namespace RxRaft.Verification.Workers;

/// <summary>What can be done to a simulated node and to a simulated client alike.</summary>
internal sealed record Machine(
    string Name, Func<bool> IsRunning, Action Crash, Action Kill, Action Stop, Action Restart, Action<TimeSpan> Pause, Action Isolate,
    Action Reconnect)
{
    public static Machine Of(SimulatedCluster cluster, NodeId node) => new(
        $"{node}", () => cluster.IsRunning(node), () => cluster.Crash(node), () => cluster.Kill(node), () => cluster.Stop(node),
        () => cluster.Restart(node), duration => cluster.Pause(node, duration), () => cluster.Network.IsolateNode(node),
        () => cluster.Network.ReconnectNode(node));

    public static Machine Of(SimulatedCluster cluster, SimulatedClient client) => new(
        client.Name, () => cluster.IsRunning(client), () => cluster.Crash(client), () => cluster.Kill(client), () => cluster.Stop(client),
        () => cluster.Restart(client), duration => cluster.Pause(client, duration), () => cluster.Isolate(client),
        () => cluster.Reconnect(client));
}
