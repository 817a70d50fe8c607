using System.Globalization;
using System.IO;
using System.Linq;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Dotnet;

namespace Aspire.Hosting;

/// <summary>Adds an RxRaft cluster to an app host, and connects clients to it.</summary>
public static class RaftClusterExtensions
{
    private const string EndpointName = "raft";
    private const string DefaultSection = "Raft";

    /// <summary>Runs a project several times, as the nodes of one cluster on loopback. Their data survives restarts.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the cluster and its resource. The nodes are named <c>name-1</c>, <c>name-2</c> and so on.</param>
    /// <param name="path">A project that calls <c>AddRaft</c> with a configuration section, relative to the app host.</param>
    /// <param name="nodes">The number of nodes, at least 1. Delete the data before you lower it.</param>
    /// <param name="dataDirectory">The parent of each node's folder, relative to the app host. Default: <c>obj/rxraft</c>.</param>
    /// <param name="section">Path of the configuration section that the project passes to <c>AddRaft</c>.</param>
    /// <exception cref="ArgumentException">The name, the path, the number of nodes or the section is invalid.</exception>
    /// <exception cref="NotSupportedException">The app host publishes a deployment.</exception>
    public static IResourceBuilder<RaftClusterResource> AddRaftCluster(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, string path, int nodes = 3, string? dataDirectory = null,
        string section = DefaultSection)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var prefix = GetVariablePrefix(section);
        if (builder.ExecutionContext.IsPublishMode)
            throw new NotSupportedException($"The cluster '{name}' cannot be published, because deployed nodes need lasting disks and TLS: "
                + $"call {nameof(AddRaftCluster)} only if builder.ExecutionContext.IsRunMode, and deploy the nodes yourself");

        // Replicas of one resource have no stable identity, which a node needs to find its own data again.
        var projects = Enumerable.Range(1, nodes).Select(id => builder.AddDotnetProject($"{name}-{id}", path).WithOwnPorts()).ToList();
        var cluster = builder.AddResource(new RaftClusterResource(name, [.. projects.Select(project => project.Resource)]))
            .WithInitialState(new() { ResourceType = "RaftCluster", State = KnownResourceStates.Waiting, Properties = [] })
            .OnInitializeResource((resource, start, stopping) => resource.PublishStatesAsync(start.Notifications, stopping));

        var directory = Path.GetFullPath(dataDirectory ?? Path.Combine("obj", "rxraft"), builder.AppHostDirectory);
        foreach (var (index, node) in projects.Index())
            node.WithParentRelationship(cluster.Resource)
                .WithMembership(prefix, cluster.Resource, id: index + 1)
                .WithStorage(prefix, Path.Combine(directory, node.Resource.Name))
                .WithQuickStop(prefix);
        return cluster;
    }

    /// <summary>Configures the project of each node, for example with a reference to a database or a health check.</summary>
    /// <param name="cluster">From <see cref="AddRaftCluster"/>.</param>
    /// <param name="configure">Called at once for each node. Environment variables that it sets replace the cluster's variables.</param>
    /// <exception cref="InvalidOperationException">A node was given replicas.</exception>
    public static IResourceBuilder<RaftClusterResource> ConfigureNodes(
        this IResourceBuilder<RaftClusterResource> cluster, Action<IResourceBuilder<DotnetProjectResource>> configure)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(configure);
        foreach (var node in cluster.Resource.Nodes) configure(cluster.ApplicationBuilder.CreateResourceBuilder(node));
        if (cluster.Resource.Nodes.Any(node => node.GetReplicaCount() != 1))
            throw new InvalidOperationException($"Replicas of a node of '{cluster.Resource.Name}' would share its id and its data: "
                + $"remove WithReplicas, and pass the number of nodes to {nameof(AddRaftCluster)}");

        return cluster;
    }

    /// <summary>Gives a client the name of the cluster and the addresses of all nodes.</summary>
    /// <param name="client">A project or an executable that calls <c>AddRaftClient</c> with a configuration section.</param>
    /// <param name="cluster">From <see cref="AddRaftCluster"/>.</param>
    /// <param name="section">The path of that section. A client of several clusters needs one section for each cluster.</param>
    /// <exception cref="ArgumentException">The section is empty, or the client is a container.</exception>
    public static IResourceBuilder<TClient> WithReference<TClient>(
        this IResourceBuilder<TClient> client, IResourceBuilder<RaftClusterResource> cluster, string section = DefaultSection)
        where TClient : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(cluster);
        var prefix = GetVariablePrefix(section);
        if (client.Resource.IsContainer())
            throw new ArgumentException(
                $"The container '{client.Resource.Name}' cannot reach nodes on loopback: run it as a project", nameof(client));

        foreach (var (index, node) in cluster.Resource.Nodes.Index())
            client.WithEnvironment($"{prefix}Addresses__{index}", GetAddress(node));
        return client.WithEnvironment($"{prefix}Cluster", cluster.Resource.Name).WithReferenceRelationship(cluster.Resource);
    }

    private static IResourceBuilder<DotnetProjectResource> WithOwnPorts(this IResourceBuilder<DotnetProjectResource> node)
    {
        // The launch profile gives all nodes the same HTTP ports.
        foreach (var endpoint in node.Resource.Annotations.OfType<EndpointAnnotation>()) endpoint.Port = null;

        // Aspire's proxy accepts connections for a process that is down. Only a refused connection shows that at once.
        return node.WithEndpoint(name: EndpointName, scheme: "tcp", isProxied: false);
    }

    private static IResourceBuilder<DotnetProjectResource> WithMembership(
        this IResourceBuilder<DotnetProjectResource> node, string prefix, RaftClusterResource cluster, int id)
    {
        foreach (var (index, peer) in cluster.Nodes.Index()) node.WithEnvironment($"{prefix}Peers__{index + 1}", GetAddress(peer));
        return node.WithEnvironment($"{prefix}Cluster", cluster.Name)
            .WithEnvironment($"{prefix}Id", id.ToString(CultureInfo.InvariantCulture))
            .WithEnvironment($"{prefix}IdFromHostName", "false")
            .WithEnvironment($"{prefix}Join", "false")
            .WithEnvironment($"{prefix}Listen", GetAddress(node.Resource));
    }

    /// <remarks>A node creates its files at their full size, and those for production are needlessly large here.</remarks>
    private static IResourceBuilder<DotnetProjectResource> WithStorage(
        this IResourceBuilder<DotnetProjectResource> node, string prefix, string path) =>
        node.WithEnvironment($"{prefix}DataDirectory", path)
            .WithEnvironment($"{prefix}IsDataDisposable", "true")       // also if a launch profile names another environment
            .WithEnvironment($"{prefix}Storage__SegmentBytes", "262144");

    /// <remarks>Aspire kills a process about 12 s after the request to stop. A handover can take three times its timeout.</remarks>
    private static IResourceBuilder<DotnetProjectResource> WithQuickStop(
        this IResourceBuilder<DotnetProjectResource> node, string prefix) =>
        node.WithEnvironment($"{prefix}LeadershipTransferTimeout", "00:00:02").WithEnvironment("DOTNET_SHUTDOWNTIMEOUTSECONDS", "8");

    private static ReferenceExpression GetAddress(DotnetProjectResource node) =>
        ReferenceExpression.Create($"127.0.0.1:{node.GetEndpoint(EndpointName).Property(EndpointProperty.Port)}");

    private static string GetVariablePrefix(string section)
    {
        ArgumentException.ThrowIfNullOrEmpty(section);
        return $"{section}:".Replace(":", "__", StringComparison.Ordinal);
    }
}
