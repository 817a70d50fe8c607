using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RxRaft.Hosting;

/// <summary>Adds the outboxes of one part to a node. <c>AddPart</c> passes it to its callback.</summary>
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
            (RaftNode<TState, TCommand, TResult>)node.FindPart(part)!, pending, done, host.HandleAsync<TItem, THandler>,
            options, reports, host.LogFailure));
        builder.AddLeaderService<OutboxService>();
        return this;
    }
}
