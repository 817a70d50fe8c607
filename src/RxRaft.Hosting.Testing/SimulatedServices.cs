using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Runs the services of an application around each node of a <see cref="SimulatedCluster"/>, in virtual time.</summary>
public static class SimulatedServices
{
    /// <summary>
    /// Returns these options with a .NET host around every node. Its services start, pause, stop and crash with the node.
    /// </summary>
    /// <param name="options">
    /// The options of the cluster. Its nodes begin blank, as in a first deployment. Unless you have changed the protocol settings, the
    /// nodes use the settings of a real node, <see cref="ProtocolOptions.Default"/>. The <see cref="RaftOptions"/> of the registration
    /// override these settings.
    /// </param>
    /// <param name="register">
    /// Adds the services of a node, as in production. It must call <c>AddRaft</c>. Called
    /// for every start, with a new collection. The simulation sets the id, the addresses, the storage, TLS and the journal, and replaces
    /// <see cref="TimeProvider"/> and <see cref="IScheduler"/>.
    /// </param>
    /// <param name="failOnExceptions">
    /// Whether the test fails if a hosted service, leader work, work on a partition or an observer of the node throws, or if a filter of
    /// the change feed misses a command. If not, that is logged and handled as in production. An exception that would crash a real process,
    /// for example in a timer's callback, always fails the test.
    /// </param>
    /// <remarks>
    /// A failure is a <see cref="PropertyViolationException"/> from the call that advances time. The test also fails if a service starts a
    /// real timer or a thread. Work on the thread pool is allowed: it runs at the same virtual instant, in the order in which it was
    /// queued. Dispose the cluster: until then, it listens to the thread pool of the whole process.
    /// </remarks>
    public static SimulatedClusterOptions WithServices(
        this SimulatedClusterOptions options, Action<NodeId, IServiceCollection> register, bool failOnExceptions = true)
    {
        ArgumentNullException.ThrowIfNull(register);
        return options.WithHosts((node, builder) => register(node, builder.Services), failOnExceptions);
    }

    /// <summary>Like <see cref="WithServices"/>, for registrations that extend the builder. Its configuration is empty at first.</summary>
    /// <inheritdoc cref="WithServices"/>
    public static SimulatedClusterOptions WithHosts(
        this SimulatedClusterOptions options, Action<NodeId, IHostApplicationBuilder> register, bool failOnExceptions = true)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(register);
        return options with
        {
            Origin      = ClusterOrigin.Blank,
            Protocol    = ReferenceEquals(options.Protocol, ProtocolOptions.Paper) ? ProtocolOptions.Default : options.Protocol,
            CreateHosts = cluster => new SimulatedHosts(cluster, register, failOnExceptions),
        };
    }

    /// <summary>Calls services of a running node now, as a web request would. No virtual time passes.</summary>
    /// <param name="cluster">A cluster with services.</param>
    /// <param name="node">The node.</param>
    /// <param name="call">Receives the root services of the node. Work that it starts ends with the node's process.</param>
    /// <returns>The result of the call. If it is a task, pass it to <c>cluster.Await</c>, which lets time pass.</returns>
    /// <exception cref="InvalidOperationException">The cluster has no services, or the node is not running.</exception>
    public static T Invoke<T>(this SimulatedCluster cluster, NodeId node, Func<IServiceProvider, T> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        return GetApplication(cluster, node).Invoke(call);
    }

    /// <summary>Calls services of a running node now, without a result.</summary>
    /// <inheritdoc cref="Invoke{T}"/>
    public static void Invoke(this SimulatedCluster cluster, NodeId node, Action<IServiceProvider> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        cluster.Invoke(node, services =>
        {
            call(services);
            return true;
        });
    }

    /// <summary>Begins the graceful shutdown of a node's host, as SIGTERM does. A leader first transfers its leadership.</summary>
    /// <remarks>The shutdown takes virtual time: the host is disposed when <see cref="SimulatedCluster.IsRunning"/> is false.</remarks>
    /// <exception cref="InvalidOperationException">The cluster has no services, or the node is not running.</exception>
    public static void Stop(this SimulatedCluster cluster, NodeId node) => GetApplication(cluster, node).Stop();

    private static SimulatedApplication GetApplication(SimulatedCluster cluster, NodeId node) =>
        SimulatedHosts.Of(cluster).Cluster.GetHost(node) is SimulatedHost host
            ? host.Application
            : throw new InvalidOperationException($"{node} is not running");
}
