using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Adds an <see cref="IRaftClient{TState, TCommand, TResult}"/> to the services of an application.</summary>
internal static class ClientRegistration
{
    /// <exception cref="InvalidOperationException">There is one already. Its users would silently get another cluster.</exception>
    public static void Add<TState, TCommand, TResult>(
        IServiceCollection services, Func<IServiceProvider, IRaftClient<TState, TCommand, TResult>> create,
        Func<IServiceProvider, IStateMachine<TState, TCommand, TResult>> getStateMachine)
    {
        if (services.Any(service => !service.IsKeyedService && service.ServiceType == typeof(IRaftClient<TState, TCommand, TResult>)))
            throw new InvalidOperationException(
                $"The services already contain an IRaftClient<{typeof(TState).Name}, {typeof(TCommand).Name}, {typeof(TResult).Name}>: "
                + "for one state machine, call only one of AddRaft and AddRaftClient, and only once or always with the same section");

        services.AddSingleton(create);
        services.AddSingleton(provider => new RegisteredStateMachine<TState, TCommand, TResult>(getStateMachine(provider)));
        if (TypedCommands.AreUsedBy<TState, TCommand, TResult>())
            services.AddSingleton(provider => (IRaftClient<TState>)provider.GetRequiredService<IRaftClient<TState, TCommand, TResult>>());
    }

    /// <summary>Adds an observable that emits the node once it has started, with the types of one of its state machines.</summary>
    public static void AddStartedNode<TState, TCommand, TResult>(
        IServiceCollection services, Func<IServiceProvider, IObservable<RaftNode<TState, TCommand, TResult>>> observe)
    {
        services.AddSingleton(observe);
        if (TypedCommands.AreUsedBy<TState, TCommand, TResult>())
            services.AddSingleton(provider => observe(provider).Cast<RaftNode<TState>>());
    }

    /// <summary>Adds a remote client, as its class and as its interface.</summary>
    private static void AddRemote<TState, TCommand, TResult>(
        IServiceCollection services, IStateMachine<TState, TCommand, TResult> stateMachine, Func<IServiceProvider, RequestSender> connect)
    {
        Add(services, provider => provider.GetRequiredService<RaftClient<TState, TCommand, TResult>>(), _ => stateMachine);
        services.AddSingleton(provider => RaftClient.Create(connect(provider), stateMachine));
        if (TypedCommands.AreUsedBy<TState, TCommand, TResult>())
            services.AddSingleton(provider =>
                (RaftClient<TState>)provider.GetRequiredService(typeof(RaftClient<TState, TCommand, TResult>)));
        FailureExitCode.AddTo(services);
        services.AddWorkContext();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IScheduler>(DefaultScheduler.Instance);
    }

    /// <summary>Implements <c>AddRaftClient</c>.</summary>
    public static void AddConfigured<TState, TCommand, TResult>(
        IServiceCollection services, IStateMachine<TState, TCommand, TResult> stateMachine, Action<RaftClientOptions> configure,
        IEnumerable<Func<IServiceProvider, RaftPart>> parts, LocalVoter.Setup addLocalVoter)
    {
        // The options have a name, because an application may be a client of several clusters.
        var name = $"{typeof(IRaftClient<TState, TCommand, TResult>)}";
        AddRemote(services, stateMachine, Connect);
        services.AddSingleton(provider =>
            new RegisteredClient(provider.GetRequiredService<RaftClient<TState, TCommand, TResult>>().Sender));
        services.AddSingleton(provider => new LocalVoter<TState, TCommand, TResult>(addLocalVoter, provider));
        services.AddOptions<RaftClientOptions>(name).Configure(configure);
        services.AddSingleton<IHostedService>(provider =>
            new ValidOptions(provider.GetRequiredService<IOptionsMonitor<RaftClientOptions>>().Get(name)));
        var subject = stateMachine is NoStateMachine ? "Raft client" : $"Raft client of {stateMachine.GetType().Name}";
        services.AddSingleton<IValidateOptions<RaftClientOptions>>(provider =>
            new Validator(name, subject, provider.GetService<IHostEnvironment>()));

        RequestSender Connect(IServiceProvider provider)
        {
            var configured = provider.GetRequiredService<IOptionsMonitor<RaftClientOptions>>().Get(name);
            if (LocalVoter.FindReason(configured, provider.GetService<IHostEnvironment>()) is { } reason)
                configured = provider.GetRequiredService<LocalVoter<TState, TCommand, TResult>>().Start(configured, reason);

            var options = configured.Resolve().Match(
                valid => valid, problems => throw new OptionsValidationException(name, typeof(RaftClientOptions), problems));
            var version = ClientVersion.Of(stateMachine) with { Parts = [.. parts.Select(getPart => getPart(provider).Support)] };
            return ClientConnector.Connect(provider, options, version);
        }
    }

    /// <summary>Not <c>ValidateOnStart</c>: a test that removes all hosted services, and uses no client, needs no addresses.</summary>
    private sealed record ValidOptions(RaftClientOptions Options) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Validator(string optionsName, string subject, IHostEnvironment? host) : IValidateOptions<RaftClientOptions>
    {
        private const string LocalVoterHint =
            ". For a section named Raft, the keys are Raft:Cluster and Raft:Addresses:0. "
            + "A client runs without a cluster only in the environment Development, or in a test after UseInMemoryRaft";

        public ValidateOptionsResult Validate(string? name, RaftClientOptions options)
        {
            if (name != optionsName) return ValidateOptionsResult.Skip;

            // A local voter has no name or address yet, but the other options must be right.
            var used = LocalVoter.FindReason(options, host) is null ? options : options.Copy().Redirect("local", "127.0.0.1:1");
            return used.Resolve().Match(_ => ValidateOptionsResult.Success, problems => ValidateOptionsResult.Fail(problems.Map(Describe)));
        }

        private string Describe(string problem) =>
            $"{subject}: {problem}{(problem == RaftClientOptions.NoAddresses ? LocalVoterHint : "")}";
    }
}

/// <summary>The connections of one call of <c>AddRaftClient</c>.</summary>
internal sealed record RegisteredClient(RequestSender Sender);

/// <summary>The one instance of a state machine in a host.</summary>
internal sealed record RegisteredStateMachine<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> Value);
