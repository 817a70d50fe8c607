using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RxRaft.Hosting;

/// <summary>Adds the outboxes, the alarms and the drain of one part to a node. <c>AddPart</c> passes it to its callback.</summary>
/// <typeparam name="TState">The state of the part.</typeparam>
/// <typeparam name="TCommand">Its commands.</typeparam>
/// <typeparam name="TResult">Their results.</typeparam>
public sealed class RaftPartBuilder<TState, TCommand, TResult>
{
    private readonly RaftBuilder builder;
    private readonly string part;

    internal RaftPartBuilder(RaftBuilder builder, string part) => (this.builder, this.part) = (builder, part);

    /// <inheritdoc cref="RaftBuilder{TState, TCommand, TResult}.AddOutbox"/>
    public RaftPartBuilder<TState, TCommand, TResult> AddOutbox<
        TItem, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        Func<TState, Outbox<TItem>?> pending, Func<string, TCommand> done, OutboxOptions? options = null)
        where THandler : class, IOutboxHandler<TItem>
    {
        ArgumentNullException.ThrowIfNull(pending);
        ArgumentNullException.ThrowIfNull(done);
        options ??= new();
        if (string.Join("; ", options.FindProblems()) is not "" and var problems) throw new ArgumentException(problems, nameof(options));

        var services = builder.Services;
        services.AddSingleton(new HandledOutbox(part, typeof(Outbox<TItem>), state => pending((TState)state!)));
        services.TryAddScoped<THandler>();
        services.AddSingleton<OutboxFactory>((node, reports, host) => new OutboxRunner<TState, TCommand, TResult, TItem>(
            (RaftNode<TState, TCommand, TResult>)node.FindPart(part)!, pending, done, host.BindHandler<TItem, THandler>(),
            options, reports, host.LogFailure));
        services.TryAddScoped<OutboxService>();
        services.AddHostedService(provider => new LeaderServiceHost<OutboxService>(
            provider, progressTimeout: null, (outboxes, context, stop) => outboxes.ExecuteAsync(context.FencingToken, stop)));
        return this;
    }

    /// <summary>Adds an alarm that the leader raises. It appears in the status, the health check, the log and the metrics.</summary>
    /// <param name="kind">A kind of your own, such as <c>new("QueueTooLong")</c>.</param>
    /// <param name="describe">
    /// Called each time that this node becomes the leader. Gets an observable that emits the state of the part every 2 s. Returns one that
    /// emits what is wrong and what to do, or null while all is well. Clients see that text, so it must not quote private data. Runs
    /// outside the node. If it throws, the alarm says so until the leader changes.
    /// </param>
    /// <exception cref="ArgumentException">The name of the kind is invalid, or already used.</exception>
    public RaftPartBuilder<TState, TCommand, TResult> AddAlarm(AlarmKind kind, Func<IObservable<TState>, IObservable<string?>> describe)
    {
        ArgumentNullException.ThrowIfNull(kind);
        ArgumentNullException.ThrowIfNull(describe);
        if (kind.Name is not { Length: > 0 and <= 64 } || !kind.Name.All(char.IsAsciiLetterOrDigit))
            throw new ArgumentException($"An alarm has the name '{kind}': use 1 to 64 ASCII letters and digits", nameof(kind));
        if (AlarmKind.BuiltIn.Exists(kind.Equals) || !builder.PartAlarms.Add(kind))
            throw new ArgumentException($"There is already an alarm '{kind}': give this one another name", nameof(kind));

        builder.Services.AddSingleton(services =>
            PartAlarm.Create<TState, TCommand, TResult>(kind, part, describe, services.GetRequiredService<RaftProcess>().PartScheduler));
        return this;
    }

    /// <summary>Lets the part move work away from a node before <see cref="RaftOperations.RemoveMemberAsync"/> removes that.</summary>
    /// <param name="createCommand">Creates the command that the leader proposes first, unless the node is drained already.</param>
    /// <param name="isDrained">Says whether the node has no work left. The removal waits up to 3 s for that, and then continues.</param>
    /// <remarks>Both functions run at the leader, on any thread. An exception only ends the wait.</remarks>
    public RaftPartBuilder<TState, TCommand, TResult> AddDrain(Func<NodeId, TCommand> createCommand, Func<TState, NodeId, bool> isDrained)
    {
        ArgumentNullException.ThrowIfNull(createCommand);
        ArgumentNullException.ThrowIfNull(isDrained);
        builder.Services.AddSingleton(NodeDrain.Create<TState, TCommand, TResult>(part, createCommand, isDrained));
        return this;
    }
}
