using System.Diagnostics.Metrics;
using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft.Client;
using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>Adds distributed locks to a .NET host.</summary>
public static class RaftLockServiceCollectionExtensions
{
    private const string Key = "locks";

    /// <summary>Adds a <see cref="RaftLockProvider"/>, also as its three interfaces, and a node if this process is a voter.</summary>
    /// <param name="services">Services of the application.</param>
    /// <param name="section">Contains the properties of <see cref="RaftLockOptions"/>. The host does not start if one is wrong.</param>
    /// <exception cref="InvalidOperationException">The services already contain locks.</exception>
    /// <remarks>The node starts before all hosted services and stops after them, so they can use locks while they start and stop.</remarks>
    public static IServiceCollection AddRxRaftLocks(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return services.AddRxRaftLocks(options => options.ReadFrom(section));
    }

    /// <inheritdoc cref="AddRxRaftLocks(IServiceCollection, IConfiguration)"/>
    /// <param name="services">Services of the application.</param>
    /// <param name="configure">Sets the options. The host does not start if one is wrong.</param>
    public static IServiceCollection AddRxRaftLocks(this IServiceCollection services, Action<RaftLockOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        services.AddRaftGroup<RaftLockOptions, LockTable, LockCommand, LockResult>(
                Key, LockStateMachine.Instance, (node, application) => AddToNode(node, application.GetRequiredService<LockMetrics>()))
            .Configure(configure);
        return services
            .AddSingleton<IValidateOptions<RaftLockOptions>, Validator>()
            .AddSingleton(provider => new LockMetrics(
                GetOptions(provider).Cluster, provider.GetRequiredService<IMeterFactory>(), provider.GetRequiredService<ILoggerFactory>()))
            .AddSingleton(CreateProvider)
            .AddSingleton<IDistributedLockProvider>(provider => provider.GetRequiredService<RaftLockProvider>())
            .AddSingleton<IDistributedReaderWriterLockProvider>(provider => provider.GetRequiredService<RaftLockProvider>())
            .AddSingleton<IDistributedSemaphoreProvider>(provider => provider.GetRequiredService<RaftLockProvider>());
    }

    private static RaftLockProvider CreateProvider(IServiceProvider provider)
    {
        var group = provider.GetRequiredKeyedService<RaftGroup>(Key);
        return RaftLockProvider.Create(
            provider.GetRequiredService<RemoteClient<LockTable, LockCommand, LockResult>>(), GetOptions(provider),
            provider.GetRequiredService<LockMetrics>(), group.ClientId, group.LeaseScheduler, disposeResources: () => default);
    }

    private static RaftLockOptions GetOptions(IServiceProvider provider) => provider.GetRequiredService<IOptions<RaftLockOptions>>().Value;

    /// <summary>Adds the services that only voters have.</summary>
    private static void AddToNode(RaftBuilder node, LockMetrics metrics)
    {
        node.Services.AddSingleton(metrics).AddHostedService<MetricsService>();
        node.ServeClients(LockStateMachine.Grants);
    }

    private sealed class MetricsService(IObservable<RaftNode<LockTable, LockCommand, LockResult>> started, LockMetrics metrics)
        : IHostedService
    {
        /// <remarks>The subscription ends with the node.</remarks>
        public Task StartAsync(CancellationToken cancellationToken)
        {
            started.Subscribe(metrics.Watch, _ => { });
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Validator : IValidateOptions<RaftLockOptions>
    {
        public ValidateOptionsResult Validate(string? name, RaftLockOptions options) =>
            options.FindProblems().Select(problem => $"RxRaft for {Key}: {problem}").ToList() is { Count: > 0 } problems
                ? ValidateOptionsResult.Fail(problems)
                : ValidateOptionsResult.Success;
    }
}
