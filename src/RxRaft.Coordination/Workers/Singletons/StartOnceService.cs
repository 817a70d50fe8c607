using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>The only instance of a singleton service in this process. The host stops it only if its group has started it.</summary>
internal sealed class StartOnceService : IProxyTarget, IAsyncDisposable
{
    private readonly TaskCompletionSource execution = new();
    private readonly StartOnceGroup group;
    private readonly AsyncServiceScope scope;
    private readonly IHostedService instance;
    private volatile bool hasStarted;

    public StartOnceService(StartOnceGroup group, SingletonRegistration registration, IServiceScopeFactory scopes)
    {
        (this.group, ProgressTimeout) = (group, registration.Options.ProgressTimeout);
        Context = new(() => group.FencingToken, group.CountProgress, group.Fail);
        scope = scopes.CreateExecutionScope(Context);
        instance = registration.Resolve(scope.ServiceProvider);
    }

    public Type Type => instance.GetType();

    public string Name => SingletonRegistration.FormatClass(Type);

    public WorkContext Context { get; }

    public TimeSpan? ProgressTimeout { get; }

    public Task Execution => execution.Task;

    /// <summary>That of its <c>ExecuteAsync</c>; completed if it has none.</summary>
    public Task ExecuteTask => (instance as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;

    public async Task StartAsync(HostPhase phase, CancellationToken interruption)
    {
        interruption.ThrowIfCancellationRequested();
        await CallAsync(phase, interruption).ConfigureAwait(false);
        if (phase != HostPhase.Start) return;

        hasStarted = true;
        _ = WatchAsync();
    }

    public async Task StopAsync(HostPhase phase, CancellationToken shutdownTimeout)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(shutdownTimeout, group.LeaseLost);
        await group.Close().WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var lease = new LeaseScope(group.CommandLease);       // the host calls this outside the work
        if (hasStarted) await CallAsync(phase, end.Token).ConfigureAwait(false);
        else execution.TrySetResult();
    }

    public ValueTask DisposeAsync()
    {
        _ = group.Close();      // a host can be disposed without a stop, and that cancels ExecuteAsync
        return scope.DisposeAsync();
    }

    private async Task WatchAsync()
    {
        try
        {
            await ExecuteTask.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (group.StopsAtException) group.Fail(failure.GetType().Name, failure);
        }

        // After a lost lease, the host would report the cancellation as the cause.
        execution.TrySetFromTask(group.LeaseLost.IsCancellationRequested ? Task.CompletedTask : ExecuteTask);
    }

    private Task CallAsync(HostPhase phase, CancellationToken token) => (phase, instance) switch
    {
        (HostPhase.Starting, IHostedLifecycleService service) => service.StartingAsync(token),
        (HostPhase.Start, _) => instance.StartAsync(token),
        (HostPhase.Started, IHostedLifecycleService service) => service.StartedAsync(token),
        (HostPhase.Stopping, IHostedLifecycleService service) => service.StoppingAsync(token),
        (HostPhase.Stop, _) => instance.StopAsync(token),
        (HostPhase.Stopped, IHostedLifecycleService service) => service.StoppedAsync(token),
        _ => Task.CompletedTask,
    };
}
