using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Does for one instance of a hosted service what the host would do: it starts, watches and stops it.</summary>
/// <param name="isHeld">Says whether the process still has its lease.</param>
/// <param name="stopTimeout">After this time, the token of <see cref="IHostedService.StopAsync"/> is cancelled.</param>
internal sealed class HostedServiceRun(
    IHostedService service, WorkContext context, Func<bool> isHeld, TimeSpan stopTimeout, TimeProvider time)
{
    private volatile bool hasStarted;

    private IHostedLifecycleService? Lifecycle => service as IHostedLifecycleService;

    private Task Execution => (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;

    /// <summary>Whether the service may finish its work in <c>StopAsync</c>, as at a shutdown of the host.</summary>
    private bool MayDrain => hasStarted && isHeld() && !context.IsAborted;

    /// <summary>Ends when the service has stopped, after the cancellation or after its first exception.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A BackgroundService links its stoppingToken to the token of its start. So this token ends the work before StopAsync does.
        using var interruption = new CancellationTokenSource();
        using var link = cancellationToken.Register(() => { if (!MayDrain) interruption.Cancel(); });
        try
        {
            await StartAsync(interruption.Token, cancellationToken).ConfigureAwait(false);
            hasStarted = true;
            await Execution.WaitAsync(cancellationToken).ConfigureAwait(false);

            // A service is not done when its methods have returned. Many only start a timer, or subscribe to a queue.
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (isHeld() && !cancellationToken.IsCancellationRequested)
        {
            context.Abort(failure.GetType().Name, failure);     // at once, because StopAsync may never return
        }
        finally
        {
            await StopAsync(interruption).ConfigureAwait(false);
        }
    }

    private async Task StartAsync(CancellationToken interruption, CancellationToken cancellationToken)
    {
        if (service is ISingletonService singleton)
        {
            hasStarted = true;      // this call may be the whole work
            await singleton.ExecuteAsync(context.FencingToken, cancellationToken).ConfigureAwait(false);
            return;
        }

        if (Lifecycle is not null) await Lifecycle.StartingAsync(interruption).ConfigureAwait(false);
        await service.StartAsync(interruption).ConfigureAwait(false);
        if (Lifecycle is not null) await Lifecycle.StartedAsync(interruption).ConfigureAwait(false);
    }

    /// <remarks>It also follows a failed start, which may have left a timer running. There is nothing to wait for then.</remarks>
    private async Task StopAsync(CancellationTokenSource interruption)
    {
        using var timeout = new CancellationTokenSource(hasStarted ? stopTimeout : TimeSpan.Zero, time);
        using var link = timeout.Token.Register(() => LostTokens.CancelAndIgnoreFailures(interruption));
        Func<CancellationToken, Task>[] phases = Lifecycle is null
            ? [service.StopAsync]
            : [Lifecycle.StoppingAsync, service.StopAsync, Lifecycle.StoppedAsync];

        // As in the host, an exception in one phase does not skip the later ones.
        var results = new Task[phases.Length];
        for (var index = 0; index < phases.Length; index++)
        {
            results[index] = CallAsync(phases[index]);
            await results[index].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // StopAsync may return although the work goes on. The next owner must still wait for it.
        LostTokens.CancelAndIgnoreFailures(interruption);
        await Execution.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(context.IsAborted ? results : [.. results, Execution]).ConfigureAwait(false);

        async Task CallAsync(Func<CancellationToken, Task> phase) => await phase(timeout.Token).ConfigureAwait(false);
    }
}
