using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Linq;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Coordination;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds parts with leases, such as the locks and the workers.</summary>
[Experimental("RXRAFT002")]
public static class LeasePartExtensions
{
    /// <summary>Leaves room for later tokens in 63 bits.</summary>
    private const ulong MaxMinTerm = 9_000_000_000_000_000;

    /// <summary>Adds a part as <c>AddPart</c> does, and a <see cref="LeaseKeeper"/> whose key is the name of the part.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="part">Its state machine must be an <see cref="ILeaseStateMachine{TState, TCommand, TResult}"/>.</param>
    /// <param name="options">For the leases of this process; null for those of another call, or else the defaults.</param>
    /// <param name="configure">Adds outboxes, alarms and a drain. Called at once for a node; for a client, only by its local voter.</param>
    /// <exception cref="ArgumentException">The state machine has no leases, or its number of renewals is out of range.</exception>
    /// <exception cref="InvalidOperationException">Another call has passed other options, or a part with the same types.</exception>
    /// <remarks>A further call with the same instance of the part only adds its options.</remarks>
    public static TBuilder AddLeasePart<TBuilder, TState, TCommand, TResult>(
        this TBuilder builder, RaftPart<TState, TCommand, TResult> part, LeaseOptions? options = null,
        Action<RaftPartBuilder<TState, TCommand, TResult>>? configure = null)
        where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(part);
        if (part.StateMachine is not ILeaseStateMachine<TState, TCommand, TResult> { RenewalsPerLifetime: >= 3 and <= 100 } machine)
            throw new ArgumentException(
                $"The part '{part.Name}' cannot have leases: implement ILeaseStateMachine, with 3 to 100 renewals", nameof(part));

        var chosen = builder.Services.Where(one => one.ServiceType == typeof(ChosenOptions))
            .Select(one => (ChosenOptions)one.ImplementationInstance!).FirstOrDefault(one => one.Part == part);
        if (chosen is not null)
        {
            if (options is null || (chosen.Value ??= options) == options) return builder;

            throw new InvalidOperationException($"The {part.Name} got both {chosen.Value} and {options}: pass their options in one call");
        }

        builder.Services.AddSingleton(chosen = new(part) { Value = options });
        var guarded = new RaftPart<TState, TCommand, TResult>(part.Name, machine, part.Queries)
        {
            Describe = part.Describe,
            Admit = (command, client) => machine.IsAllowed(command, client.Owns) ? command : client.RefuseForeignLease(),
        };
        var registration = new Registration<TState, TCommand, TResult>(guarded, machine, () => chosen.Value ?? new());
        configure ??= _ => { };
        if (builder is RaftBuilder node) registration.AddToNode(node, configure);
        else registration.AddToClient(builder, configure);
        return builder;
    }

    private sealed record ChosenOptions(RaftPart Part)
    {
        public LeaseOptions? Value { get; set; }
    }

    private sealed class Registration<TState, TCommand, TResult>(
        RaftPart<TState, TCommand, TResult> part, ILeaseStateMachine<TState, TCommand, TResult> machine, Func<LeaseOptions> getOptions)
    {
        public void AddToClient(RaftClusterBuilder builder, Action<RaftPartBuilder<TState, TCommand, TResult>> configure) => builder
            .AddPart(_ => part, addToLocalVoter: (voter, _) => AddToNode(voter, configure)).Services
            .AddKeyedSingleton(part.Name, (provider, _) => CreateRemoteKeeper(provider));

        public void AddToNode(RaftBuilder builder, Action<RaftPartBuilder<TState, TCommand, TResult>> configure)
        {
            var services = builder.AddPart(part, configure).Services;
            services.TryAddSingleton(provider => new LeaseMetrics(provider.GetRequiredService<IMeterFactory>()));
            services
                .AddSingleton(CreateMonitor)
                .AddKeyedSingleton(part.Name, (provider, _) => CreateLocalKeeper(provider))
                .AddOptions<RaftOptions>().Validate(
                    node => node.Protocol is not { MinTerm: > MaxMinTerm },
                    TextFormat.Invariant($"MinTerm is too high for the {part.Name}: set it to a thousandth of the first fencing token, ")
                    + TextFormat.Invariant($"at most {MaxMinTerm}"));
        }

        private LeaseMonitor<TState, TCommand, TResult> CreateMonitor(IServiceProvider provider)
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
            var metrics = provider.GetRequiredService<LeaseMetrics>();
            var monitor = new LeaseMonitor<TState, TCommand, TResult>(machine, provider.GetRequiredService<RaftProcess>().LeaseScheduler)
            {
                OnExpired = (before, expired) =>
                    metrics.CountExpired(part.Name, ExpiryLog.Write(logger, part.Name, machine, before, expired)),
            };
            metrics.AddPart(part.Name, () => monitor.LeaseCount);
            var host = provider.GetRequiredService<RaftHost>();
            host.NodeStarted.Subscribe(node => monitor.Start(node.GetPart(part), host.Resources.Peers), onError: _ => { });
            return monitor;
        }

        private LeaseKeeper CreateRemoteKeeper(IServiceProvider provider)
        {
            var process = provider.GetRequiredService<RaftProcess>();
            var client = (RaftClient<TState, TCommand, TResult>)provider.GetRequiredService<IRaftClient<TState, TCommand, TResult>>();
            var connection = LeaseConnection.ForRemote(client, machine, process.LeaseScheduler);
            return CreateKeeper(connection, client.Sender.Pool.Ids.Create(), process, getOptions());
        }

        private LeaseKeeper CreateLocalKeeper(IServiceProvider provider)
        {
            var process = provider.GetRequiredService<RaftProcess>();
            var client = provider.GetRequiredService<IRaftClient<TState, TCommand, TResult>>();
            var monitor = provider.GetRequiredService<LeaseMonitor<TState, TCommand, TResult>>();
            var nodeBound = provider.GetRequiredService<IOptions<RaftOptions>>().Value.Protocol.ClockDriftBound;
            var connection =
                LeaseConnection.Create(monitor.RenewAtLeaderAsync, client.ProposeInternalAsync, machine, process.LeaseScheduler);
            var options = getOptions();
            var leases = options with { ClockDriftBound = Math.Max(options.ClockDriftBound, nodeBound) };
            return CreateKeeper(connection, process.CreateId(), process, leases);
        }

        private LeaseKeeper CreateKeeper(LeaseConnection connection, Guid holder, RaftProcess process, LeaseOptions leases) =>
            new(connection, holder, process.Name, leases, machine.RenewalsPerLifetime, process.LeaseScheduler)
            {
                Track = process.Work == WorkTracker.None
                    ? null
                    : resource => process.Work.Hold(new(part.Name, resource) { LeaseLifetime = leases.Lifetime }),
            };
    }
}
