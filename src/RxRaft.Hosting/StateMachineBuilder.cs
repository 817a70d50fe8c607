using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RxRaft.Hosting;

/// <summary>Adds what one state machine needs at a node. <c>AddStateMachine</c> passes it to its callback.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
public sealed class StateMachineBuilder<TState>
{
    private readonly RaftBuilder builder;

    internal StateMachineBuilder(RaftBuilder builder) => this.builder = builder;

    /// <summary>Lets the leader handle each item of a transactional <see cref="Outbox{T}"/> in the state at least once.</summary>
    /// <typeparam name="TItem">Describes the work.</typeparam>
    /// <typeparam name="THandler">
    /// It is resolved in a new scope for each attempt. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    /// <param name="pending">Selects the outbox; null while the state has none. Called after commands, so it must be quick.</param>
    /// <param name="done">
    /// Creates the command that is proposed when the handler has returned, from the item's key. <c>Apply</c> must pass that key to
    /// <see cref="Outbox{T}.Remove"/>. The command may be applied twice.
    /// </param>
    /// <param name="options">The limits and retries of this outbox; null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    /// <remarks>
    /// An item that is late raises <see cref="AlarmKind.OutboxStuck"/>. In a cluster that was restored under another name, no item is
    /// handled before <see cref="RaftOperations.StartOutboxAsync"/>. The host does not start if two outboxes have the same name.
    /// </remarks>
    public StateMachineBuilder<TState> AddOutbox<
        TItem, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        Func<TState, Outbox<TItem>?> pending, Func<string, ICommand<TState>> done, OutboxOptions? options = null)
        where THandler : class, IOutboxHandler<TItem>
    {
        ArgumentNullException.ThrowIfNull(pending);
        ArgumentNullException.ThrowIfNull(done);
        options ??= new();
        if (string.Join("; ", options.FindProblems()) is not "" and var problems) throw new ArgumentException(problems, nameof(options));

        var services = builder.Services;
        services.AddSingleton(new HandledOutbox(typeof(TState), typeof(Outbox<TItem>), state => pending((TState)state!)));
        services.TryAddScoped<THandler>();
        services.AddSingleton<OutboxFactory>((node, reports, host) => new OutboxRunner<TState, TItem>(
            node.Machines.Get<TState>(), pending, done, host.BindHandler<TItem, THandler>(),
            options, reports, host.LogFailure));
        services.TryAddScoped<OutboxService>();
        services.AddHostedService(provider => new LeaderServiceHost<OutboxService>(
            provider, progressTimeout: null, (outboxes, context, stop) => outboxes.ExecuteAsync(context.FencingToken, stop)));
        return this;
    }

    /// <summary>Adds an alarm that the leader raises. It appears in the status, the health check, the log and the metrics.</summary>
    /// <param name="kind">A kind of your own, such as <c>new("QueueTooLong")</c>.</param>
    /// <param name="describe">
    /// Called each time that this node becomes the leader. Gets an observable that emits the state every 2 s. Returns an observable that
    /// emits what is wrong and what to do, or null while all is well. Clients see that text, so it must not quote private data. Runs
    /// outside the node. If it throws, the alarm says so until the leader changes.
    /// </param>
    /// <exception cref="ArgumentException">The name of the kind is invalid, or already used.</exception>
    public StateMachineBuilder<TState> AddAlarm(AlarmKind kind, Func<IObservable<TState>, IObservable<string?>> describe) =>
        AddAlarm(kind, describe, process => process.WorkScheduler);

    /// <summary>Adds an alarm that depends only on the latest samples of the state, and on no clock.</summary>
    internal StateMachineBuilder<TState> AddClocklessAlarm(AlarmKind kind, Func<IObservable<TState>, IObservable<string?>> describe) =>
        AddAlarm(kind, describe, process => process.MonitorScheduler);

    private StateMachineBuilder<TState> AddAlarm(
        AlarmKind kind, Func<IObservable<TState>, IObservable<string?>> describe, Func<RaftProcess, IScheduler> getTimers)
    {
        ArgumentNullException.ThrowIfNull(kind);
        ArgumentNullException.ThrowIfNull(describe);
        if (kind.Name is not { Length: > 0 and <= 64 } || !kind.Name.All(char.IsAsciiLetterOrDigit))
            throw new ArgumentException($"An alarm has the name '{kind}': use 1 to 64 ASCII letters and digits", nameof(kind));
        if (AlarmKind.BuiltIn.Exists(kind.Equals) || !builder.StateAlarms.Add(kind))
            throw new ArgumentException($"There is already an alarm '{kind}': give this one another name", nameof(kind));

        builder.Services.AddSingleton(services => StateAlarm.Create(kind, describe, getTimers(services.GetRequiredService<RaftProcess>())));
        return this;
    }

    /// <summary>Moves work away from a node before <see cref="RaftOperations.RemoveMemberAsync"/> removes that node.</summary>
    /// <param name="createCommand">Creates the command that the leader proposes first, unless the node is drained already.</param>
    /// <param name="isDrained">Says whether the node has no work left. The removal waits up to 3 s for that, and then continues.</param>
    /// <remarks>Both functions run at the leader, on any thread. An exception only ends the wait.</remarks>
    public StateMachineBuilder<TState> AddDrain(Func<NodeId, ICommand<TState>> createCommand, Func<TState, NodeId, bool> isDrained)
    {
        ArgumentNullException.ThrowIfNull(createCommand);
        ArgumentNullException.ThrowIfNull(isDrained);
        builder.Services.AddSingleton(NodeDrain.Create(createCommand, isDrained));
        return this;
    }

    /// <summary>Serves this state machine to remote clients, as <see cref="RaftBuilder.ServeClients"/> does for all of them.</summary>
    public StateMachineBuilder<TState> ServeClients()
    {
        builder.Services.AddSingleton(new ServedState(typeof(TState)));
        return this;
    }
}
