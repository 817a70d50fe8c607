using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;
using RxRaft.Transport;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Prepares a whole application for a test in real time, as with <c>WebApplicationFactory</c>.</summary>
public static class InMemoryRaftExtensions
{
    /// <summary>Makes the node of the application a new cluster of its own, in memory, whatever its configuration says.</summary>
    /// <param name="services">Services of the application, after <c>AddRaft</c>, as in <c>ConfigureTestServices</c>.</param>
    /// <exception cref="InvalidOperationException">The services contain no node.</exception>
    /// <remarks>
    /// The node writes no file, and listens at a free loopback port, so tests can run in parallel. Its limits and timeouts still apply.
    /// Clients of other clusters are not changed: see <see cref="ConnectRaftClientsTo"/>.
    /// </remarks>
    public static IServiceCollection UseInMemoryRaft(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!services.Any(SimulatedApplication.IsNode))
            throw new InvalidOperationException($"The services have no node: call {nameof(UseInMemoryRaft)} after AddRaft, as in "
                + $"ConfigureTestServices. For an application with AddRaftClient, call {nameof(ConnectRaftClientsTo)}");

        return services.PostConfigure<RaftOptions>(options =>
        {
            // The name is unique, because a client of an earlier test may still try a port that this node gets.
            SingleNode.Describe(options, $"test-{Guid.NewGuid():N}");
            options.IsSingleNodeAssumed = false;
            options.DataDirectory = null;
            options.AllowInMemoryStorage = true;
            options.Journal = null;
            options.OperatorListen = null;
            options.StopHostOnFailure = false;      // it would set the exit code of the test runner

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
        var transport = node.GetService<TcpTransport>()
            ?? throw new InvalidOperationException("These services have no node: pass those of the application that calls AddRaft");
        var cluster = node.GetRequiredService<IOptions<RaftOptions>>().Value.Cluster;
        return services.PostConfigureAll<RaftClientOptions>(options =>
        {
            options.Cluster = cluster;
            options.Addresses = [$"{transport.LocalEndPoint}"];
            options.Tls = null;
        });
    }
}
