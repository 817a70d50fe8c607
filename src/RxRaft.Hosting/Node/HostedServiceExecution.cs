using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Does for one instance of a hosted service what the host would do: it starts, watches and stops it.</summary>
/// <param name="stopTimeout">After this time, the token of <see cref="IHostedService.StopAsync"/> is cancelled.</param>
internal sealed class HostedServiceExecution(
    IHostedService service, WorkContext context, ExecutionLease lease, TimeSpan stopTimeout, TimeProvider time)
{
    private volatile bool hasStarted;

    /// <summary>Gets the task of <c>ExecuteAsync</c>, or a completed one if the service has none.</summary>
    public Action<Task> OnStarted { get; init; } = _ => { };

    private IHostedLifecycleService? Lifecycle => service as IHostedLifecycleService;

    private Task Execution => (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;

    /// <summary>Whether the service may finish its work in <c>StopAsync</c>, as at a shutdown of the host.</summary>
    private bool MayDrain => hasStarted && lease.IsHeld() && !context.IsAborted;

    /// <summary>Ends when the service has stopped, after the cancellation or after its first exception.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A BackgroundService links its stoppingToken to the token of its start. So this token ends the work before StopAsync does.
        using var interruption = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost);
        using var link = cancellationToken.Register(() => { if (!MayDrain) interruption.Cancel(); });
        try
        {
            await StartAsync(interruption.Token).ConfigureAwait(false);
            hasStarted = true;
            OnStarted(Execution);
            await Execution.WaitAsync(cancellationToken).ConfigureAwait(false);

            // A service is not done when its methods have returned. Many only start a timer, or subscribe to a queue.
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (lease.IsHeld() && !cancellationToken.IsCancellationRequested)
        {
            context.Abort(failure.GetType().Name, failure);     // at once, because StopAsync may never return
            throw;
        }
        finally
        {
            await StopAsync(interruption).ConfigureAwait(false);
        }
    }

    private async Task StartAsync(CancellationToken interruption)
    {
        if (Lifecycle is not null) await Lifecycle.StartingAsync(interruption).ConfigureAwait(false);
        await service.StartAsync(interruption).ConfigureAwait(false);
        if (Lifecycle is not null) await Lifecycle.StartedAsync(interruption).ConfigureAwait(false);
    }

    /// <remarks>It also follows a failed start, which may have left a timer running. There is nothing to wait for then.</remarks>
    private async Task StopAsync(CancellationTokenSource interruption)
    {
        using var timeout = new LinkedTimeout(hasStarted && lease.IsHeld() ? stopTimeout : TimeSpan.Zero, time, lease.Lost);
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
