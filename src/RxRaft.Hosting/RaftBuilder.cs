using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace RxRaft.Hosting;

/// <summary>Adds state machines and work to a node or a client. Its methods can be called in any order.</summary>
/// <remarks><c>AddRaft</c> and <c>AddRaftClient</c> return it.</remarks>
public sealed class RaftBuilder
{
    internal RaftBuilder(IServiceCollection services, ClientRegistration? client = null) => (Services, Client) = (services, client);

    /// <summary>The services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>True after <c>AddRaft</c>, and false after <c>AddRaftClient</c>.</summary>
    public bool IsNode => Client is null;

    /// <summary>Null at a node.</summary>
    internal ClientRegistration? Client { get; }

    /// <summary>The kinds of alarms that state machines have added.</summary>
    internal System.Collections.Generic.HashSet<AlarmKind> StateAlarms { get; } = [];

    /// <summary>Adds a state machine. Services can then inject its <see cref="IRaftClient{TState}"/>, at any time.</summary>
    /// <typeparam name="TState">Its state. Each state machine of an application needs a type of its own.</typeparam>
    /// <param name="stateMachine">
    /// Every node must add it. A client that uses it may add any version, and needs only its name, serializer and feature levels.
    /// </param>
    /// <param name="configure">
    /// Adds the handlers of its outboxes, its alarms and its drain. Called at once at a node. A client needs none of these.
    /// </param>
    /// <exception cref="InvalidOperationException">The services already contain a state machine with this state.</exception>
    /// <remarks>The host does not start if two state machines have the same <see cref="RaftStateMachine.Name"/>.</remarks>
    public RaftBuilder AddStateMachine<TState>(RaftStateMachine<TState> stateMachine, Action<StateMachineBuilder<TState>>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return AddStateMachine(_ => stateMachine, configure);
    }

    /// <summary>Adds a state machine that is created from other services.</summary>
    /// <param name="create">Called once, before the node starts or the client connects.</param>
    /// <param name="configure">Adds the handlers of its outboxes, its alarms and its drain. Called at once at a node.</param>
    /// <inheritdoc cref="AddStateMachine{TState}(RaftStateMachine{TState}, Action{StateMachineBuilder{TState}})"
    ///     path="/*[not(self::summary or self::param)]"/>
    public RaftBuilder AddStateMachine<TState>(
        Func<IServiceProvider, RaftStateMachine<TState>> create, Action<StateMachineBuilder<TState>>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(create);
        return AddStateMachine(create, configure, addToVoter: (voter, application) =>
            voter.AddStateMachine(Get<TState>(application), configure).ServeClients());
    }

    /// <param name="addToVoter">For a client: adds the state machine to its local voter. Also gets the services of the application.</param>
    internal RaftBuilder AddStateMachine<TState>(
        Func<IServiceProvider, RaftStateMachine<TState>> create, Action<StateMachineBuilder<TState>>? configure,
        Action<RaftBuilder, IServiceProvider> addToVoter)
    {
        if (Services.Any(service => service.ServiceType == typeof(RegisteredStateMachine<TState>)))
            throw new InvalidOperationException(
                $"The services already contain a state machine with the state {TypeNotKeptException.FormatName(typeof(TState))}: "
                + "add each state machine once, to a node or to a client, and give it a type of state of its own");

        Services.AddSingleton(provider => new RegisteredStateMachine<TState>(create(provider)
            ?? throw new InvalidOperationException($"The function that creates the state machine of {typeof(TState)} has returned null")));
        Services.TryAddSingleton(provider => new RaftProcess(provider.GetRequiredService<IProcessEnvironment>()));
        if (Client is { } client)
        {
            client.Add(Get<TState>, addToVoter);
            Services.AddSingleton(provider => client.Get(provider).GetClient<TState>());
            return this;
        }

        Services.AddSingleton(provider => new NodeStateMachine(RequireServices(Get<TState>(provider), provider)));
        Services.AddSingleton(provider => new HostedNodeClient<TState>(provider.GetRequiredService<RaftHost>()));
        Services.AddSingleton<IRaftClient<TState>>(provider => provider.GetRequiredService<HostedNodeClient<TState>>());
        configure?.Invoke(new(this));
        return this;
    }

    /// <summary>Adds a service that runs only while this node is the leader.</summary>
    /// <typeparam name="T">
    /// A <see cref="BackgroundService"/> or any other hosted service that leaves nothing running when it has stopped. It is resolved in a
    /// new scope for each execution. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    /// <param name="progressTimeout">
    /// An execution that has not called <see cref="WorkContext.ReportProgress"/> for this time is cancelled, and counts as failed. 1 s to
    /// 30 days; by default no limit.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    /// <exception cref="InvalidOperationException">This is the builder of a client.</exception>
    /// <remarks>
    /// The service starts when the node gets the leader's lease. Its tokens are cancelled when that lease ends. This happens before the
    /// service starts on another node, unless the process is paused or clocks drift beyond <see cref="ProtocolOptions.ClockDriftBound"/>.
    /// At a shutdown, it can finish its work in <c>StopAsync</c> while the node leads, for at most
    /// <see cref="RaftOptions.LeadershipTransferTimeout"/>. Inject <see cref="WorkContext"/> for the fencing token.
    /// <para>
    /// An exception is logged, and a new instance starts after 1 s, 2 s, 4 s, 8 s and then every 10 s. The host continues. After 30 s the
    /// node raises <c>LeaderWorkFailing</c>, and stays the leader. For a service that should move when it fails, or that can start only
    /// once in a process, see <c>AddSingletonService</c> in the package RxRaft.Coordination.
    /// </para>
    /// The host does not start if the type is also registered as a hosted service, or as a singleton of the container.
    /// </remarks>
    public RaftBuilder AddLeaderService<[DynamicallyAccessedMembers(PublicConstructors)] T>(TimeSpan? progressTimeout = null)
        where T : class, IHostedService
    {
        RequireNode(nameof(AddLeaderService), "use AddSingletonService of the package RxRaft.Coordination, or add it to the nodes");
        WorkContext.CheckTimeout(progressTimeout, nameof(progressTimeout));
        Services.TryAddScoped<T>();
        Services.AddHostedService(provider =>
        {
            Services.RequireNotHosted(typeof(T));
            Services.RequireNewInstances(typeof(T));
            Services.RequireDependencies(typeof(T), provider);
            var host = provider.GetRequiredService<RaftHost>();
            return new LeaderServiceHost<T>(provider, progressTimeout, (service, context, stop) =>
                new HostedServiceExecution(service, context, context.Lease, host.DrainTimeout, host.Time).RunAsync(stop));
        });
        return this;
    }

    /// <summary>Saves each committed entry in a directory within about a second, as <c>rxraft backup --follow</c> does.</summary>
    /// <param name="directory">On another disk than the node's data. Of several nodes with the same one, one writes at a time.</param>
    /// <param name="retention">For how long each point can be restored: 1 hour to 100 years, by default 7 days.</param>
    /// <exception cref="ArgumentException">The path has quotes or a variable, or the time is out of range.</exception>
    /// <exception cref="InvalidOperationException">This is the builder of a client.</exception>
    /// <remarks>
    /// It reads from this node, and pauses while that has no leader. A problem is logged as a warning, and shows in the metric
    /// <c>rxraft.backup.lag</c>. A node without a <see cref="RaftOptions.DataDirectory"/>, as in a test, writes nothing.
    /// </remarks>
    public RaftBuilder AddContinuousBackup(string directory, TimeSpan? retention = null)
    {
        RequireNode(nameof(AddContinuousBackup), "add it to a node, or run rxraft backup --follow");
        ArgumentException.ThrowIfNullOrEmpty(directory);
        if (TypedPath.FindProblem(directory) is { } problem)
            throw new ArgumentException($"The directory is {TypedText.Quote(directory)}, {problem}", nameof(directory));

        var kept = retention ?? TimeSpan.FromDays(ContinuousBackup.DefaultDays);
        ArgumentOutOfRangeException.ThrowIfLessThan(kept, TimeSpan.FromHours(1), nameof(retention));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(kept, TimeSpan.FromDays(ContinuousBackup.MaxDays), nameof(retention));
        Services.AddSingleton<IHostedService>(provider => new ContinuousBackupService(
            directory, kept, provider.GetRequiredService<RaftHost>(), provider.GetRequiredService<RaftOperations>(),
            provider.GetRequiredService<ILoggerFactory>()));
        return this;
    }

    /// <summary>Lets processes outside the cluster use all state machines as remote clients, at the port of the node.</summary>
    /// <exception cref="InvalidOperationException">This is the builder of a client.</exception>
    /// <remarks>
    /// The node then accepts only the <see cref="RaftStateMachine.Queries"/>, also in its own process. The host does not start without a
    /// state machine. Locks, workers, settings and the tables of Orleans are served even without this call.
    /// </remarks>
    public RaftBuilder ServeClients()
    {
        RequireNode(nameof(ServeClients), "call it at the nodes");
        Services.AddSingleton(new ServedState(Type: null));
        return this;
    }

    private static RaftStateMachine<TState> Get<TState>(IServiceProvider provider) =>
        provider.GetRequiredService<RegisteredStateMachine<TState>>().Value;

    private static RaftStateMachine RequireServices(RaftStateMachine stateMachine, IServiceProvider services) =>
        (stateMachine as IHostedStateMachine)?.FindMissingService(services) is { } problem
            ? throw new InvalidOperationException($"The state machine '{stateMachine.Name}' cannot be used: {problem}")
            : stateMachine;

    private void RequireNode(string method, string remedy)
    {
        if (!IsNode) throw new InvalidOperationException($"{method} needs a node, but this is a client of AddRaftClient: {remedy}");
    }
}
