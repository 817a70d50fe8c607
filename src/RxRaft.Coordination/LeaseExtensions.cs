using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Linq;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Coordination;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds state machines with leases, such as the locks and the workers.</summary>
[Experimental("RXRAFT002")]
public static class LeaseExtensions
{
    /// <summary>Leaves room for later tokens in 63 bits.</summary>
    private const ulong MaxMinTerm = 9_000_000_000_000_000;

    /// <summary>Adds a state machine, serves it to remote clients, and adds a <see cref="LeaseKeeper"/> with its name as the key.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="stateMachine">The state machine. Every node must add it.</param>
    /// <param name="options">The lease options of this process. Null uses the options of another call, or else the defaults.</param>
    /// <param name="configure">Adds outboxes, alarms and a drain. Called at once for a node; for a client, only by its local voter.</param>
    /// <exception cref="ArgumentException">The number of renewals is out of range.</exception>
    /// <exception cref="InvalidOperationException">Another call has passed other options, or another instance with this state.</exception>
    /// <remarks>A further call with the same instance only adds its options.</remarks>
    public static RaftBuilder AddLeaseStateMachine<TState>(
        this RaftBuilder builder, LeaseStateMachine<TState> stateMachine, LeaseOptions? options = null,
        Action<StateMachineBuilder<TState>>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(stateMachine);
        if (stateMachine.RenewalsPerLifetime is < 3 or > 100)
            throw new ArgumentException($"'{stateMachine.Name}' has a wrong RenewalsPerLifetime: use 3 to 100", nameof(stateMachine));

        var added = builder.Services.Where(one => one.ServiceType == typeof(Registration<TState>))
            .Select(one => (Registration<TState>)one.ImplementationInstance!).FirstOrDefault();
        if (added?.StateMachine != stateMachine || added.Builder != builder)
            added = new Registration<TState>(builder, stateMachine).Add(configure);

        added.Choose(options);
        return builder;
    }

    private sealed class Registration<TState>(RaftBuilder builder, LeaseStateMachine<TState> machine)
    {
        private LeaseOptions? chosen;

        public RaftBuilder Builder => builder;

        public LeaseStateMachine<TState> StateMachine => machine;

        private LeaseOptions Options => chosen ?? new();

        public void Choose(LeaseOptions? options)
        {
            if (options is not null && (chosen ??= options) != options)
                throw new InvalidOperationException($"The {machine.Name} got both {chosen} and {options}: pass their options in one call");
        }

        public Registration<TState> Add(Action<StateMachineBuilder<TState>>? configure)
        {
            builder.AddStateMachine(machine, own =>
            {
                own.ServeClients();
                configure?.Invoke(own);
            });
            builder.Services.AddSingleton(this);
            if (builder.Client is not { } client) AddToNode(builder.Services);
            else AddToClient(client);
            return this;
        }

        private void AddToClient(ClientRegistration client)
        {
            client.AddToVoter((voter, _) => AddToNode(voter.Services));
            client.Builder.Services.AddKeyedSingleton(machine.Name, (provider, _) => CreateRemoteKeeper(provider, client.Get(provider)));
        }

        private void AddToNode(IServiceCollection services)
        {
            services.TryAddSingleton(provider => new LeaseMetrics(provider.GetRequiredService<IMeterFactory>()));
            services
                .AddSingleton(CreateMonitor)
                .AddKeyedSingleton(machine.Name, (provider, _) => CreateLocalKeeper(provider))
                .AddOptions<RaftOptions>().Validate(
                    node => node.Protocol is not { MinTerm: > MaxMinTerm },
                    TextFormat.Invariant($"MinTerm is too high for the {machine.Name}: set it to a thousandth of the first fencing token, ")
                    + TextFormat.Invariant($"at most {MaxMinTerm}"));
        }

        private LeaseMonitor<TState> CreateMonitor(IServiceProvider provider)
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
            var metrics = provider.GetRequiredService<LeaseMetrics>();
            var monitor = new LeaseMonitor<TState>(machine, provider.GetRequiredService<RaftProcess>().LeaseScheduler)
            {
                OnExpired = (before, expired) =>
                    metrics.CountExpired(machine.Name, ExpiryLog.Write(logger, machine.Name, machine, before, expired)),
            };
            metrics.AddStateMachine(machine.Name, () => monitor.LeaseCount);
            var host = provider.GetRequiredService<RaftHost>();
            host.NodeStarted.Subscribe(node => monitor.Start(node.Machines.Get<TState>(), host.Resources.Peers), onError: _ => { });
            return monitor;
        }

        private LeaseKeeper CreateRemoteKeeper(IServiceProvider provider, RaftClient client)
        {
            var process = provider.GetRequiredService<RaftProcess>();
            var connection = LeaseConnection.ForRemote(client.GetClient<TState>(), machine, process.LeaseScheduler);
            return CreateKeeper(connection, client.Sender.Pool.Ids.Create(), process, Options);
        }

        private LeaseKeeper CreateLocalKeeper(IServiceProvider provider)
        {
            var process = provider.GetRequiredService<RaftProcess>();
            var client = provider.GetRequiredService<IRaftClient<TState>>();
            var monitor = provider.GetRequiredService<LeaseMonitor<TState>>();
            var nodeBound = provider.GetRequiredService<IOptions<RaftOptions>>().Value.Protocol.ClockDriftBound;
            var connection =
                LeaseConnection.Create(monitor.RenewAtLeaderAsync, client.ProposeInternalAsync, machine, process.LeaseScheduler);
            var options = Options;
            var leases = options with { ClockDriftBound = Math.Max(options.ClockDriftBound, nodeBound) };
            return CreateKeeper(connection with { GetCluster = () => monitor.Cluster }, process.CreateId(), process, leases);
        }

        private LeaseKeeper CreateKeeper(LeaseConnection connection, Guid holder, RaftProcess process, LeaseOptions leases) =>
            new(connection, holder, process.Name, leases, machine.RenewalsPerLifetime, process.LeaseScheduler)
            {
                Track = process.Work == WorkTracker.None
                    ? null
                    : resource => process.Work.Hold(new(machine.Name, resource) { LeaseLifetime = leases.Lifetime }),
            };
    }
}
