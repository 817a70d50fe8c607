using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Gives valid values to the options that describe real machines. All other options are validated as they are.</summary>
/// <param name="Name">That of the process.</param>
/// <param name="Nodes">All nodes of the cluster.</param>
/// <param name="Settings">What the test has set for the process. Its registration may override it.</param>
internal sealed record SimulatedDeployment(string Name, IReadOnlyList<NodeId> Nodes, ProtocolSettings Settings)
{
    /// <remarks>A group keeps the defaults of its library, unless the test has other settings.</remarks>
    public void SetDefaults(object options)
    {
        if (options is RaftOptions raft && !ReferenceEquals(Settings, ProtocolSettings.Default)) raft.Settings = Settings;
    }

    public void Replace(object options)
    {
        switch (options)
        {
            case RaftClientOptions client: ReplaceInClient(client); break;
            case RaftGroupOptions group: ReplaceInGroup(group); break;
            case RaftOptions node: ReplaceInNode(node); break;
        }
    }

    private static void ReplaceMachine(RaftOptions options)
    {
        options.Listen = $"0.0.0.0:{ClientNetwork.Port}";
        options.Journal = null;
        options.Tls = null;
        options.AllowPlaintext = true;
        options.StopHostOnFailure = false;      // it would set the exit code of the test runner; a halt ends the process anyway
    }

    private void ReplaceInClient(RaftClientOptions options)
    {
        options.Cluster = ClientNetwork.ClusterName;
        options.Addresses.Clear();
        foreach (var node in Nodes) options.Addresses.Add(ClientNetwork.GetAddress(node));
        options.Tls = null;
        options.AllowPlaintext = true;
    }

    private void ReplaceInGroup(RaftGroupOptions options)
    {
        ReplaceMachine(options);
        options.Cluster = ClientNetwork.ClusterName;
        options.Name = Name;
        options.DataDirectory = "simulated";    // a voter must name one, but its node never gets it
        var configured = options.Voters.ToDictionary();
        options.Voters.Clear();
        foreach (var node in Nodes)
        {
            var id = $"{node.Value}";
            var priority = configured.GetValueOrDefault(id)?.LeaderPriority;
            options.Voters[id] = new() { Name = $"{node}", Address = ClientNetwork.GetAddress(node), LeaderPriority = priority };
        }
    }

    private void ReplaceInNode(RaftOptions options)
    {
        ReplaceMachine(options);
        if (options.Cluster.Length == 0) options.Cluster = ClientNetwork.ClusterName;
        options.Id = Nodes.FirstOrDefault(node => $"{node}" == Name).Value;
        options.IdFromHostName = false;
        options.DataDirectory = null;
        options.Peers.Clear();
        foreach (var peer in Nodes) options.Peers[$"{peer.Value}"] = ClientNetwork.GetAddress(peer);
    }
}

/// <summary>Applies a deployment to options of every type, because each group has a type of its own.</summary>
internal sealed class DeploymentOptions<T>(SimulatedDeployment deployment) : IConfigureOptions<T>, IPostConfigureOptions<T> where T : class
{
    public void Configure(T options) => deployment.SetDefaults(options);

    public void PostConfigure(string? name, T options) => deployment.Replace(options);
}
