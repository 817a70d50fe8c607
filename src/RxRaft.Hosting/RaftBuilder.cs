using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace RxRaft.Hosting;

/// <summary>Adds further services to a Raft node. Returned by <c>AddRaft</c>.</summary>
public class RaftBuilder : RaftClusterBuilder
{
    internal RaftBuilder(IServiceCollection services) : base(services) { }

    /// <summary>The kinds of alarms that parts have added.</summary>
    internal System.Collections.Generic.HashSet<AlarmKind> PartAlarms { get; } = [];

    /// <summary>Adds a service that runs only while this node is the leader.</summary>
    /// <typeparam name="T">
    /// A <see cref="BackgroundService"/> or any other hosted service that leaves nothing running when it has stopped. Resolved anew for
    /// each run, in its own scope. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    /// <param name="progressTimeout">
    /// A run that has not called <see cref="WorkContext.ReportProgress"/> for this time is cancelled, and counts as failed. 1 s to 30 days;
    /// by default no limit.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    /// <remarks>
    /// It starts when the node gets the leader's lease. Its tokens are cancelled when that lease ends, and so before it starts on another
    /// node, unless the process is paused or clocks drift beyond <see cref="ProtocolOptions.ClockDriftBound"/>. At a shutdown, it can
    /// finish its work in <c>StopAsync</c> while the node leads, for at most <see cref="RaftOptions.LeadershipTransferTimeout"/>.
    /// Inject <see cref="WorkContext"/> for the fencing token.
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
        WorkContext.CheckTimeout(progressTimeout, nameof(progressTimeout));
        Services.TryAddScoped<T>();
        Services.AddHostedService(provider =>
        {
            Services.RequireNotHosted(typeof(T));
            Services.RequireNewInstances(typeof(T));
            Services.RequireDependencies(typeof(T), provider);
            var host = provider.GetRequiredService<RaftHost>();
            return new LeaderServiceHost<T>(provider, progressTimeout, (service, context, stop) =>
                new HostedServiceRun(service, context, context.Lease, host.DrainTimeout, host.Time).RunAsync(stop));
        });
        return this;
    }

    /// <summary>Lets processes outside the cluster use the state machine as remote clients, at the port of the node.</summary>
    /// <param name="queries">The queries that clients may call; the same at every node. Clients can always read the whole state.</param>
    /// <exception cref="InvalidOperationException">The node has no state machine.</exception>
    /// <remarks>
    /// The node rejects other queries and filters, also in its own process. The host does not start if two queries have one name, or one
    /// is for another type of state.
    /// </remarks>
    public RaftBuilder ServeClients(params IEnumerable<RaftQuery> queries)
    {
        ArgumentNullException.ThrowIfNull(queries);
        if (!HasStateMachine) throw new InvalidOperationException("ServeClients needs a state machine: pass one to AddRaft");

        foreach (var query in queries) Services.AddSingleton(query);
        Services.TryAddSingleton<ServedQueries>();
        return this;
    }

    private protected virtual bool HasStateMachine => false;
}

/// <summary>Adds further services to a Raft node with a state machine. Returned by <c>AddRaft</c>.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">Its commands.</typeparam>
/// <typeparam name="TResult">Their results.</typeparam>
public sealed class RaftBuilder<TState, TCommand, TResult> : RaftBuilder
{
    internal RaftBuilder(IServiceCollection services) : base(services) { }

    private protected override bool HasStateMachine => true;

    /// <summary>Lets the leader do the work that waits in an <see cref="Outbox{T}"/> of the state, each item at least once.</summary>
    /// <typeparam name="TItem">Describes the work.</typeparam>
    /// <typeparam name="THandler">
    /// Resolved anew for each attempt, in its own scope. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    /// <param name="pending">Selects the outbox; null while the state has none. Called after commands, so it must be quick.</param>
    /// <param name="done">
    /// Creates the command that is proposed when the handler has returned, from the item's key. <c>Apply</c> must pass that key to
    /// <see cref="Outbox{T}.Remove"/>. The command may be applied twice.
    /// </param>
    /// <param name="options">The limits and retries of this outbox; null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    /// <remarks>
    /// An item that is late raises <see cref="AlarmKind.OutboxStuck"/>. In a cluster that was restored under another name, nothing is
    /// done before <see cref="RaftOperations.StartOutboxAsync"/>. The host does not start if two outboxes have the same name.
    /// </remarks>
    public RaftBuilder<TState, TCommand, TResult> AddOutbox<
        TItem, [DynamicallyAccessedMembers(PublicConstructors)] THandler>(
        Func<TState, Outbox<TItem>?> pending, Func<string, TCommand> done, OutboxOptions? options = null)
        where THandler : class, IOutboxHandler<TItem>
    {
        new RaftPartBuilder<TState, TCommand, TResult>(this, PartLevel.Main).AddOutbox<TItem, THandler>(pending, done, options);
        return this;
    }

    /// <inheritdoc cref="RaftBuilder.AddLeaderService{T}"/>
    public new RaftBuilder<TState, TCommand, TResult> AddLeaderService<
        [DynamicallyAccessedMembers(PublicConstructors)] T>(TimeSpan? progressTimeout = null) where T : class, IHostedService
    {
        base.AddLeaderService<T>(progressTimeout);
        return this;
    }

    /// <inheritdoc cref="RaftBuilder.ServeClients"/>
    public new RaftBuilder<TState, TCommand, TResult> ServeClients(params IEnumerable<RaftQuery> queries)
    {
        base.ServeClients(queries);
        return this;
    }
}
