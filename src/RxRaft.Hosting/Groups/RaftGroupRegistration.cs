using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Adds a <see cref="RaftGroup"/> to the services of an application.</summary>
internal static class RaftGroupRegistration
{
    /// <summary>See <see cref="RaftServiceCollectionExtensions.AddRaftGroup"/>.</summary>
    public static OptionsBuilder<TOptions> Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions, TState, TCommand, TResult>(
        IServiceCollection services, string key, IStateMachine<TState, TCommand, TResult> stateMachine,
        Action<RaftBuilder, IServiceProvider> configureNode) where TOptions : RaftGroupOptions
    {
        if (services.Any(service => service.IsKeyedService && service.ServiceType == typeof(RaftGroup) && key.Equals(service.ServiceKey)))
            throw new InvalidOperationException($"RxRaft was added twice for {key}: remove one of the calls");

        services.AddMetrics();
        services.AddSingleton<IValidateOptions<TOptions>>(new Validator<TOptions>(key));
        services.AddKeyedSingleton(key, (provider, _) => new RaftGroup(
            key, provider.GetRequiredService<IOptions<TOptions>>().Value, ClientVersion.Of(stateMachine), provider,
            nodeServices => configureNode(nodeServices.AddRaft(_ => { }, stateMachine), provider)));
        services.AddSingleton(GetGroup).AddSingleton<IHostedService>(GetGroup);
        ClientRegistration.AddRemote(services, stateMachine, provider => GetGroup(provider).Sender);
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
