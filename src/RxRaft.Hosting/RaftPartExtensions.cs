using System.Linq;
using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RxRaft;
using RxRaft.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds further state machines to a cluster, in the same way at its nodes and at its clients.</summary>
public static class RaftPartExtensions
{
    /// <summary>Adds a part. Services can then inject an <see cref="IRaftClient{TState, TCommand, TResult}"/> with its types.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="part">Every node must add it. A client adds those that it uses.</param>
    /// <exception cref="InvalidOperationException">The services already contain a state machine with these three types.</exception>
    /// <remarks>
    /// A node serves its parts to remote clients, also without <see cref="RaftBuilder.ServeClients"/>. There, services can also inject an
    /// observable of <see cref="RaftNode{TState, TCommand, TResult}"/> with the types of the part, which emits it once it has started.
    /// After <c>AddRaftClient</c>, the injected client is a <see cref="RaftClient{TState, TCommand, TResult}"/>.
    /// </remarks>
    public static TBuilder AddPart<TBuilder, TState, TCommand, TResult>(this TBuilder builder, RaftPart<TState, TCommand, TResult> part)
        where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(part);
        return builder.AddPart(_ => part);
    }

    /// <summary>Adds a part with the handlers of its outboxes, its alarms and its drain.</summary>
    /// <param name="builder">From <c>AddRaft</c>. A client needs no handlers.</param>
    /// <param name="part">Every node must add it.</param>
    /// <param name="configure">Called at once. It must add each outbox of the part's state.</param>
    /// <inheritdoc cref="AddPart{B,S,C,R}(B, RaftPart{S,C,R})" path="/*[not(self::param)]"/>
    public static TBuilder AddPart<TBuilder, TState, TCommand, TResult>(
        this TBuilder builder, RaftPart<TState, TCommand, TResult> part, Action<RaftPartBuilder<TState, TCommand, TResult>> configure)
        where TBuilder : RaftBuilder
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.AddPart(part);
        configure(new(builder, part.Name));
        return builder;
    }

    /// <summary>Adds a part that is created from other services.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>.</param>
    /// <param name="createPart">Called once, before the node starts or the client connects.</param>
    /// <inheritdoc cref="AddPart{B,S,C,R}(B, RaftPart{S,C,R})" path="/*[not(self::param)]"/>
    public static TBuilder AddPart<TBuilder, TState, TCommand, TResult>(
        this TBuilder builder, Func<IServiceProvider, RaftPart<TState, TCommand, TResult>> createPart)
        where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(createPart);
        return builder.AddPart(createPart, (voter, application) =>
            voter.AddPart(application.GetRequiredService<RaftPart<TState, TCommand, TResult>>()));
    }

    /// <summary>Adds a part that needs further services at a node.</summary>
    internal static TBuilder AddPart<TBuilder, TState, TCommand, TResult>(
        this TBuilder builder, Func<IServiceProvider, RaftPart<TState, TCommand, TResult>> createPart,
        Action<RaftBuilder, IServiceProvider> addToLocalVoter)
        where TBuilder : RaftClusterBuilder
    {
        var services = builder.Services;
        if (services.Any(service => !service.IsKeyedService && service.ServiceType == typeof(IRaftClient<TState, TCommand, TResult>)))
            throw new InvalidOperationException($"A state machine with the state {typeof(TState).Name} and the same commands and results "
                + "was already added: add each part only once, and give it types of its own");

        services.AddSingleton(createPart);
        services.TryAddSingleton(provider => new RaftProcess(provider.GetRequiredService<IProcessEnvironment>()));
        if (builder.GetSender is { } getSender)
        {
            builder.ClientParts.Add(GetPart);
            builder.LocalVoterParts.Add(addToLocalVoter);
            ClientRegistration.Add(services, provider => RaftClient.ForPart(getSender(provider), GetPart(provider)), GetStateMachine);
            return builder;
        }

        services.AddSingleton<RaftPart>(provider => RequireServices(GetPart(provider), provider));
        ClientRegistration.AddStartedNode(services, provider =>
            provider.GetRequiredService<RaftHost>().NodeStarted.Select(node => node.GetPart(GetPart(provider))));
        ClientRegistration.Add(
            services, provider => HostedNodeClient<TState, TCommand, TResult>.Create(provider, GetPart(provider)), GetStateMachine);
        return builder;

        static IStateMachine<TState, TCommand, TResult> GetStateMachine(IServiceProvider provider) => GetPart(provider).StateMachine;

        static RaftPart<TState, TCommand, TResult> GetPart(IServiceProvider provider) =>
            provider.GetRequiredService<RaftPart<TState, TCommand, TResult>>();
    }

    private static RaftPart<TState, TCommand, TResult> RequireServices<TState, TCommand, TResult>(
        RaftPart<TState, TCommand, TResult> part, IServiceProvider services) =>
        (part.StateMachine as IHostedStateMachine)?.FindMissingService(services) is { } problem
            ? throw new InvalidOperationException($"The part '{part.Name}' cannot be used: {problem}")
            : part;
}
