using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Keeps the <see cref="SettingsProvider"/> current, holds back the start of the host until it is, and reports outages.</summary>
internal sealed class SettingsLoader(
    IRaftClient<SettingsState, SettingsCommand, SettingsResult> client, SettingsProvider provider, RaftProcess process, ILogger logger)
    : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    /// <summary>Below the second for which Kubernetes waits for a probe by default.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMilliseconds(800);

    /// <summary>The revision that all listeners have seen.</summary>
    private readonly ReplaySubject<long> loadedRevision = new(bufferSize: 1);

    private readonly SingleAssignmentDisposable subscription = new();
    private volatile string obstacle = "the cluster has no leader, or is out of reach";

    /// <remarks>The first value of each observation is read linearizably, so a restart or a retry replays no old values.</remarks>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        provider.OnRejected = (options, failure) => logger.SettingsRejected(failure, options.Name);
        subscription.Disposable = client.States
            .RetryWhen(failures => failures.SelectMany(PauseAfter))
            .Subscribe(latest => Load(latest.State), loadedRevision.OnError, loadedRevision.OnCompleted);

        using var warnings = process.Time.CreateTimer(_ => logger.SettingsAwaited(obstacle), null, WarningInterval, WarningInterval);
        await WaitForRevisionAsync(0, cancellationToken).ConfigureAwait(false);
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (provider.Current is null) return new(context.Registration.FailureStatus, $"The settings are not loaded yet: {obstacle}");

        var problem = await FindLagAsync(cancellationToken).ConfigureAwait(false);
        var loaded = TextFormat.Invariant($"The settings are those of revision {provider.Current.Revision}");
        var (options, hasEarlierValues) = provider.RejectingOptions.OrderBy(rejecting => rejecting.HasEarlierValues).FirstOrDefault();
        if (options is not null)
            return new(hasEarlierValues ? HealthStatus.Degraded : context.Registration.FailureStatus,
                $"{loaded}, but invalid for {options.Name}: the log says what to correct");
        return problem is null
            ? HealthCheckResult.Healthy(loaded)
            : HealthCheckResult.Degraded($"{loaded}, and may be out of date: {problem}");
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => subscription.Dispose();

    /// <summary>A rejection may end with the upgrade of a node. Any other failure is the halt of the node in this process.</summary>
    private IObservable<long> PauseAfter(Exception failure)
    {
        obstacle = failure.Message;
        return failure is RaftRequestException ? Observable.Timer(RetryPause, process.LeaseScheduler) : Observable.Throw<long>(failure);
    }

    private void Load(SettingsState state)
    {
        try
        {
            provider.Publish(state);
        }
        catch (AggregateException failure)
        {
            logger.SettingsListenerFailed(failure.Flatten());
        }

        loadedRevision.OnNext(state.Revision);
    }

    /// <remarks>The caller must not continue on the thread that delivers the later changes.</remarks>
    private async Task WaitForRevisionAsync(long revision, CancellationToken cancellationToken)
    {
        var isLoaded = await loadedRevision.Any(loaded => loaded >= revision).ToTask(cancellationToken).ConfigureAwait(false);
        await Task.Yield();
        ObjectDisposedException.ThrowIf(!isLoaded, typeof(RaftSettings));
    }

    /// <returns>Null if a linearizable read shows that the settings are current.</returns>
    private async Task<string?> FindLagAsync(CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(CheckTimeout, process.Time, cancellationToken);
        var problem = "the cluster does not answer";
        try
        {
            var revision = await client.ReadAsync(SettingsStateMachine.Revision, timeout.Token).ConfigureAwait(false);
            problem = "a later change has not arrived, or a listener blocks it";
            await WaitForRevisionAsync(revision, timeout.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return problem;
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            return failure.Message;
        }
    }
}
