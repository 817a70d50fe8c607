using System.Collections.Generic;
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
    IRaftClient<SettingsState, SettingsCommand, SettingsResult> client, SettingsProvider provider, SettingsValidator validator,
    RaftProcess process, ILogger logger)
    : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    /// <summary>Below the second for which Kubernetes waits for a probe by default.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMilliseconds(800);

    /// <summary>A node that is in reach answers a stale read at once.</summary>
    private static readonly TimeSpan StaleReadTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();

    /// <summary>The revision that all listeners have seen.</summary>
    private readonly ReplaySubject<long> loadedRevision = new(bufferSize: 1);

    private readonly SingleAssignmentDisposable subscription = new();
    private volatile string obstacle = "the cluster has no leader, or is out of reach";
    private volatile IReadOnlyList<InvalidOptions> invalidOptions = [];
    private volatile bool hasStoppedWaiting;
    private long reportedRevision = -1;

    /// <summary>After this time the host starts without the current settings. Null to wait for them.</summary>
    public TimeSpan? StartTimeout { get; init; }

    /// <summary>Whether this process takes no settings from the cluster.</summary>
    public bool IsSwitchedOff { get; init; }

    /// <remarks>The first value of each observation is read linearizably, so a restart or a retry replays no old values.</remarks>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (IsSwitchedOff)
        {
            logger.SettingsIgnored(SettingsKeys.IgnoreSwitch);
            return;
        }

        subscription.Disposable = client.States
            .RetryRequests(process.LeaseScheduler, failure => obstacle = failure.Message)
            .Subscribe(latest => Load(latest.State, isStale: false), loadedRevision.OnError, loadedRevision.OnCompleted);

        using var warnings = process.Time.CreateTimer(_ => logger.SettingsAwaited(obstacle), null, WarningInterval, WarningInterval);
        using var timeout = new LinkedTimeout(StartTimeout ?? Timeout.InfiniteTimeSpan, process.Time, cancellationToken);
        try
        {
            await WaitForRevisionAsync(0, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            await LoadStaleAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (IsSwitchedOff)
            return HealthCheckResult.Degraded($"The settings of the cluster are ignored: remove {SettingsKeys.IgnoreSwitch}");
        if (provider.Current is null)
            return new(hasStoppedWaiting ? HealthStatus.Degraded : context.Registration.FailureStatus,
                $"The settings are not loaded yet: {obstacle}");

        var problem = await FindLagAsync(cancellationToken).ConfigureAwait(false);
        var loaded = TextFormat.Invariant($"The settings are those of revision {provider.Current.Revision}");
        if (invalidOptions.MinBy(options => options.HasEarlierValues) is { } invalid)
            return new(invalid.HasEarlierValues ? HealthStatus.Degraded : context.Registration.FailureStatus,
                $"{loaded}, but '{invalid.Key}' is invalid for {invalid.Options}: the log says why");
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

    /// <summary>Takes what any node in reach has. If none answers, the host starts with its other sources alone.</summary>
    private async Task LoadStaleAsync(CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(StaleReadTimeout, process.Time, cancellationToken);
        try
        {
            var (_, state) = await client.ReadStaleAsync(SettingsPart.State, timeout.Token).ConfigureAwait(false);
            Load(state, isStale: true);
            logger.SettingsNotAwaited(TextFormat.Invariant($"those of revision {state.Revision}, which may be old"), obstacle);
        }
        catch (Exception failure) when (failure is RaftRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            logger.SettingsNotAwaited("only its local configuration", obstacle);
        }

        hasStoppedWaiting = true;
        await Task.Yield();     // the start must not continue on a thread of the node or of its timers
    }

    private void Load(SettingsState state, bool isStale)
    {
        lock (gate)
        {
            var before = provider.Current;
            if (isStale && before is not null) return;

            if (before is not null) LogChanges(state, after: before.Revision);
            Publish(state);
            Validate(SettingsState.FindChangedKeys((before ?? SettingsState.Empty).Values, provider.Current!.Values));
            if (!isStale) ReportInvalidOptions(state);
            loadedRevision.OnNext(state.Revision);
        }
    }

    /// <remarks>Before they take effect, because a change can lower the log level. Without the values, which may be secret.</remarks>
    private void LogChanges(SettingsState state, long after)
    {
        foreach (var change in state.History.Where(change => change.Number > after))
        {
            var keys = string.Join(", ", change.Replaced.Select(old => old.Key));
            logger.SettingsChanged(change.Author, change.Number, keys);
        }
    }

    private void Publish(SettingsState state)
    {
        try
        {
            provider.Publish(state);
        }
        catch (AggregateException failure)
        {
            logger.SettingsListenerFailed(failure.Flatten());
        }
    }

    /// <summary>Tries all options now. The first request that needs them may come only after a deployment has continued.</summary>
    private void Validate(List<string> changedKeys)
    {
        if (changedKeys is []) return;

        var earlier = invalidOptions;
        invalidOptions = validator.FindInvalidOptions(changedKeys, earlier);
        foreach (var invalid in invalidOptions.ExceptBy(earlier.Select(GetIdentity), GetIdentity))
            logger.SettingsRejected(invalid.Failure, invalid.Key, invalid.Options);

        static (string, string, string) GetIdentity(InvalidOptions invalid) => (invalid.Options, invalid.Key, invalid.Failure.Message);
    }

    /// <remarks>Once for each revision. If a report is lost, the log and the health check of this process still show the problem.</remarks>
    private void ReportInvalidOptions(SettingsState state)
    {
        if (state.Revision == reportedRevision) return;

        reportedRevision = state.Revision;
        var reports = invalidOptions.Select(one => new SettingsCommand.Reject(state.Revision, one.Options, one.Key, process.Name));
        foreach (var report in reports.Where(report => SettingsStateMachine.IsNew(state, report))) _ = TryProposeAsync(report);
    }

    private async Task TryProposeAsync(SettingsCommand.Reject report) =>
        await ((Task)client.ProposeInternalAsync(report)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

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
            var revision = await client.ReadAsync(SettingsPart.Revision, timeout.Token).ConfigureAwait(false);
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
