using System.Collections.Generic;
using System.Reflection;

namespace RxRaft.Recording;

/// <summary>The names that journals use for the records of a node's state, their fields and their order.</summary>
/// <remarks>
/// They are part of the journal format and never change, even if the types and properties are renamed: a recorded
/// digest of the state covers them. A new field gets a new row, last in its record, and one in <see cref="AddedFields"/>.
/// </remarks>
internal static class JournalNames
{
    /// <summary>Returns the name of a record type. It distinguishes the cases of a union.</summary>
    public static string GetName(Type record) => FindRow(record).Name;

    /// <summary>Returns the fields of a record type in the order in which they are written.</summary>
    /// <exception cref="NotSupportedException">The record, or one of its fields, has no row here.</exception>
    public static (string Name, PropertyInfo Property)[] GetFields(Type record) =>
        System.Array.ConvertAll(FindRow(record).Fields, field => (field.Name, record.GetProperty(field.Property)!));

    /// <summary>Whether a field is left out: it was added later, and has its default value.</summary>
    public static bool IsOmitted(PropertyInfo field, object? value) =>
        AddedFields.TryGetValue((field.DeclaringType!, field.Name), out var defaultValue) && Equals(defaultValue, value);

    private static Row FindRow(Type record) => NodeStateNames.Rows.GetValueOrDefault(record) ?? RoleNames.Rows.GetValueOrDefault(record)
        ?? throw new NotSupportedException($"{record} cannot be part of a journal: {nameof(JournalNames)} has no row for it");

    internal sealed record Row(string Name, params (string Property, string Name)[] Fields);

    /// <summary>
    /// The fields that older journals lack, with their default values. They are written only with another value, so that the digests
    /// in those journals stay valid. They must be init-only properties, not constructor parameters.
    /// </summary>
    private static readonly Dictionary<(Type Record, string Property), object?> AddedFields = new()
    {
        [(typeof(ClusterConfiguration), nameof(ClusterConfiguration.Metadata))] = ClusterMetadata.Empty,
        [(typeof(NodeState), nameof(NodeState.LastCommandTime))] = MonotonicTime.Zero,
        [(typeof(ClusterMetadata), nameof(ClusterMetadata.FeatureLevel))] = 1,
        [(typeof(NodeInfo), nameof(NodeInfo.MaxFeatureLevel))] = 1,
        [(typeof(NodeInfo), nameof(NodeInfo.FeatureLevelLimit))] = null,
        [(typeof(PendingMembershipChange), nameof(PendingMembershipChange.Address))] = Option<(NodeId, string)>.None,
        [(typeof(IdentityState), nameof(IdentityState.ReplacedVoters))] = Map<NodeId, string>(),
        [(typeof(ClusterMetadata), nameof(ClusterMetadata.AddressChanges))] = Map<NodeId, AddressChange>(),
        [(typeof(MembershipChange.AddLearner), nameof(MembershipChange.AddLearner.Address))] = null,
        [(typeof(MembershipChange.Add), nameof(MembershipChange.Add.Address))] = null,
        [(typeof(NodeInfo), nameof(NodeInfo.Address))] = null,
        [(typeof(ClusterMetadata), nameof(ClusterMetadata.Addresses))] = Map<NodeId, string>(),
        [(typeof(ProtocolSettings), nameof(ProtocolSettings.FeatureLevelLimit))] = null,
        [(typeof(ProtocolSettings), nameof(ProtocolSettings.IdempotencyKeyLifetime))] = ProtocolSettings.Default.IdempotencyKeyLifetime,
        [(typeof(Limits), nameof(Limits.MaxIdempotencyKeys))] = Limits.Default.MaxIdempotencyKeys,
        [(typeof(Payload.Command), nameof(Payload.Command.TimeSincePrevious))] = TimeSpan.Zero,
        [(typeof(Payload.Command), nameof(Payload.Command.Key))] = null,
        [(typeof(NodeState), nameof(NodeState.Identity))] = null,
        [(typeof(CompactionState), nameof(CompactionState.Retry))] = CompactionState.Idle.Retry,
        [(typeof(CompactionState), nameof(CompactionState.Requests))] = CompactionState.Idle.Requests,
        [(typeof(NodeMetadata), nameof(NodeMetadata.AbandonedDisk))] = Option<DiskId>.None,
        [(typeof(NodeState), nameof(NodeState.StateCheck))] = StateCheckState.Initial,
        [(typeof(ProtocolSettings), nameof(ProtocolSettings.StateCheckInterval))] = ProtocolSettings.Default.StateCheckInterval,
        [(typeof(SnapshotPolicy), nameof(SnapshotPolicy.MaxVerifiedBytes))] = SnapshotPolicy.Default.MaxVerifiedBytes,
        [(typeof(SnapshotPolicy), nameof(SnapshotPolicy.MaxCatchUpBytes))] = SnapshotPolicy.Default.MaxCatchUpBytes,
        [(typeof(SnapshotPolicy), nameof(SnapshotPolicy.MinCatchUpBytesPerSecond))] = SnapshotPolicy.Default.MinCatchUpBytesPerSecond,
        [(typeof(SnapshotPolicy), nameof(SnapshotPolicy.CatchUpGracePeriod))] = SnapshotPolicy.Default.CatchUpGracePeriod,
        [(typeof(Role.Leader), nameof(Role.Leader.CatchUps))] = Map<NodeId, CatchUpProgress>(),
        [(typeof(FollowerProgress.Install), nameof(FollowerProgress.Install.Window))] = ChunkWindow.Initial,
        [(typeof(NodeState), nameof(NodeState.Alarms))] = Seq<Alarm>(),
        [(typeof(PendingMembershipChange), nameof(PendingMembershipChange.CheckRound))] = Round.Zero,
        [(typeof(PendingMembershipChange), nameof(PendingMembershipChange.RollbackCause))] = Option<Set<NodeId>>.None,
        [(typeof(NodeState), nameof(NodeState.StateMachine))] = StateMachineStatus.Initial,
        [(typeof(FollowerProgress), nameof(FollowerProgress.Applied))] = default(ApplyProgress),
        [(typeof(LeaderRequests), nameof(LeaderRequests.TransferRetryTimes))] = Map<NodeId, MonotonicTime>(),
        [(typeof(LeaderRequests), nameof(LeaderRequests.LevelCheck))] = null,
        [(typeof(NodeState), nameof(NodeState.IsShuttingDown))] = false,
        [(typeof(NodeState), nameof(NodeState.Failover))] = null,
        [(typeof(NodeInfo), nameof(NodeInfo.ServesLeaseReads))] = null,
        [(typeof(Role.PreCandidate), nameof(Role.PreCandidate.IsEarly))] = false,
        [(typeof(Role.PreCandidate), nameof(Role.PreCandidate.RetryDeadline))] = MonotonicTime.Never,
        [(typeof(Role.Candidate), nameof(Role.Candidate.IsEarly))] = false,
        [(typeof(FollowerProgress.Probe), nameof(FollowerProgress.Probe.AwaitedCommitIndex))] = LogIndex.Zero,
        [(typeof(NodeState), nameof(NodeState.Space))] = SpaceState.Initial,
        [(typeof(Role.Leader), nameof(Role.Leader.FollowersShortOfSpace))] = Set<NodeId>(),
    };
}
