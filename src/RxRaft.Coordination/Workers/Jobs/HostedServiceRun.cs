using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Does for one instance of a hosted service what the host would do: it starts, watches and stops it.</summary>
/// <param name="stopTimeout">After this time, the token of <see cref="IHostedService.StopAsync"/> is cancelled.</param>
internal sealed class HostedServiceRun(IHostedService service, TimeSpan stopTimeout, TimeProvider time)
{
    private IHostedLifecycleService? Lifecycle => service as IHostedLifecycleService;

    private Task Execution => (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;

    /// <summary>Ends when the service has stopped, after the cancellation or after its first exception.</summary>
    public async Task RunAsync(long fencingToken, CancellationToken cancellationToken)
    {
        var work = StartAndWatchAsync(fencingToken, cancellationToken);
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Also after a failed start, which may have left a timer running.
        await Task.WhenAll(work, StopAsync()).ConfigureAwait(false);
    }

    private async Task StartAndWatchAsync(long fencingToken, CancellationToken cancellationToken)
    {
        if (service is ISingletonService singleton) await singleton.ExecuteAsync(fencingToken, cancellationToken).ConfigureAwait(false);
        else await StartAsync(cancellationToken).ConfigureAwait(false);

        await Execution.WaitAsync(cancellationToken).ConfigureAwait(false);

        // A service is not done when its methods have returned. Many only start a timer, or subscribe to a queue.
        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken).ConfigureAwait(false);
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        if (Lifecycle is not null) await Lifecycle.StartingAsync(cancellationToken).ConfigureAwait(false);
        await service.StartAsync(cancellationToken).ConfigureAwait(false);
        if (Lifecycle is not null) await Lifecycle.StartedAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <remarks>As in the host, an exception in one phase does not skip the later ones.</remarks>
    private async Task StopAsync()
    {
        using var timeout = new CancellationTokenSource(stopTimeout, time);
        Func<CancellationToken, Task>[] phases = Lifecycle is null
            ? [service.StopAsync]
            : [Lifecycle.StoppingAsync, service.StopAsync, Lifecycle.StoppedAsync];
        var results = new Task[phases.Length];
        for (var index = 0; index < phases.Length; index++)
        {
            results[index] = CallAsync(phases[index]);
            await results[index].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // BackgroundService.StopAsync returns at the timeout, although the work goes on. The next owner must still wait for it.
        await Task.WhenAll([.. results, Execution]).ConfigureAwait(false);

        async Task CallAsync(Func<CancellationToken, Task> phase) => await phase(timeout.Token).ConfigureAwait(false);
    }
}
