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

namespace RxRaft.Coordination;

/// <summary>Keeps the <see cref="SettingsProvider"/> current, holds back the start of the host until it is, and reports outages.</summary>
internal sealed class SettingsLoader(
    IRaftClient<SettingsState> client, SettingsProvider provider, SettingsValidator validator,
    SettingsCalls calls, SettingsProgress progress, RaftProcess process, ILogger logger)
    : IHostedLifecycleService, IHealthCheck, IDisposable
{
    /// <summary>Each costs two dry runs. After an outage, the writers of the older changes no longer wait.</summary>
    private const int MaxReportedChanges = 10;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    /// <summary>Below the second for which Kubernetes waits for a probe by default.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMilliseconds(800);

    /// <summary>A node that is in reach answers a stale read at once.</summary>
    private static readonly TimeSpan StaleReadTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A setup may fail only for a moment.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();

    /// <summary>The revision that all listeners have seen.</summary>
    private readonly ReplaySubject<long> loadedRevision = new(bufferSize: 1);

    private readonly SingleAssignmentDisposable subscription = new();
    private readonly SerialDisposable retry = new();
    private volatile string obstacle = "the cluster has no leader, or is out of reach";
    private volatile bool hasStoppedWaiting;
    private bool hasBegun;

    /// <summary>Null until the first settings are published.</summary>
    private volatile SettingsState? accepted;

    /// <summary>Why this process does not take the latest settings; null if it has them.</summary>
    private volatile InvalidOptions? rejection;

    /// <summary>The options for which a start would fail now.</summary>
    private volatile IReadOnlyList<InvalidOptions> brokenOptions = [];

    /// <summary>Null until the current settings have arrived.</summary>
    private SettingsState? latest;

    private InvalidOperationException? startFailure;

    /// <summary>After this time the host starts without the current settings. Null to wait for them.</summary>
    public TimeSpan? StartTimeout { get; init; }

    /// <summary>Whether this process takes no settings from the cluster.</summary>
    public bool IsSwitchedOff { get; init; }

    /// <remarks>The first value of each observation is read linearizably, so a restart or a retry replays no old values.</remarks>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        hasBegun = true;
        if (IsSwitchedOff)
        {
            logger.SettingsIgnored(SettingsKeys.IgnoreSwitch);
            return;
        }

        progress.Begin();
        subscription.Disposable = client.States
            .RetryRequests(process.LeaseScheduler, failure => obstacle = failure.Message)
            .Do(OnState)
            .Do(state => progress.Advance(state.Revision))
            .Finally(progress.Dispose)
            .Subscribe(_ => { }, loadedRevision.OnError, loadedRevision.OnCompleted);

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
        if (rejection is { } invalid)
            return HealthCheckResult.Degraded($"This process takes no changes of the settings, and a restart would fail: '{invalid.Key}' "
                + $"is invalid for {invalid.Options}. Correct it with rxraft settings set or undo");
        if (accepted is null)
            return new(hasStoppedWaiting ? HealthStatus.Degraded : context.Registration.FailureStatus,
                $"The settings are not loaded yet: {obstacle}");

        var problem = await FindLagAsync(cancellationToken).ConfigureAwait(false);
        var loaded = TextFormat.Invariant($"The settings are those of revision {accepted.Revision}");
        if (brokenOptions is [var broken, ..])
            return HealthCheckResult.Degraded($"{loaded}, but {broken.Options} cannot be created from the current ones: see the log");
        return problem is null
            ? HealthCheckResult.Healthy(loaded)
            : HealthCheckResult.Degraded($"{loaded}, and may be out of date: {problem}");
    }

    /// <remarks>A decorator of hosted services hides <see cref="StartingAsync"/> from the host.</remarks>
    public Task StartAsync(CancellationToken cancellationToken) => hasBegun ? Task.CompletedTask : StartingAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        subscription.Dispose();
        retry.Dispose();
    }

    private static InvalidOperationException CreateStartFailure(InvalidOptions invalid) => new(
        $"The setting '{invalid.Key}' is invalid for {invalid.Options}, so this process does not start. Correct it with: rxraft settings "
        + $"set {invalid.Key}=VALUE. If too few nodes run for that, start them with RaftSettings__Ignore=true in their environment. If "
        + $"this process does not use these options, name its sections in AddSettings. The cause: {invalid.Failure.Message}",
        invalid.Failure);

    private static IEnumerable<InvalidOptions> FindNew(IEnumerable<InvalidOptions> earlier, IEnumerable<InvalidOptions> now) =>
        now.ExceptBy(earlier.Select(one => (one.Options, one.Key)), one => (one.Options, one.Key));

    /// <summary>Takes what any node in reach has. If none answers, the host starts with its other sources alone.</summary>
    private async Task LoadStaleAsync(CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(StaleReadTimeout, process.Time, cancellationToken);
        try
        {
            var (_, state) = await client.ReadStaleAsync(SettingsStateMachine.State, timeout.Token).ConfigureAwait(false);
            OnStaleState(state);
            logger.SettingsNotAwaited(TextFormat.Invariant($"those of revision {state.Revision}, which may be old"), obstacle);
        }
        catch (Exception failure) when (failure is RaftRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            logger.SettingsNotAwaited("only its local configuration", obstacle);
        }

        lock (gate)
        {
            if (startFailure is not null) throw startFailure;

            hasStoppedWaiting = true;
        }

        await Task.Yield();     // the start must not continue on a thread of the node or of its timers
    }

    private void OnState(SettingsState state)
    {
        lock (gate)
        {
            var previous = latest;
            latest = state;

            // A restore can repeat a revision with other values.
            if (previous?.Revision == state.Revision && SettingsState.FindChangedKeys(previous.Values, state.Values) is []) return;

            var seenRevision = (previous ?? state).Revision;
            LogChanges(state, after: seenRevision);
            Load(state);
            if (rejection is { } invalid) Report(state, after: seenRevision, invalid);
        }
    }

    private void OnStaleState(SettingsState state)
    {
        lock (gate)
        {
            // The result of a query has lost the comparer.
            if (latest is null) Load(state with { Values = state.Values.WithComparers(SettingsKeys.Comparer) });
            if (startFailure is not null) throw startFailure;
        }
    }

    /// <summary>Takes all values of a state, or none.</summary>
    private void Load(SettingsState state)
    {
        if (startFailure is not null) return;

        // The first dry run creates the services that the setups need. These may read the configuration, and keep what they find.
        // So a start cannot go on with other values.
        var isStarting = accepted is null && !hasStoppedWaiting;
        if (isStarting) provider.Preview(state.Values);

        var dryRun = validator.BindAll(state.Values);
        var invalid = validator.FindInvalid((accepted ?? SettingsState.Empty).Values, dryRun).FirstOrDefault();
        if (invalid is null) Publish(state, dryRun, isStarting);
        else if (isStarting) FailStart(invalid);
        else Reject(invalid);

        var hasProblem = rejection is not null || brokenOptions is not [];
        retry.Disposable = hasProblem ? ScheduleRetry() : null;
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

    private void Publish(SettingsState state, DryRun dryRun, bool isStarting)
    {
        var broken = validator.FindInvalid(SettingsState.Empty.Values, dryRun).ToList();
        foreach (var one in FindNew(brokenOptions, broken)) logger.SettingsBecameInvalid(one.Failure, one.Key, one.Options);
        brokenOptions = broken;
        try
        {
            provider.Publish(dryRun, isStarting);
        }
        catch (AggregateException failure)
        {
            logger.SettingsListenerFailed(failure.Flatten());
        }

        accepted = state;
        rejection = null;
        loadedRevision.OnNext(state.Revision);
    }

    private void FailStart(InvalidOptions invalid)
    {
        startFailure = CreateStartFailure(invalid);
        loadedRevision.OnError(startFailure);
    }

    private void Reject(InvalidOptions invalid)
    {
        var isLogged = rejection?.Options == invalid.Options && rejection.Key == invalid.Key;
        if (!isLogged) logger.SettingsRejected(invalid.Failure, invalid.Key, invalid.Options);
        rejection = invalid;
    }

    /// <remarks>Several changes can arrive together. Each is tried alone, so that no writer is blamed for the mistake of another.</remarks>
    private void Report(SettingsState state, long after, InvalidOptions invalid)
    {
        foreach (var step in state.WalkBack().TakeWhile(step => step.Change.Number > after).Take(MaxReportedChanges))
        {
            var caused = validator.FindProblem(step.Before, step.After);
            var (options, key, _) = caused ?? invalid;
            calls.Report(new(step.Change.Number, new(process.Name, ForeignNames.Clean(options), key, caused is not null)));
        }
    }

    private ITimer ScheduleRetry() => process.Time.CreateTimer(_ => Retry(), state: null, RetryInterval, Timeout.InfiniteTimeSpan);

    private void Retry()
    {
        try
        {
            lock (gate) Load(latest ?? accepted!);
        }
        catch (ObjectDisposedException)
        {
            // The host is being disposed.
        }
        catch (Exception failure)
        {
            loadedRevision.OnError(failure);        // an exception in a timer would end the process
        }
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
