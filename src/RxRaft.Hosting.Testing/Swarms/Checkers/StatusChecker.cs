using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Compares readiness, status and <c>can-stop</c> with the <see cref="ClusterTruth"/>, when the faults stay the same.</summary>
internal sealed class StatusChecker(SwarmRun run)
{
    /// <summary>One wrong answer may come from a change of the leader. A rule is broken only by this many in a row.</summary>
    private const int Attempts = 5;

    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(55), RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>A voter stays unavailable for up to 10 s after a stall, and a stall can outlast its fault.</summary>
    private static readonly TimeSpan StallRecoveryTime = TimeSpan.FromSeconds(12);

    private readonly ClusterTruth truth = new(run.Site);
    private TimeSpan? lastRound;
    private TimeSpan recoveredAt;
    private int rounds, stalledCount;

    private Site Site => run.Site;

    public void Tick()
    {
        var stalled = Site.Members.Count(node => node.Has(AlarmKind.StateMachineStalled));
        if (stalled < stalledCount) recoveredAt = run.Now + StallRecoveryTime;
        stalledCount = stalled;

        var changedAt = run.Schedule.ChangedAt;
        var nextRound = lastRound > changedAt ? lastRound + RoundInterval : changedAt + Site.Slowness * SettlingTime;
        if (Site.Elections is [] || run.Now < nextRound) return;

        lastRound = run.Now;
        foreach (var process in Site.Deployed.Where(process => process is { IsRunning: true, IsPaused: false }))
            Check(process, "readiness is correct", services => FindWrongReadinessAsync(process, services));

        if (Site.Members.FindAll(truth.IsWell) is not [_, ..] well) return;

        var asked = well[rounds++ % well.Count];
        Check(asked, "the status is correct", async services => FindMistake(await GetOperations(services).GetStatusAsync()));
        Check(asked, "can-stop is correct", services => FindWrongPermissionAsync(GetOperations(services)));
    }

    private static RaftOperations GetOperations(IServiceProvider services) => services.GetRequiredService<RaftOperations>();

    /// <param name="findMistake">Returns what the process says wrongly; null if it is right.</param>
    private void Check(SwarmProcess process, string rule, Func<IServiceProvider, Task<string?>> findMistake)
    {
        var changedAt = run.Schedule.ChangedAt;
        _ = process.CallAsync(async services =>
        {
            for (var attempt = 1; await findMistake(services) is { } mistake && run.Schedule.ChangedAt == changedAt; attempt++)
            {
                if (attempt >= Attempts && run.Now >= recoveredAt) run.Trace.Fail(RuleKind.Monitoring, rule, $"{process} {mistake}");
                await Task.Delay(RetryDelay, services.GetRequiredService<TimeProvider>());
            }
        });
    }

    private async Task<string?> FindWrongReadinessAsync(SwarmProcess process, IServiceProvider services)
    {
        var registration = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations
            .Single(check => check.Name == SwarmProcess.ReadinessCheck);
        var result = await registration.Factory(services).CheckHealthAsync(new() { Registration = registration });
        var expected = (HealthStatus)Math.Clamp(
            (int)result.Status, (int)truth.GetWorstReadiness(process), (int)truth.GetBestReadiness(process));
        if (result.Status != expected) return $"is {result.Status} instead of {expected}: {result.Description}";

        return truth.IsWell(process) && result.Data.GetValueOrDefault("failureTolerance") is int tolerance && !IsRight(tolerance)
            ? $"reports a failure tolerance of {tolerance} instead of {truth.Tolerance}: {result.Description}"
            : null;
    }

    private async Task<string?> FindWrongPermissionAsync(RaftOperations operations)
    {
        try
        {
            await operations.EnsureCanStopAsync();
            return truth.Tolerance == 0 ? "may stop, although no quorum would be left" : null;
        }
        catch (RaftRequestException refusal)
        {
            return truth is { MustServe: true, Tolerance: > 0 } ? $"may not stop: {refusal.Message}" : null;
        }
    }

    private string? FindMistake(ClusterStatus status)
    {
        if (status.FailureTolerance is not { } tolerance) return truth.MustServe ? "knows no leader" : null;

        var ignoresPartition = tolerance > 0 && tolerance == truth.MaxTolerance
            && Site.Members.Exists(node => node.Has(Faults.OneWayPartition));
        if (!IsRight(tolerance) || ignoresPartition) return $"says: {status.ToleranceDescription}";

        var mayUpgrade = run.Rollout.HasBegun || Rollout.HasLowerLevel(status) || Site.HoldsUpgrades
            || Site.Members.Exists(node => node.HasNextLibrary && !truth.IsWell(node));     // the leader may not have heard of it
        if (status.UpgradeDescription is { } upgrade && !mayUpgrade) return $"says: {upgrade}";

        return Site.Members.Select(node => FindMistake(node, status.Members.FirstOrDefault(member => member.Id == node.Node.Value)))
            .FirstOrDefault(mistake => mistake is not null);
    }

    private string? FindMistake(SwarmProcess node, MemberStatus? member) => member switch
    {
        null => $"does not list {node}",
        { IsAvailable: true } when truth.Unavailable.Contains(node) => $"counts {node} as available",
        { IsSlow: true } when node is { IsEnabled: false, IsRunning: false } => $"calls {node} slow, although it is down",
        { Node: { } own } when own.Alarms.Count != node.Alarms.Count => $"shows other alarms than {node} has",
        { Node: { Problem: null, Alarms.Count: > 0 } } => $"shows no problem for the alarms of {node}",
        _ when !truth.MustServe || !truth.IsWell(node) => null,
        { IsAvailable: false } => $"does not count {node} as available",
        { Node: { Problem: { } problem, Alarms.Count: 0 } } => $"says of {node}: {problem}",
        _ => null,
    };

    private bool IsRight(int tolerance) => truth.MustServe ? tolerance == truth.Tolerance : tolerance <= truth.Tolerance;
}
