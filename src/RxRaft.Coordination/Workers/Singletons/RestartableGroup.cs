using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>Singleton services with a new instance for each execution. Each fails and restarts by itself, and all move together.</summary>
internal sealed class RestartableGroup(IServiceProvider provider, string name) : SingletonGroup(provider, name), IProxyTarget
{
    private readonly IServiceScopeFactory scopes = provider.GetRequiredService<IServiceScopeFactory>();
    private readonly TimeSpan stopTimeout = provider.GetShutdownTimeout();

    public Task Execution => Task.CompletedTask;

    public override IEnumerable<Type> ServiceTypes => Registrations.Select(service => service.Type!);

    /// <remarks>They begin to stop with all workers. This wait keeps the hosted services that were added earlier running.</remarks>
    public async Task StopAsync(HostPhase phase, CancellationToken shutdownTimeout)
    {
        if (phase == HostPhase.Stop && Member is not null)
            await Member.LeaveForShutdownAsync().WaitAsync(shutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    protected override IProxyTarget CreateTarget(SingletonRegistration added) => this;

    protected override IEnumerable<PartitionWork> CreateWork() => Registrations.Select(service => new PartitionWork(
        (context, stop) => RunAsync(service, context, stop), OnEnded: _ => { }, service.Options.ProgressTimeout is not null));

    private async Task RunAsync(SingletonRegistration service, WorkContext context, CancellationToken stop)
    {
        // A callback of this service may block, and must not delay other work under the same lease.
        var lost = new LeaseTokenSource(context.Lease.ForCommands);
        using var link = context.Lease.Lost.Register(() => Workers.Services.Threads.Run(() => LostTokens.CancelAndIgnoreFailures(lost)));
        await Process.Work.RunRestartableAsync(service.Type!, RunInstanceAsync, stop).ContinueInline();

        Task RunInstanceAsync(Action<Task> onStarted, CancellationToken end) => Workers.Services.RunAsync(
            Id, service.Options, context, () => scopes.RunAsync<IServiceProvider>(scope =>
            {
                var lease = context.Lease with { Lost = lost.Token };
                var instance = LeaseScope.CreateOutside(() => service.Resolve(scope));
                var run = new HostedServiceExecution(instance, context, lease, stopTimeout, Process.Time)
                {
                    OnStarted = onStarted,
                };
                return run.RunAsync(end);
            }, context));
    }
}
