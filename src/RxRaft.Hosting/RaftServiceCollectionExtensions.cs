using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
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
    /// <summary>Adds a node for leader election and parts, with options from a configuration section.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="section">Contains the properties of <see cref="RaftOptions"/>.</param>
    /// <remarks>
    /// Services can inject <see cref="RaftNode"/> and its <see cref="TcpTransport"/> after the host has started. At any time they
    /// can inject <see cref="RaftOperations"/>, <c>IObservable&lt;Leadership&gt;</c>, the lease as
    /// <c>IObservable&lt;Option&lt;Term&gt;&gt;</c>, and <c>IObservable&lt;RaftNode&gt;</c>, which emits the node once it has started and
    /// has <see cref="StartedNodeExtensions"/>. A <see cref="TimeProvider"/> and an <see cref="IScheduler"/> in real time are added, unless
    /// the application has its own. Services that use them for their timers can be tested in virtual time.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The services already contain a node.</exception>
    public static RaftBuilder AddRaft(this IServiceCollection services, IConfiguration section) =>
        services.AddNode(ConfigureFrom(section));

    /// <summary>Adds a node for leader election and parts, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="AddRaft(IServiceCollection, IConfiguration)" path="/*[not(self::param)]"/>
    public static RaftBuilder AddRaft(this IServiceCollection services, Action<RaftOptions> configure) =>
        services.AddNode(ConfigureFrom(configure));

    /// <summary>Adds a node with a replicated state machine.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="section">Contains the properties of <see cref="RaftOptions"/>.</param>
    /// <param name="stateMachine">Must behave the same on every node.</param>
    /// <remarks>
    /// In addition to the types that <see cref="AddRaft(IServiceCollection, IConfiguration)"/> provides, services can inject
    /// <see cref="RaftNode{TState, TCommand, TResult}"/> and an observable of it. At any time they can inject
    /// <see cref="IRaftClient{TState, TCommand, TResult}"/>. Its first request starts the node, if the host has not done that yet.
    /// Its observations and feeds only wait for the start, without a limit.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The services already contain a node.</exception>
    public static RaftBuilder<TState, TCommand, TResult> AddRaft<TState, TCommand, TResult>(
        this IServiceCollection services, IConfiguration section, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return services.AddRaft(section, _ => stateMachine);
    }

    /// <summary>Adds a node with a replicated state machine that is created from other services.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="section">Contains the properties of <see cref="RaftOptions"/>.</param>
    /// <param name="stateMachine">Creates the state machine. Called once, when the host starts.</param>
    /// <exception cref="InvalidOperationException">The services already contain a node.</exception>
    public static RaftBuilder<TState, TCommand, TResult> AddRaft<TState, TCommand, TResult>(
        this IServiceCollection services, IConfiguration section,
        Func<IServiceProvider, IStateMachine<TState, TCommand, TResult>> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return services.AddNode(ConfigureFrom(section), stateMachine);
    }

    /// <summary>Adds a node with a replicated state machine, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain one node.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <param name="stateMachine">Must behave the same on every node.</param>
    /// <inheritdoc cref="AddRaft{S,C,R}(IServiceCollection, IConfiguration, IStateMachine{S,C,R})" path="/*[not(self::param)]"/>
    public static RaftBuilder<TState, TCommand, TResult> AddRaft<TState, TCommand, TResult>(
        this IServiceCollection services, Action<RaftOptions> configure, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return services.AddNode(ConfigureFrom(configure), _ => stateMachine);
    }

    /// <summary>Adds a client of a cluster that runs in other processes. Its nodes must call <c>ServeClients</c>.</summary>
    /// <param name="services">Services of the application. They can contain clients of several state machines.</param>
    /// <param name="section">Contains the properties of <see cref="RaftClientOptions"/>.</param>
    /// <param name="stateMachine">That of the nodes, in any version. The client uses only its serializers and feature levels.</param>
    /// <returns>Adds the parts that the application uses. They share the connections.</returns>
    /// <exception cref="InvalidOperationException">
    /// The services already contain a node or a client with these types. Calls with the same section are allowed, and share one client.
    /// </exception>
    /// <remarks>
    /// Services can inject <see cref="IRaftClient{TState, TCommand, TResult}"/> or <see cref="RaftClient{TState, TCommand, TResult}"/> at
    /// any time, and a <see cref="TimeProvider"/> and an <see cref="IScheduler"/> as after <c>AddRaft</c>. The client connects when it is
    /// first injected, and logs its connections. The host starts without the cluster, but not with an option that is wrong or unknown.
    /// <para>
    /// In the environment Development, a client without <see cref="RaftClientOptions.Addresses"/> gets a voter in its own process, in
    /// memory, and logs a warning. That voter runs the client's state machine and parts, but no outbox. After <c>UseInMemoryRaft</c>,
    /// and while a build writes OpenAPI documents, a client gets such a voter even with addresses. Otherwise, addresses are required.
    /// </para>
    /// </remarks>
    public static RaftClusterBuilder AddRaftClient<TState, TCommand, TResult>(
        this IServiceCollection services, IConfiguration section, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(section);
        ArgumentNullException.ThrowIfNull(stateMachine);
        if (ClientSection.Find(services, section, stateMachine.GetType()) is { } added) return added.Builder;

        var builder = services.AddRaftClient(options => StrictOptionsBinder.Bind(section, options), stateMachine);
        services.AddSingleton(new ClientSection(section, stateMachine.GetType(), builder));
        return builder;
    }

    /// <summary>Adds a client of a cluster that runs in other processes, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain clients of several state machines.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <param name="stateMachine">That of the nodes, in any version.</param>
    /// <inheritdoc cref="AddRaftClient{S,C,R}(IServiceCollection, IConfiguration, IStateMachine{S,C,R})" path="/*[not(self::param)]"/>
    public static RaftClusterBuilder AddRaftClient<TState, TCommand, TResult>(
        this IServiceCollection services, Action<RaftClientOptions> configure, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentNullException.ThrowIfNull(stateMachine);
        var builder = new RaftClusterBuilder(services)
        {
            GetSender = provider => provider.GetRequiredService<RaftClient<TState, TCommand, TResult>>().Sender,
            HasLocalVoter = provider => provider.GetRequiredService<LocalVoter<TState, TCommand, TResult>>().HasStarted,
            ClientAliases = [typeof(IRaftClient<TState, TCommand, TResult>), typeof(IRaftClient<TState>), typeof(RaftClient<TState>)],
        };
        ClientRegistration.AddConfigured(services, stateMachine, configure, builder.ClientParts, AddLocalVoter);
        return builder;

        void AddLocalVoter(IServiceCollection own, Action<RaftOptions> configureVoter, IServiceProvider application)
        {
            var voter = stateMachine is NoStateMachine
                ? own.AddRaft(configureVoter)
                : own.AddRaft(configureVoter, stateMachine).ServeClients();
            foreach (var addPart in builder.LocalVoterParts) addPart(voter, application);
        }
    }

    /// <summary>Adds a client that uses only parts of a cluster, such as its locks.</summary>
    /// <param name="services">Services of the application. They can contain one such client.</param>
    /// <param name="section">Contains the properties of <see cref="RaftClientOptions"/>.</param>
    /// <returns>Adds the parts.</returns>
    /// <exception cref="InvalidOperationException">The services already contain such a client, but not from the same section.</exception>
    public static RaftClusterBuilder AddRaftClient(this IServiceCollection services, IConfiguration section) =>
        services.AddRaftClient(section, NoStateMachine.Instance);

    /// <summary>Adds a client that uses only parts of a cluster, with options that are set in code.</summary>
    /// <param name="services">Services of the application. They can contain one such client.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="AddRaftClient(IServiceCollection, IConfiguration)" path="/*[not(self::param)]"/>
    public static RaftClusterBuilder AddRaftClient(this IServiceCollection services, Action<RaftClientOptions> configure) =>
        services.AddRaftClient(configure, NoStateMachine.Instance);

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
    /// Adds the check for load balancers and rolling restarts, with the name <c>raft-ready</c> and the tag <c>ready</c>. It is the check of
    /// <see cref="AddRaft(IHealthChecksBuilder, string, HealthStatus?, string[])"/>.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="failureStatus">By default unhealthy at a node, and degraded in a process without one.</param>
    public static IHealthChecksBuilder AddRaftReadiness(this IHealthChecksBuilder builder, HealthStatus? failureStatus = null) =>
        builder.AddRaft("raft-ready", failureStatus, "ready");

    /// <summary>
    /// Adds the check that says whether the process needs a restart, with the name <c>raft-live</c> and the tag <c>live</c>. It is
    /// unhealthy after the node has halted or stopped, and never depends on other nodes. In a process without a node, it is unhealthy
    /// while a cluster that was founded anew serves in place of a client's own. By default, it is healthy in all other cases.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="maxStoppingTime">
    /// If given, the check also fails when leader work or work on a partition still runs this long after its cancellation. The restart
    /// then lets that work continue elsewhere, but it interrupts all else that the process does.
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

    private static Action<OptionsBuilder<RaftOptions>> ConfigureFrom(IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return builder => builder.Configure(options => StrictOptionsBinder.Bind(section, options));
    }

    private static Action<OptionsBuilder<RaftOptions>> ConfigureFrom(Action<RaftOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return builder => builder.Configure(configure);
    }

    private static RaftBuilder<TState, TCommand, TResult> AddNode<TState, TCommand, TResult>(
        this IServiceCollection services, Action<OptionsBuilder<RaftOptions>> configureOptions,
        Func<IServiceProvider, IStateMachine<TState, TCommand, TResult>> createStateMachine)
    {
        services.AddHost(configureOptions, (provider, options) =>
            RaftNode.Run(options, provider.GetRequiredService<RegisteredStateMachine<TState, TCommand, TResult>>().Value));
        services.AddSingleton(provider => (RaftNode<TState, TCommand, TResult>)provider.GetRequiredService<RaftHost>().Node);
        if (TypedCommands.AreUsedBy<TState, TCommand, TResult>())
            services.AddSingleton(provider => (RaftNode<TState>)provider.GetRequiredService<RaftHost>().Node);
        ClientRegistration.AddStartedNode(services, provider =>
            provider.GetRequiredService<RaftHost>().NodeStarted.Cast<RaftNode<TState, TCommand, TResult>>());
        ClientRegistration.Add(
            services, provider => HostedNodeClient<TState, TCommand, TResult>.Create(provider, part: null), createStateMachine);
        services.AddSingleton(ServeClients<TState, TCommand, TResult>);
        return new(services);
    }

    private static RaftBuilder AddNode(this IServiceCollection services, Action<OptionsBuilder<RaftOptions>> configureOptions)
    {
        services.AddHost(configureOptions, (_, options) => RaftNode.Run(options));
        services.AddSingleton(ServeParts);
        return new(services);
    }

    private static ClientServingStarter ServeClients<TState, TCommand, TResult>(IServiceProvider provider)
    {
        if (provider.GetService<ServedQueries>() is not { } queries) return ServeParts(provider);

        return new(IsNeeded: true, host => ((RaftNode<TState, TCommand, TResult>)host.Node)
            .ServeClients(host.Resources.Clients, () => host.Resources.Peers.Addresses, queries.All));
    }

    private static ClientServingStarter ServeParts(IServiceProvider provider) => new(
        IsNeeded: provider.GetRequiredService<IServiceProviderIsService>().IsService(typeof(RaftPart)),
        host => new ServedStateMachines(host.Node, host.Resources.Clients, () => host.Resources.Peers.Addresses).Start());

    private static void AddHost(
        this IServiceCollection services, Action<OptionsBuilder<RaftOptions>> configureOptions,
        Func<IServiceProvider, RaftNodeOptions, RaftNode> startNode)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(RaftHost)))
            throw new InvalidOperationException("AddRaft was called twice: an application can have only one Raft node");

        services.AddMetrics();
        FailureExitCode.AddTo(services);
        services.AddWorkContext();
        configureOptions(services.AddOptions<RaftOptions>().ValidateOnStart());
        services.AddSingleton<IPostConfigureOptions<RaftOptions>, SingleNode>();
        services.TryAddSingleton(new HostName(Environment.MachineName));
        services.AddSingleton<IValidateOptions<RaftOptions>>(provider =>
            new RaftOptionsValidator(() => provider.GetRequiredService<HostName>().Name));

        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IScheduler>(DefaultScheduler.Instance);

        services.AddSingleton<NodeStarter>(provider => options =>
            startNode(provider, options with { Parts = [.. provider.GetServices<RaftPart>()] }));
        services.AddSingleton<INodeEnvironment, SystemEnvironment>();
        services.AddSingleton(_ => new NodeHistory(DefaultScheduler.Instance));
        services.AddSingleton<HostedOutboxes>();
        services.AddSingleton<NodeFactory>();
        services.AddSingleton<RaftHost>();
        services.AddSingleton<HostedOperators>();
        services.AddSingleton<OperatorServingStarter>(provider => provider.GetRequiredService<HostedOperators>().Start);
        services.AddSingleton(provider =>
            new RaftOperations(provider.GetRequiredService<RaftHost>(), provider.GetRequiredService<HostedOperators>()));
        services.AddHostedService(provider => provider.GetRequiredService<RaftHost>());
        services.AddSingleton(provider => provider.GetRequiredService<RaftHost>().Node);
        services.AddSingleton(provider => provider.GetRequiredService<RaftHost>().Resources.Transport as TcpTransport
            ?? throw new NotSupportedException($"A simulated node has no {nameof(TcpTransport)}: replace the service that needs it"));
        services.AddSingleton(provider => provider.GetRequiredService<RaftHost>().NodeStarted);
        services.AddSingleton(provider => provider.GetRequiredService<RaftHost>().Leadership);
        services.AddSingleton(provider => provider.GetRequiredService<RaftHost>().Lease);
    }
}
