namespace RxRaft.Protocol;

/// <summary>Takes snapshots of the node's own state machine, and removes old entries from the log.</summary>
/// <remarks>
/// §5.1. Each node decides for itself when to take a snapshot. <see cref="SnapshotInstallation"/> sends snapshots to
/// followers.
/// </remarks>
internal static class Compaction
{
    private static readonly Backoff RetryBackoff = new(Min: TimeSpan.FromSeconds(1), Max: TimeSpan.FromMinutes(1));
    private static readonly TimeSpan MaxUrgentRetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>Entries wait for a snapshot at most this long. Then the cluster tries to do without the node.</summary>
    private static readonly TimeSpan MaxSnapshotWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan MaxSnapshotDuration = TimeSpan.FromMinutes(10);

    /// <summary>Records how far the state machine has applied the log, and takes a snapshot if one is due.</summary>
    public static Transition OnApplied(NodeState state, LogIndex index)
    {
        Require(index <= state.CommitIndex, "only committed entries are applied");
        if (index <= state.LastApplied) return state.ToTransition();

        var applied = RecordApplied(state, index);
        var running = state.Alarms.IsEmpty ? applied.ToTransition() : applied.ClearAlarm(AlarmKind.ApplyStopped);
        var snapshotIndex = state.Snapshot.LastIncluded.Index;
        var isRestored = state.LastApplied < snapshotIndex && snapshotIndex <= index;
        return (isRestored ? running.Then(OnRestored) : running).Then(TakeSnapshotIfDue);
    }

    /// <summary>Records how far the state machine has applied the log.</summary>
    public static NodeState RecordApplied(NodeState state, LogIndex index) =>
        index <= state.LastApplied ? state : state with { LastApplied = index, AppliedSize = GetAppliedSize(state, index) };

    /// <summary>
    /// Removes the entries that a new snapshot replaces, except for some that slightly slower followers may still need.
    /// </summary>
    /// <remarks>Ignores the snapshot if the node has installed a newer one from the leader meanwhile.</remarks>
    public static Transition OnSnapshotTaken(NodeState state, Snapshot snapshot) =>
        state.ClearAlarm(AlarmKind.SnapshotFailed).Then(CompactLog, snapshot);

    /// <summary>Keeps the log and raises an alarm. The delay before the next attempt doubles with each failure.</summary>
    public static Transition OnSnapshotFailed(NodeState state, string problem)
    {
        var delay = state.Compaction.Retry.Match(retry => RetryBackoff.GetDelayAfter(retry.Delay), () => RetryBackoff.Min);
        return (state with { Compaction = state.Compaction with { SnapshotInProgress = None, Retry = (state.Now + delay, delay) } })
            .RaiseAlarm(AlarmKind.SnapshotFailed, $"A snapshot was discarded, and the log grows until one succeeds: {problem}");
    }

    /// <summary>Whether new entries must wait, because the log has become full before the running snapshot has ended.</summary>
    /// <remarks>
    /// They would need memory twice: in the log, and for the old values that they replace, which the snapshot keeps. Unlike in
    /// <see cref="SpaceShortage.IsLogFull"/>, entries before the last snapshot do not count: they are kept for a slow follower.
    /// </remarks>
    public static bool MustEntriesWait(NodeState state) =>
        state.Compaction.SnapshotInProgress.IsSome && !state.HasAlarm(AlarmKind.SnapshotFailed)
        && ReachesLimitAfter(state, state.Log.Base.Index)       // a quick check first: the next line adds up thousands of entries
        && ReachesLimitAfter(state, state.Snapshot.LastIncluded.Index);

    /// <summary>Starts a snapshot that is due after a failure, an upgrade or an erasure, and limits the time of a running one.</summary>
    /// <remarks>
    /// Such a snapshot must not wait for applied entries: an idle node, or one with a full disk, gets none. It needs no deadline of its
    /// own, because every node takes a step at least once in an election timeout.
    /// </remarks>
    public static Transition AfterStep(NodeState state, NodeState before)
    {
        var mayBeOverdue = before.Compaction.Retry.IsSome || RequiresSnapshot(before, before.Configuration);
        return mayBeOverdue ? TakeSnapshotIfDue(state).Then(LimitDuration) : LimitDuration(state);
    }

    /// <summary>Lets the pause between snapshots also follow a restore, which costs about as much as a snapshot.</summary>
    /// <remarks>Otherwise a restarted node would write its whole state just when a rollout stops the next one.</remarks>
    private static Transition OnRestored(NodeState state)
    {
        var pauseEnd = SnapshotSchedule.GetPauseEnd(state, state.Snapshot);
        return WarnIfUnverified(state with { Compaction = state.Compaction with { PauseEnd = pauseEnd } }, previousSize: 0);
    }

    private static bool ReachesLimitAfter(NodeState state, LogIndex index) =>
        state.Log.Size - state.Log.GetSizeUpTo(index) >= state.Options.Snapshots.LogLimit;

    /// <summary>Raises the alarm for a running snapshot that takes too long. A serializer that hangs also ends all digests.</summary>
    private static Transition LimitDuration(NodeState state) =>
        state.Compaction.SnapshotInProgress.IsNone ? state.ToTransition()
        : MustEntriesWait(state) ? LimitWait(state)
        : state.Now - state.Compaction.StartTime <= MaxSnapshotDuration || state.HasAlarm(AlarmKind.SnapshotFailed) ? state.ToTransition()
        : state.RaiseAlarm(AlarmKind.SnapshotFailed, TextFormat.Invariant(
            $"A snapshot has not ended after {MaxSnapshotDuration.TotalMinutes} min: check the disk and the serializer"));

    /// <summary>Limits the wait of entries. The snapshot then counts as failed until it ends: see <see cref="SpaceShortage"/>.</summary>
    private static Transition LimitWait(NodeState state) =>
        state.Compaction.WaitStart.Case is not MonotonicTime start
            ? (state with { Compaction = state.Compaction with { WaitStart = state.Now } }).ToTransition()
        : state.Now - start <= MaxSnapshotWait ? state.ToTransition()
        : state.RaiseAlarm(AlarmKind.SnapshotFailed, TextFormat.Invariant(
            $"The log has been full for {MaxSnapshotWait.TotalSeconds} s, but a snapshot runs: check the disk, or raise MaxLogBytes"));

    private static Transition CompactLog(NodeState state, Snapshot snapshot)
    {
        var pauseEnd = SnapshotSchedule.GetPauseEnd(state, snapshot);
        var idle = state with { Compaction = state.Compaction with { SnapshotInProgress = None, Retry = None, PauseEnd = pauseEnd } };
        if (state.StateCheck.IsOutvoted) return idle.ToTransition();        // only the log can still give the right state
        if (snapshot.LastIncluded.Index <= state.Snapshot.LastIncluded.Index)
            return idle.WithReason(
                new Reason.SnapshotIgnored(state.Self, snapshot.LastIncluded, state.Snapshot.LastIncluded.Index));

        Require(snapshot.LastIncluded.Index <= state.CommitIndex, "a snapshot contains only committed entries");
        var trailingEntries = (ulong)state.Options.Snapshots.TrailingEntries;
        var lastIncluded = snapshot.LastIncluded.Index;
        var lastRemoved = new LogIndex(lastIncluded.Value > trailingEntries ? lastIncluded.Value - trailingEntries : 0);
        lastRemoved = LogIndex.Max(lastRemoved, state.Log.Base.Index);
        var minRemovedSize = state.Log.GetSizeUpTo(lastIncluded) - state.Options.Snapshots.GetMaxTrailingBytes(snapshot.Size);
        lastRemoved = BinarySearch.FindLast(lastRemoved, lastIncluded, index => state.Log.GetSizeUpTo(index.Previous) < minRemovedSize);

        // A new member must get the snapshot instead of commands of an earlier level: its program may no longer have their rules.
        if (IsAboveSnapshotLevel(state, snapshot.Configuration))
            lastRemoved = LogIndex.Max(lastRemoved, state.Log.FindFirstIndexAt(snapshot.Configuration.Metadata.UpgradeCount));

        // Erased entries are not kept for any follower.
        var newBase = LogIndex.Max(CatchUp.LimitCompaction(state, lastRemoved), snapshot.ErasureIndex);
        var log = state.Log.WithSnapshot(snapshot, state.Log.PositionAt(newBase));
        var droppedEntries = newBase.Value - state.Log.Base.Index.Value;

        return (idle with { Log = log })
            .WithReason(new Reason.LogCompacted(snapshot.LastIncluded, snapshot.Size, droppedEntries))
            .Then(WarnIfUnverified, state.Snapshot.Size)
            .Then(SnapshotInstallation.OnLogCompacted);
    }

    /// <summary>Starts a snapshot if the policy, an upgrade or an erasure requires one, or if it is time to retry a failed one.</summary>
    public static Transition TakeSnapshotIfDue(NodeState state)
    {
        var compaction = state.Compaction;
        if (compaction.SnapshotInProgress.IsSome) return state.ToTransition();

        if (state.LastApplied <= state.Snapshot.LastIncluded.Index) return state.ToTransition();

        var applied = state.Log.ConfigurationAt(state.LastApplied);
        var isRequired = RequiresSnapshot(state, applied) && !CatchUp.AwaitsErasedEntries(state, applied.Metadata.ErasureIndex);
        var isDue = compaction.Retry.IsSome
            ? !IsBackingOff(state, isUrgent: SpaceShortage.IsLogFull(state))
            : SnapshotSchedule.IsDue(state) || state.Space.NeedsSnapshot || isRequired;
        if (!isDue || CatchUp.KeepsSnapshot(state) || state.HasAlarm(AlarmKind.ApplyStopped)) return state.ToTransition();

        // A newer snapshot makes a running installation start again. So wait also for a follower that is slow or has not
        // answered yet, but only until four times the usual amount has been applied, or 64 MiB if the usual amount is below that.
        if (IsSendingSnapshot(state) && !SnapshotSchedule.IsDue(state, multiple: 4) && !state.Space.IsShort && !isRequired)
            return state.ToTransition();

        // A snapshot must contain the configuration. A new member has none before it receives the entry that adds it.
        return state.Log.ConfigurationAt(state.CommitIndex).IsEmpty ? state.ToTransition() : StartSnapshot(state);
    }

    /// <summary>Whether it is too early to try again after a failed snapshot.</summary>
    /// <param name="isUrgent">Whether a node needs the snapshot to work. It must not wait for a minute if the disk has room.</param>
    public static bool IsBackingOff(NodeState state, bool isUrgent)
    {
        if (state.Compaction.Retry.Case is not (MonotonicTime retryAt, TimeSpan delay) || state.Now >= retryAt) return false;

        var sinceFailure = delay - (retryAt - state.Now);
        return !isUrgent || state.Space.IsShort || sinceFailure < MaxUrgentRetryDelay;
    }

    /// <summary>Starts a snapshot of all committed entries, unless the state is unchecked or wrong.</summary>
    /// <remarks>No other snapshot may be in progress.</remarks>
    public static Transition StartSnapshot(NodeState state)
    {
        if (StateChecks.IsReplayPending(state) || state.StateCheck.IsOutvoted) return state.ToTransition();

        // The state machine's queue already contains all entries up to the commit index. So the snapshot includes them.
        var lastIncluded = state.Log.PositionAt(state.CommitIndex);
        var takeSnapshot = new Effect.TakeSnapshot(lastIncluded, state.Log.ConfigurationAt(lastIncluded.Index));
        return new(
            state with
            {
                Compaction = state.Compaction with
                {
                    SnapshotInProgress = lastIncluded,
                    SizeAtSnapshot = state.AppliedSize,
                    StartTime = state.Now,
                    WaitStart = None,
                },
                Space = state.Space with { NeedsSnapshot = false },
            },
            Seq1<Effect>(takeSnapshot), Seq1<Reason>(new Reason.SnapshotStarted(lastIncluded)));
    }

    /// <summary>Warns of a snapshot that is too large to be verified, after a restore or when the state has outgrown the limit.</summary>
    private static Transition WarnIfUnverified(NodeState state, long previousSize)
    {
        var (limit, size) = (state.Options.Snapshots.MaxVerifiedBytes, state.Snapshot.Size);
        return limit > 0 && size > limit && previousSize <= limit
            ? state.WithReason(new Reason.SettingsWarning(TextFormat.Invariant(
                $"Snapshots.MaxVerifiedBytes is {limit}, but a snapshot has {size} bytes: larger states are not verified")))
            : state.ToTransition();
    }

    /// <remarks>A later program may drop the old level, and must then find nothing of it that it needs to read.</remarks>
    private static bool RequiresSnapshot(NodeState state, ClusterConfiguration configuration) =>
        IsAboveSnapshotLevel(state, configuration) || configuration.Metadata.ErasureIndex > state.Snapshot.ErasureIndex;

    private static bool IsAboveSnapshotLevel(NodeState state, ClusterConfiguration configuration) =>
        configuration.Metadata.UpgradeCount > state.Snapshot.Configuration.Metadata.UpgradeCount;

    private static bool IsSendingSnapshot(NodeState state) =>
        state.Role is Role.Leader leader && leader.Followers.Values.Exists(follower => follower is FollowerProgress.Install);

    private static long GetAppliedSize(NodeState state, LogIndex index)
    {
        if (index == state.Log.LastIndex) return state.Log.Size;
        if (state.LastApplied < state.Log.Base.Index)
            return state.Log.GetSizeUpTo(LogIndex.Max(index, state.Log.Base.Index));

        return state.AppliedSize + state.Log.EntriesBetween(state.LastApplied, index).Size;
    }
}
