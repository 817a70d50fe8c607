using System.Linq;
using System.Reactive.Concurrency;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a Raft node, or a client of a cluster, to the services of an application.</summary>
public static class RaftServiceCollectionExtensions
{
    /// <summary>Adds a node, with options from a configuration section. Without a state machine it only elects a leader.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="section">Contains the properties of <see cref="RaftOptions"/>.</param>
    /// <returns>A builder that adds state machines and work.</returns>
    /// <remarks>
    /// Services can inject <see cref="IRaftNode"/> and <see cref="RaftOperations"/> at any time. A <see cref="TimeProvider"/> and an
    /// <see cref="IScheduler"/> in real time are added, unless the application has its own. Services that use them for their timers can be
    /// tested in virtual time.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The services already contain a node.</exception>
    public static RaftBuilder AddRaft(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return services.AddRaft(options => StrictOptionsBinder.Bind(section, options));
    }

    /// <summary>Adds a node, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="AddRaft(IServiceCollection, IConfiguration)" path="/*[not(self::param)]"/>
    public static RaftBuilder AddRaft(this IServiceCollection services, Action<RaftOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        if (services.Any(service => service.ServiceType == typeof(RaftHost)))
            throw new InvalidOperationException("AddRaft was called twice: an application can have only one Raft node");

        services.AddOptions<RaftOptions>().ValidateOnStart().Configure(configure);
        services.AddHost();
        return new(services);
    }

    /// <summary>Adds a client of a cluster that runs in other processes. Its nodes must call <c>ServeClients</c>.</summary>
    /// <param name="services">Services of the application. They can contain clients of several clusters.</param>
    /// <param name="section">Contains the properties of <see cref="RaftClientOptions"/>. Calls with one section share a client.</param>
    /// <returns>A builder that adds the state machines and the work that the application uses. They share the connections.</returns>
    /// <remarks>
    /// A <see cref="TimeProvider"/> and an <see cref="IScheduler"/> are added as by <c>AddRaft</c>. The client connects when it is first
    /// needed, and logs its connections. If a state machine supports a feature level above 1, it connects when the host starts, to learn
    /// the active level. The host starts without the cluster, but not with an option that is wrong or unknown.
    /// <para>
    /// In the environment Development, a client without <c>Cluster</c>, <c>Addresses</c> and <c>Tls</c> gets a local voter (an in-memory
    /// node in its own process), and logs a warning. That voter runs the client's state machines, but no outbox. After
    /// <c>UseInMemoryRaft</c>, and while a build writes OpenAPI documents, a client gets such a voter even with addresses. Otherwise,
    /// addresses are required.
    /// </para>
    /// </remarks>
    public static RaftBuilder AddRaftClient(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(section);
        return ClientRegistration.Add(services, section, options => StrictOptionsBinder.Bind(section, options));
    }

    /// <summary>Adds a client of a cluster that runs in other processes, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain clients of several clusters.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="AddRaftClient(IServiceCollection, IConfiguration)" path="/*[not(self::param)]"/>
    public static RaftBuilder AddRaftClient(this IServiceCollection services, Action<RaftClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        return ClientRegistration.Add(services, section: null, configure);
    }

    /// <summary>
    /// Adds a health check that fails unless the node takes part in its cluster: it is a member, completes a linearizable read, and
    /// is not stopping. Such a node is degraded if it is a learner, has an alarm, or exceeds a limit in <see cref="RaftHealthOptions"/>.
    /// In a process without a node, it fails unless each client of <c>AddRaftClient</c> reaches a node that has a leader and
    /// applies commands, by default as <see cref="HealthStatus.Degraded"/>. It is also degraded while commands are rejected or wait.
    /// Do not restart a process because of this check: see <see cref="AddRaftLiveness"/>.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="name">Name of the health check.</param>
    /// <param name="failureStatus">
    /// By default unhealthy at a node, and degraded in a process without one. An outage of the cluster would otherwise take all replicas
    /// of a service out of its load balancer, also for requests that do not need the cluster.
    /// </param>
    /// <param name="tags">Tags to filter health checks.</param>
    public static IHealthChecksBuilder AddRaft(
        this IHealthChecksBuilder builder, string name = "raft", HealthStatus? failureStatus = null, params string[] tags)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new HealthCheckRegistration(name, Create, failureStatus, tags));

        IHealthCheck Create(IServiceProvider provider) => provider.GetService<RaftHost>() is null
            ? new ClientHealthCheck(provider.GetServices<RegisteredClient>(), failureStatus ?? HealthStatus.Degraded)
            : ActivatorUtilities.CreateInstance<RaftHealthCheck>(provider);
    }

    /// <summary>
    /// Adds the check for load balancers and rolling restarts, with the name <c>raft-ready</c> and the tag <c>ready</c>. It performs the
    /// same check as <see cref="AddRaft(IHealthChecksBuilder, string, HealthStatus?, string[])"/>.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="failureStatus">By default unhealthy at a node, and degraded in a process without one.</param>
    public static IHealthChecksBuilder AddRaftReadiness(this IHealthChecksBuilder builder, HealthStatus? failureStatus = null) =>
        builder.AddRaft("raft-ready", failureStatus, "ready");

    /// <summary>
    /// Adds the check that says whether the process needs a restart, with the name <c>raft-live</c> and the tag <c>live</c>. It is
    /// unhealthy after the node has halted or stopped, and never depends on other nodes. In a process without a node, it is unhealthy
    /// while a re-created cluster has replaced the cluster of a client. By default, it is healthy in all other cases.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="maxStoppingTime">
    /// If given, the check also fails when leader work or work on a partition still runs this long after its cancellation. The restart
    /// then lets that work continue elsewhere, but it interrupts everything else that the process does.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The time is not positive.</exception>
    public static IHealthChecksBuilder AddRaftLiveness(this IHealthChecksBuilder builder, TimeSpan? maxStoppingTime = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (maxStoppingTime is { } time) ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(time, TimeSpan.Zero, nameof(maxStoppingTime));
        return builder.Add(new HealthCheckRegistration("raft-live", Create, HealthStatus.Unhealthy, ["live"]));

        IHealthCheck Create(IServiceProvider provider) => new RaftLivenessCheck(
            provider.GetService<RaftHost>(), provider.GetServices<StoppingWork>(), provider.GetServices<RegisteredClient>(),
            maxStoppingTime);
    }

    private static ClientServingStarter CreateClientServing(IServiceProvider provider)
    {
        var states = provider.GetServices<ServedState>().Select(served => served.Type).ToList();
        return new(IsNeeded: states is not [], host =>
            new ServedStateMachines(host.Node, host.Resources.Clients, () => host.Resources.Peers.Addresses)
                .Start(host.Node.Machines.All.Where(machine => states.Contains(null) || states.Contains(machine.StateType))));
    }

    private static HostedNode CreateNode(IServiceProvider provider)
    {
        // The id may be read after the disposal of the provider.
        var (options, hostName) = (provider.GetRequiredService<IOptions<RaftOptions>>(), provider.GetRequiredService<HostName>());
        return new(
            provider.GetRequiredService<NodeStart>(), () => ResolvedRaftOptions.Require(options.Value, hostName.Name).NodeId, provider);
    }

    private static void AddHost(this IServiceCollection services)
    {
        services.AddMetrics();
        services.TryAddSingleton<IProcessEnvironment, SystemProcess>();
        services.AddWorkContext();
        services.AddSingleton<IPostConfigureOptions<RaftOptions>, SingleNode>();
        services.TryAddSingleton(new HostName(Environment.MachineName));
        services.AddSingleton<IValidateOptions<RaftOptions>, RaftOptionsValidator>();

        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IScheduler>(DefaultScheduler.Instance);

        services.AddSingleton<NodeStarter>(provider => options =>
            RaftNode.Run(options, provider.GetServices<NodeStateMachine>().Select(machine => machine.Value)));
        services.AddSingleton(CreateClientServing);
        services.AddSingleton<INodeEnvironment, SystemEnvironment>();
        services.AddSingleton(_ => new NodeHistory(DefaultScheduler.Instance));
        services.AddSingleton<HostedOutboxes>();
        services.AddSingleton<NodeFactory>();
        services.AddSingleton<NodeStart>();
        services.AddSingleton<RaftHost>();
        services.AddSingleton<HostedOperators>();
        services.AddSingleton<OperatorServingStarter>(provider => provider.GetRequiredService<HostedOperators>().Start);
        services.AddSingleton(provider =>
            new RaftOperations(provider.GetRequiredService<RaftHost>(), provider.GetRequiredService<HostedOperators>()));
        services.AddHostedService(provider => provider.GetRequiredService<RaftHost>());
        services.AddSingleton<IRaftNode>(CreateNode);
    }
}
