using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>Adds a <see cref="RaftGroup"/> to the services of an application.</summary>
internal static class RaftGroupRegistration
{
    /// <summary>Adds a group, its validated options, and a <see cref="RemoteClient{TState, TCommand, TResult}"/> as a singleton.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="key">Names the group in errors and in <c>MapRaft</c>.</param>
    /// <param name="stateMachine">The state machine of the nodes.</param>
    /// <param name="configureNode">
    /// Called in voters, with the services of the application. It must call <see cref="RaftBuilder.ServeClients"/>.
    /// </param>
    /// <exception cref="InvalidOperationException">The services already contain this group.</exception>
    public static OptionsBuilder<TOptions> AddRaftGroup<TOptions, TState, TCommand, TResult>(
        this IServiceCollection services, string key, IStateMachine<TState, TCommand, TResult> stateMachine,
        Action<RaftBuilder, IServiceProvider> configureNode) where TOptions : RaftGroupOptions
    {
        if (services.Any(service => service.IsKeyedService && service.ServiceType == typeof(RaftGroup) && key.Equals(service.ServiceKey)))
            throw new InvalidOperationException($"RxRaft was added twice for {key}: remove one of the calls");

        services.AddMetrics();
        services.AddSingleton<IValidateOptions<TOptions>>(new Validator<TOptions>(key));
        services.AddKeyedSingleton(key, (provider, _) => new RaftGroup(
            key, provider.GetRequiredService<IOptions<TOptions>>().Value, provider,
            nodeServices => configureNode(nodeServices.AddRaft(_ => { }, stateMachine), provider)));
        services.AddSingleton(GetGroup).AddSingleton<IHostedService>(GetGroup);
        services.AddSingleton(provider => new RemoteClient<TState, TCommand, TResult>(GetGroup(provider).Sender, stateMachine));
        return services.AddOptions<TOptions>().ValidateOnStart();

        RaftGroup GetGroup(IServiceProvider provider) => provider.GetRequiredKeyedService<RaftGroup>(key);
    }

    private sealed class Validator<TOptions>(string key) : IValidateOptions<TOptions> where TOptions : RaftGroupOptions
    {
        public ValidateOptionsResult Validate(string? name, TOptions options) => ResolvedGroupOptions.Resolve(options).Match(
            _ => ValidateOptionsResult.Success,
            problems => ValidateOptionsResult.Fail(problems.Map(problem => $"RxRaft for {key}: {problem}")));
    }
}
