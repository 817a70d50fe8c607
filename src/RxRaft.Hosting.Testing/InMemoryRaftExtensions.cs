using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;
using RxRaft.Transport;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Prepares a whole application for a test in real time, for example with <c>WebApplicationFactory</c>.</summary>
public static class InMemoryRaftExtensions
{
    /// <summary>Gives the node and each client of the application a new cluster of its own, whatever the configuration says.</summary>
    /// <param name="services">Services of the application, after <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <exception cref="InvalidOperationException">The services contain neither a node nor a client.</exception>
    /// <remarks>
    /// Call it in <c>ConfigureTestServices</c>. Each cluster is one node in memory, at a free loopback port, so tests can run in parallel.
    /// Limits and timeouts still apply. A client gets no cluster of its own after <see cref="ConnectRaftClientsTo"/>.
    /// </remarks>
    public static IServiceCollection UseInMemoryRaft(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!services.Any(service => SimulatedApplication.IsNode(service) || SimulatedApplication.IsRemoteClient(service)))
            throw new InvalidOperationException($"The services have no node and no client: call {nameof(UseInMemoryRaft)} after AddRaft "
                + "or AddRaftClient, as in ConfigureTestServices");

        services.PreventProcessExit().ConfigureAll<RaftClientOptions>(options => options.UsesLocalVoter = true);
        return services.PostConfigure<RaftOptions>(options =>
        {
            SingleNode.DescribeInMemory(options, SingleNode.CreateUniqueName());
            options.SingleNodeReason = null;

            // With the priority 0, the only node would run no leader work.
            options.Protocol = options.Protocol with { LeaderPriority = ProtocolOptions.Default.LeaderPriority };
        });
    }

    /// <summary>Connects all clients from <c>AddRaftClient</c> to a node in this process, whatever their configuration says.</summary>
    /// <param name="services">Services of the application with the clients.</param>
    /// <param name="node">Services of a started application with <see cref="UseInMemoryRaft"/>, such as <c>factory.Services</c>.</param>
    /// <exception cref="InvalidOperationException">That application has no node, or has not started.</exception>
    public static IServiceCollection ConnectRaftClientsTo(this IServiceCollection services, IServiceProvider node)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(node);
        var transport = node.GetService<RaftHost>()?.Resources.Transport as TcpTransport
            ?? throw new InvalidOperationException("These services have no node: pass those of the application that calls AddRaft");
        var cluster = node.GetRequiredService<IOptions<RaftOptions>>().Value.Cluster;
        return services.PreventProcessExit()
            .PostConfigureAll<RaftClientOptions>(options => options.Redirect(cluster, $"{transport.LocalEndPoint}"));
    }

    /// <summary>Prevents singleton services with <c>OnLeaseLost.Exit</c> from ending the test runner. They only stop their host.</summary>
    /// <param name="services">Services of the application.</param>
    /// <remarks>
    /// Call this method if a test connects its host to real voters. The other methods of this class already call it. A service is then
    /// handed over when its host has stopped, and not when the process ends.
    /// </remarks>
    public static IServiceCollection PreventProcessExit(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton<TestProcessMarker>();
        return services;
    }
}
