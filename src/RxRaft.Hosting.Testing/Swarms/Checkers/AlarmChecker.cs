using RxRaft.Coordination;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Checks at all times that each node has the alarms that its machine calls for, and loses them with their cause.</summary>
/// <remarks>Without this checker, one report could stand in for another, and a remedy could hide an alarm that never ends.</remarks>
internal sealed class AlarmChecker(Site site)
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1), UnreachableTime = TimeSpan.FromMinutes(1);
    private static readonly AlarmKind[] Kinds =
        [.. AlarmKind.BuiltIn, WorkerAlarms.PartitionsUnserved, WorkerAlarms.JobOverdue, WorkerAlarms.JobFailing];

    /// <summary>The number of samples in a row in which an alarm was wrong. A pause of the process does not count.</summary>
    private readonly Dictionary<(SwarmProcess Node, int Start, AlarmKind Kind, bool IsRaised), int> mistakes = [];

    /// <summary>When each node was last seen outside the voters. A node with a new disk knows no members until it has joined.</summary>
    private readonly Dictionary<SwarmProcess, TimeSpan> outsideAt = [];

    private TimeSpan nextSample;

    public void Tick()
    {
        if (site.Cluster.ProtocolTime < nextSample) return;

        nextSample = site.Cluster.ProtocolTime + SampleInterval;
        foreach (var node in site.Members.Where(node => node is { RunningNode: not null, IsEnabled: true, IsPaused: false }))
        {
            var state = site.Cluster.GetState(node.Node);
            if (!state.IsVoter) outsideAt[node] = site.Cluster.ProtocolTime;
            foreach (var kind in Kinds)
            {
                var isRaised = state.HasAlarm(kind);
                Record(node, kind, isRaised, isWrong: isRaised ? !IsPossible(kind, node, state) : IsDue(kind, node, state));
            }
        }
    }

    /// <summary>For how many seconds an alarm may be missing, or may outlast its cause.</summary>
    private static int GetLimit(AlarmKind kind) => kind == AlarmKind.WallClockDisagrees ? 45 : 10;

    /// <summary>A snapshot reaches the state machine only after the writes before it. Until then, only the disk is stalled.</summary>
    private static bool WaitsForDisk(SwarmProcess node) =>
        node.Storage.CurrentWriteDuration > SampleInterval && node.RunningNode!.Machines.Progress.CurrentWork is null;

    private bool WasPaused(SwarmProcess node) => site.Incidents.Exists(incident =>
        incident.Target == node && (incident.Fault == Faults.Pause || incident.Fault == Faults.Suspend));

    private bool IsDue(AlarmKind kind, SwarmProcess node, NodeState state) => kind.Name switch
    {
        nameof(AlarmKind.LowDiskSpace) => node.Storage.Space.Value >= DiskSpace.Low,
        nameof(AlarmKind.SnapshotFailed) => node.Storage is { HasRefusedSnapshot: true, Space.Value: DiskSpace.Exhausted },
        nameof(AlarmKind.SnapshotDamaged) => node.Storage is { HasFoundDamagedSnapshot: true, ExtraLatency.Ticks: 0 },
        nameof(AlarmKind.WritesStalled) => node.Storage.CurrentWriteDuration > state.StorageStallTimeout / 2,
        nameof(AlarmKind.TimeoutsTooShort) =>
            node.Storage.SlowWriteCount >= 5 && state.Options.MinElectionTimeout <= TimeSpan.FromSeconds(2),
        nameof(AlarmKind.StateMachineStalled) => node.Has(Faults.StalledApply) && state.LastApplied < state.CommitIndex
            && state.StateMachine.Stall.ForAll(work => !work.IsExpected) && !state.HasAlarm(AlarmKind.ApplyStopped)
            && !WaitsForDisk(node),
        nameof(AlarmKind.MemberUnreachable) => node.Uptime > UnreachableTime && !WasPaused(node)
            && site.Cluster.ProtocolTime - outsideAt.GetValueOrDefault(node) > UnreachableTime
            && site.Members.Exists(other => other.Downtime > UnreachableTime && state.Configuration.IsVoter(other.Node)),

        // The alarm ends when a majority has joined, but the pause ends only with a further write.
        nameof(AlarmKind.RestoreUnconfirmed) => state is { IsServicePaused: true, Role: Role.Leader } && !WaitsForDisk(node),
        _ => false,
    };

    private bool IsPossible(AlarmKind kind, SwarmProcess node, NodeState state) => kind.Name switch
    {
        nameof(AlarmKind.LowDiskSpace) => IsDue(kind, node, state),
        nameof(AlarmKind.SnapshotDamaged) => node.Storage.IsSnapshotDamaged,
        nameof(AlarmKind.LogDamaged) => node.Storage.IsLogDamaged,
        nameof(AlarmKind.WritesStalled) =>
            site.Incidents.Exists(incident => incident.IsActive || incident.OverAt > site.Cluster.ProtocolTime),
        nameof(AlarmKind.StateMachineStalled) => site.Cluster.IsPausedOrFrozen(node.Node) || site.Has(Faults.Burst),
        nameof(AlarmKind.WallClockDisagrees) =>
            !node.IsHealthy || 2 * site.Members.Count(member => member.IsHealthy) <= site.Members.Count,
        nameof(AlarmKind.OutboxStuck) or nameof(AlarmKind.OutboxPaused) => state.Role is Role.Leader,
        nameof(WorkerAlarms.PartitionsUnserved) or nameof(WorkerAlarms.JobOverdue) or nameof(WorkerAlarms.JobFailing) =>
            state.Role is Role.Leader,
        nameof(AlarmKind.TimerStuck) => state.Role is Role.Leader || node.Has(Faults.StalledApply),
        nameof(AlarmKind.StateDiverged) => site.Incidents.Exists(incident => incident.Fault.Alarms.Contains(kind)),
        _ => true,
    };

    private void Record(SwarmProcess node, AlarmKind kind, bool isRaised, bool isWrong)
    {
        var key = (node, node.StartCount, kind, isRaised);
        mistakes.Remove(key with { isRaised = !isRaised });
        mistakes.Remove(key, out var seconds);
        if (!isWrong) return;

        mistakes[key] = seconds + 1;
        if (seconds < site.Slowness * GetLimit(kind)) return;

        var (rule, detail) = isRaised
            ? ($"{kind} has a cause", $"{node} has said for {seconds} s: {node.Alarms.First(alarm => alarm.Kind == kind).Message}")
            : ($"{kind} is raised", $"{node} has had its cause for {seconds} s");
        site.Trace.Fail(RuleKind.Monitoring, rule, detail);
    }
}
