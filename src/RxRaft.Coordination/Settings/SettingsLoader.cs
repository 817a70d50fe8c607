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
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>Keeps the <see cref="SettingsProvider"/> current, holds back the start of the host until it is, and reports outages.</summary>
internal sealed class SettingsLoader(
    IRaftClient<SettingsState, SettingsCommand, SettingsResult> client, SettingsProvider provider, SettingsValidator validator,
    SettingsCalls calls, RaftProcess process, ILogger logger)
    : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    /// <summary>Below the second for which Kubernetes waits for a probe by default.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMilliseconds(800);

    /// <summary>A node that is in reach answers a stale read at once.</summary>
    private static readonly TimeSpan StaleReadTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A setup may fail only for a moment. And a starting process must leave the running ones time to report a change.</summary>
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
    private volatile AcceptedSettings? accepted;

    /// <summary>The options for which a start would fail now.</summary>
    private volatile IReadOnlyList<InvalidOptions> brokenOptions = [];

    private SettingsState latest = SettingsState.Empty;

    /// <summary>Whether a current state was published. Only then is this a running process, which can report a change.</summary>
    private bool isFollowing;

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

        subscription.Disposable = client.States
            .RetryRequests(process.LeaseScheduler, failure => obstacle = failure.Message)
            .Do(OnState)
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
        if (accepted is null && brokenOptions is [var invalid, ..])
            return HealthCheckResult.Degraded($"The settings are not loaded: '{invalid.Key}' is invalid for {invalid.Options}");
        if (accepted is null)
            return new(hasStoppedWaiting ? HealthStatus.Degraded : context.Registration.FailureStatus,
                $"The settings are not loaded yet: {obstacle}");

        var problem = await FindLagAsync(cancellationToken).ConfigureAwait(false);
        var loaded = TextFormat.Invariant($"The settings are those of revision {accepted.Revision}");
        if (accepted.Rejected is [{ Problem: { } rejected }, ..])
            return HealthCheckResult.Degraded($"{loaded}, without the change of '{rejected.Key}': it is invalid for {rejected.Options}");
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
            var (_, state) = await client.ReadStaleAsync(SettingsPart.State, timeout.Token).ConfigureAwait(false);
            OnStaleState(state);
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

    private void OnState(SettingsState state)
    {
        lock (gate)
        {
            // A restore can repeat a revision with other values.
            var isKnown = isFollowing && latest.Revision == state.Revision
                && SettingsState.FindChangedKeys(latest.Values, state.Values) is [];
            latest = state;
            if (!isKnown) Load(isRetry: false);
        }
    }

    private void OnStaleState(SettingsState state)
    {
        lock (gate)
        {
            if (accepted is not null) return;

            // The result of a query has lost the comparer.
            var stale = state with { Values = state.Values.WithComparers(SettingsKeys.Comparer) };
            if (PublishFirstOrFindProblem(stale) is { } invalid) throw CreateStartFailure(invalid);
        }
    }

    /// <remarks>The first current state counts as a start also after the timeout. The process has not seen the changes before it.</remarks>
    private void Load(bool isRetry)
    {
        if (isFollowing)
        {
            Follow();
            return;
        }

        var invalid = PublishFirstOrFindProblem(latest);
        isFollowing = invalid is null;
        if (invalid is null)
        {
            retry.Disposable = accepted!.Rejected.IsEmpty ? null : ScheduleRetry();
        }
        else if (hasStoppedWaiting)
        {
            SetBrokenOptions([invalid]);
            retry.Disposable = ScheduleRetry();
        }
        else if (isRetry)
        {
            loadedRevision.OnError(CreateStartFailure(invalid));
        }
        else
        {
            retry.Disposable ??= ScheduleRetry();
        }
    }

    /// <returns>Null if the settings are published; otherwise options that reject a change for an unreported cause.</returns>
    private InvalidOptions? PublishFirstOrFindProblem(SettingsState state)
    {
        // The first dry run creates the services that the setups need. These may read the configuration, and keep what they find.
        var start = AcceptedSettings.SkipRejected(state, validator.HasOptions);
        if (!hasStoppedWaiting) provider.Preview(start.Values);
        if (!start.Rejected.IsEmpty) validator.BindAll(start.Values);

        var (next, dryRun) = Advance(start, state);
        var invalid = next.FindUnreported(state) ?? validator.FindInvalid(SettingsState.Empty.Values, dryRun).FirstOrDefault();
        if (invalid is null) Publish(next, dryRun, broken: []);
        else provider.Preview(null);
        return invalid;
    }

    private void Follow()
    {
        var before = accepted!;
        LogChanges(latest, after: before.Revision);
        var (next, dryRun) = Advance(before, latest);
        Publish(next, dryRun, [.. validator.FindInvalid(SettingsState.Empty.Values, dryRun)]);
        Report(before, next);
        retry.Disposable = next.Rejected.IsEmpty && brokenOptions is [] ? null : ScheduleRetry();
    }

    /// <returns>Also the dry run of the values that are accepted.</returns>
    private (AcceptedSettings Next, DryRun DryRun) Advance(AcceptedSettings before, SettingsState state)
    {
        DryRun? lastValid = null;
        var next = before.Advance(state, FindProblem);
        return (next, lastValid ?? validator.BindAll(next.Values));

        InvalidOptions? FindProblem(SettingValues from, SettingValues to)
        {
            if (SettingsState.FindChangedKeys(provider.SelectOwnSections(from), provider.SelectOwnSections(to)) is []) return null;

            var dryRun = validator.BindAll(to);
            var problem = validator.FindInvalid(from, dryRun).FirstOrDefault();
            if (problem is null) lastValid = dryRun;
            return problem;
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

    private void Publish(AcceptedSettings next, DryRun dryRun, IReadOnlyList<InvalidOptions> broken)
    {
        foreach (var one in FindNew(GetProblems(accepted), GetProblems(next))) logger.SettingsRejected(one.Failure, one.Key, one.Options);
        SetBrokenOptions(broken);
        try
        {
            provider.Publish(dryRun);
        }
        catch (AggregateException failure)
        {
            logger.SettingsListenerFailed(failure.Flatten());
        }

        accepted = next;
        loadedRevision.OnNext(next.Revision);

        static IEnumerable<InvalidOptions> GetProblems(AcceptedSettings? settings) =>
            settings?.Rejected.Select(group => group.Problem!) ?? [];
    }

    private void SetBrokenOptions(IReadOnlyList<InvalidOptions> broken)
    {
        foreach (var one in FindNew(brokenOptions, broken)) logger.SettingsBecameInvalid(one.Failure, one.Key, one.Options);
        brokenOptions = broken;
    }

    private void Report(AcceptedSettings before, AcceptedSettings next)
    {
        foreach (var group in next.Rejected)
        {
            var problem = group.Problem!;
            var report = new SettingsRejection(process.Name, ForeignNames.Clean(problem.Options), problem.Key, problem.Cause);
            var changes = latest.History.Where(change => group.Revisions.Contains(change.Number));
            if (changes.Any(change => SettingsStateMachine.TakesReport(change, report)))
                calls.Report(new SettingsCommand.Reject(group.Revisions, report));
        }

        var taken = before.RejectedRevisions.Except(next.RejectedRevisions);
        if (taken.ToList() is [_, ..] revisions) calls.Report(new SettingsCommand.Withdraw([.. revisions], process.Name));
    }

    private ITimer ScheduleRetry() => process.Time.CreateTimer(_ => Retry(), state: null, RetryInterval, Timeout.InfiniteTimeSpan);

    private void Retry()
    {
        try
        {
            lock (gate) Load(isRetry: true);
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
