using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Gives valid values to the options that describe real machines. All other options are validated as they are.</summary>
/// <param name="Name">That of the process.</param>
/// <param name="Nodes">All nodes of the cluster.</param>
/// <param name="Protocol">What the test has set for the process. Its registration may override it.</param>
internal sealed record SimulatedDeployment(string Name, IReadOnlyList<NodeId> Nodes, ProtocolOptions Protocol)
{
    /// <summary>Returns by how much the wall clock of its machine is wrong at the moment.</summary>
    public Func<TimeSpan> GetWallClockOffset { get; init; } = () => TimeSpan.Zero;

    public void ReplaceInClient(RaftClientOptions options)
    {
        options.Redirect(ClientNetwork.ClusterName, Nodes.Select(ClientNetwork.GetAddress));
        options.AllowPlaintext = true;
    }

    public void ReplaceInNode(RaftOptions options)
    {
        options.Listen = $"0.0.0.0:{ClientNetwork.Port}";
        options.Journal = null;
        options.Clients.Clear();                // simulated clients have no names
        options.Tls = null;
        options.AllowPlaintext = true;
        options.StopHostOnFailure = false;      // a halt ends the process anyway
        if (options.Cluster.Length == 0) options.Cluster = ClientNetwork.ClusterName;
        options.Id = Nodes.FirstOrDefault(node => $"{node}" == Name).Value;
        options.IdFromHostName = false;
        options.DataDirectory = null;
        options.IsDataDisposable = true;        // simulated nodes create their cluster at the first start
        options.Peers.Clear();
        foreach (var peer in Nodes) options.Peers[$"{peer.Value}"] = ClientNetwork.GetAddress(peer);
    }
}
