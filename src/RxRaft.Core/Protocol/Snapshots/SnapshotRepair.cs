using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Replaces a damaged snapshot by a newer one: from the node's memory if that can be trusted, otherwise from the leader.</summary>
/// <remarks>
/// Both are the usual ways of §5.1, so the damaged file stays until the new one is durable, and term, vote and later entries are kept.
/// The new snapshot is always at a later entry, because a follower must never combine chunks of two files.
/// </remarks>
internal static class SnapshotRepair
{
    /// <summary>Records the damage, and raises or ends its alarms.</summary>
    public static Transition OnDamageChanged(NodeState state, DamagedFiles damage)
    {
        var snapshotAlarm = damage.Snapshot.Map(snapshot =>
            $"{snapshot.Problem}. {state.Self} repairs it by itself. If this alarm stays, transfer the leadership to another node; "
            + $"if it still stays, replace {state.Self}");
        var logAlarm = damage.Log.Map(problem =>
            $"{problem}. {state.Self} still works, but could not start again: replace it before you restart any other node");

        return (state with { Compaction = state.Compaction with { Damaged = damage.Snapshot.Map(snapshot => snapshot.LastIncluded) } })
            .SetAlarm(AlarmKind.SnapshotDamaged, snapshotAlarm)
            .Then(AlarmExtensions.SetAlarm, AlarmKind.LogDamaged, logAlarm);
    }

    /// <summary>Whether the node's current snapshot is damaged.</summary>
    public static bool IsDamaged(NodeState state) =>
        state.Compaction.Damaged.Is(state.Snapshot.LastIncluded);

    /// <summary>Whether the node needs the leader's snapshot. It then commits nothing, because only a later one can be installed.</summary>
    public static bool AwaitsLeader(NodeState state) =>
        IsDamaged(state) && (state.HasAlarm(AlarmKind.ApplyStopped) || state.HasAlarm(AlarmKind.StateDiverged));

    /// <summary>Returns the <see cref="RaftMessage.AppendEntriesReply.AwaitedSnapshotIndex"/> of a follower.</summary>
    /// <remarks>A follower with nothing newer in its memory asks, too. In an idle cluster, that makes the leader append an entry.</remarks>
    public static LogIndex GetAwaitedIndex(NodeState state) =>
        AwaitsLeader(state) || (IsDamaged(state) && state.CommitIndex == state.Snapshot.LastIncluded.Index)
            ? state.CommitIndex.Next
            : LogIndex.Zero;

    /// <summary>Continues to repair a damaged snapshot from the state in memory.</summary>
    public static Transition AfterStep(NodeState state) =>
        IsDamaged(state) && !AwaitsLeader(state) ? PrepareSnapshot(state, state.Snapshot.LastIncluded.Index.Next) : state.ToTransition();

    /// <summary>Sends a snapshot that includes an index to a follower that has asked for it, as soon as there is one.</summary>
    /// <remarks>A leader whose state differs from that of the majority sends none: the follower's state may be right.</remarks>
    public static Transition OnSnapshotAwaited(NodeState state, NodeId follower, LogIndex index)
    {
        var progress = (state.Role as Leader)?.Followers.Find(follower).Case as FollowerProgress;
        if (progress is not (FollowerProgress.Replicate or FollowerProgress.Probe)) return state.ToTransition();
        if (!state.Configuration.GetQuorumValue(voter => !state.StateCheck.Different.Contains(voter))) return state.ToTransition();
        if (state.Snapshot.LastIncluded.Index < index) return PrepareSnapshot(state, index);
        if (IsDamaged(state)) return state.ToTransition();

        return state.WithReason(new Reason.SnapshotNeeded(follower, state.Snapshot.LastIncluded))
            .Then(SnapshotInstallation.SendChunks, follower, SnapshotInstallation.StartInstall(state, progress));
    }

    /// <summary>Starts a snapshot that includes an index. A leader whose log ends before it first appends an entry.</summary>
    private static Transition PrepareSnapshot(NodeState state, LogIndex index)
    {
        if (state.Log.LastIndex < index) return StateChecks.StartCheck(state);

        var mustWait = state.LastApplied < index || state.Compaction.SnapshotInProgress.IsSome || state.HasAlarm(AlarmKind.ApplyStopped)
            || Compaction.IsBackingOff(state, isUrgent: true) || (CatchUp.KeepsSnapshot(state) && !IsDamaged(state));
        return mustWait ? state.ToTransition() : Compaction.StartSnapshot(state);
    }
}
