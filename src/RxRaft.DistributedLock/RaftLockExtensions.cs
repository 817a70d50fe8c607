using System.Diagnostics.Metrics;
using Medallion.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds distributed locks to a cluster.</summary>
public static class RaftLockExtensions
{
    /// <summary>Adds the state machine <c>locks</c>, and registers <see cref="RaftLockProvider"/> and its three interfaces.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>. Every node must add the locks.</param>
    /// <param name="options">The lease options of this process. Null uses the options of another call, or else the defaults.</param>
    /// <exception cref="InvalidOperationException">Another call has passed other options.</exception>
    public static RaftBuilder AddLocks(this RaftBuilder builder, LeaseOptions? options = null)
    {
        var services = builder.AddLeaseStateMachine(LockStateMachine.Instance, options).Services;
        if (services.Any(service => service.ServiceType == typeof(LockMetrics))) return builder;

        services
            .AddSingleton(provider => new LockMetrics(provider.GetService<IMeterFactory>(), provider.GetRequiredService<ILoggerFactory>()))
            .AddSingleton(CreateProvider)
            .AddSingleton<IDistributedLockProvider>(provider => provider.GetRequiredService<RaftLockProvider>())
            .AddSingleton<IDistributedReaderWriterLockProvider>(provider => provider.GetRequiredService<RaftLockProvider>())
            .AddSingleton<IDistributedSemaphoreProvider>(provider => provider.GetRequiredService<RaftLockProvider>());
        if (builder.IsNode) services.AddHostedService<MetricsService>();
        return builder;
    }

    private static RaftLockProvider CreateProvider(IServiceProvider provider) => RaftLockProvider.Create(
        provider.GetRequiredService<IRaftClient<LockTable>>(),
        provider.GetRequiredKeyedService<LeaseKeeper>(LockStateMachine.Instance.Name), provider.GetRequiredService<LockMetrics>(),
        provider.GetRequiredService<RaftProcess>().TimeoutScheduler, disposeResources: () => default);

    /// <summary>Creates the metrics with the host, so that a voter's counters exist before their first event.</summary>
    private sealed class MetricsService(IServiceProvider services) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(services.GetRequiredService<LockMetrics>());

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
