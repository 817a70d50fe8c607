using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Testing;

/// <summary>What the current faults mean for the cluster, once it has adapted to them. See operations/runbook.md and tuning.md.</summary>
/// <remarks>Some processes are neither well nor unavailable for certain, such as one with a slow disk or in a crash loop.</remarks>
internal sealed class ClusterTruth(Site site)
{
    public List<SwarmProcess> Unavailable => site.Members.FindAll(IsUnavailable);

    public int MaxTolerance => site.Members.Count - Majority;

    /// <summary>How many more voters may fail at most. Exact if <see cref="MustServe"/>.</summary>
    public int Tolerance => Math.Max(0, MaxTolerance - Unavailable.Count);

    /// <summary>Whether a majority is well, and all other voters are unavailable for certain.</summary>
    public bool MustServe =>
        site.Members.Count(IsWell) >= Majority && site.Members.TrueForAll(node => IsWell(node) || IsUnavailable(node));

    private int Majority => site.Members.Count / 2 + 1;

    public bool IsWell(SwarmProcess process) =>
        process is { IsHealthy: true, IsServing: true } && !HasStoppedApplying(process) && !site.HasSharedFault;

    /// <summary>Returns the best result that the readiness check of a process may have.</summary>
    public HealthStatus GetBestReadiness(SwarmProcess process)
    {
        var connected = site.Members.FindAll(node => !IsPartitioned(node));
        if (connected.Count < Majority || IsPartitioned(process) || HasStoppedApplying(process)) return HealthStatus.Unhealthy;
        if (process is { IsNode: true, IsEnabled: false }) return HealthStatus.Unhealthy;

        var needsAttention = process.IsNode
            ? process.Alarms.Count > 0 || Tolerance < MaxTolerance
            : connected.Count(node => !IsShortOfSpace(node)) < Majority || connected.TrueForAll(HasStoppedApplying);
        return needsAttention ? HealthStatus.Degraded : HealthStatus.Healthy;
    }

    /// <summary>Returns the worst result that the readiness check of a process may have.</summary>
    public HealthStatus GetWorstReadiness(SwarmProcess process) =>
        MustServe && IsWell(process) ? GetBestReadiness(process) : HealthStatus.Unhealthy;

    /// <remarks>A state machine without work does not stall. So this takes the alarms, which have a checker of their own.</remarks>
    private static bool HasStoppedApplying(SwarmProcess process) =>
        process.Has(AlarmKind.StateMachineStalled) || process.Has(AlarmKind.ApplyStopped);

    private static bool IsShortOfSpace(SwarmProcess node) => node.Storage.Space.Value >= DiskSpace.Low;

    private bool IsUnavailable(SwarmProcess node) =>
        !node.IsEnabled || IsPartitioned(node) || IsShortOfSpace(node) || HasStoppedApplying(node);

    private bool IsPartitioned(SwarmProcess process) =>
        process is { IsEnabled: false, IsRunning: false } || process.Has(Faults.Pause) || process.Has(Faults.Partition)
        || (process.Has(Faults.Isolation) && (!process.IsNode || site.Members.Count > 1));
}
