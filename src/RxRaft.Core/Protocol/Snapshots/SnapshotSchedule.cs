namespace RxRaft.Protocol;

/// <summary>Decides when the log has grown enough for the next snapshot.</summary>
/// <remarks>§5.1.2: a snapshot costs in proportion to the state, so a large state must wait for a long log.</remarks>
internal static class SnapshotSchedule
{
    /// <summary>A smaller snapshot takes milliseconds, so its size need not count.</summary>
    private const long LargeSnapshotBytes = 1 << 20;

    /// <summary>The pause after a large snapshot, as a multiple of its duration.</summary>
    private const int PauseFactor = 9;

    /// <summary>The part of the log's limit at which a snapshot starts. The rest is for the entries that arrive during it.</summary>
    private const double DueShareOfLimit = 0.75;

    /// <summary>A longer wait for a follower that may be dead would take too much memory.</summary>
    private const long MaxMultipliedBytes = 64 << 20;

    private const double MinShare = 0.6;

    /// <summary>A shorter log is not worth an early snapshot.</summary>
    private const int MinEarlyEntries = 5_000, MinEarlyBytes = 4 << 20;

    private static readonly TimeSpan EarlyInterval = TimeSpan.FromSeconds(10);

    /// <summary>Whether the log has a multiple of the size at which a snapshot is due, or most of the memory that it may use.</summary>
    public static bool IsDue(NodeState state, int multiple = 1)
    {
        var policy = state.Options.Snapshots;
        var entries = (long)(state.LastApplied.Value - state.Snapshot.LastIncluded.Index.Value);
        var bytes = state.AppliedSize - state.Compaction.SizeAtSnapshot;
        var maxBytes = DueShareOfLimit * policy.LogLimit;
        var isEarly = multiple == 1 && IsDueEarly(state, entries, bytes);
        var dueBytes = Math.Max(policy.Bytes, Math.Min((double)multiple * policy.Bytes, MaxMultipliedBytes));
        var ofPolicy = Math.Max((double)entries / policy.Entries / multiple, bytes / dueBytes);
        var progress = isEarly ? 1 : ofPolicy;
        if (state.Snapshot.Size <= LargeSnapshotBytes) return progress >= 1 || bytes >= maxBytes;
        if (progress < MinShare && bytes < MinShare * maxBytes) return false;

        var share = GetShare(state);
        var hasMinimum = progress >= share;
        var latest = share * policy.ExpansionFactor * state.Snapshot.Size * multiple;
        var hasPaused = state.Now >= state.Compaction.PauseEnd;
        var pauses = ofPolicy >= share ? CountPauses(state) : 1;
        return bytes >= share * maxBytes || (hasMinimum && bytes >= (hasPaused ? latest / 4 / pauses : latest));
    }

    /// <summary>Returns the <see cref="CompactionState.PauseEnd"/> after a snapshot that has just been taken or restored.</summary>
    public static MonotonicTime GetPauseEnd(NodeState state, Snapshot snapshot) => snapshot.Size <= LargeSnapshotBytes
        ? MonotonicTime.Zero
        : state.Now + (state.Now - state.Compaction.StartTime) * (PauseFactor / GetShare(state));

    /// <summary>Returns how many times the last snapshot and its pause fit into the time since its start; at least 1.</summary>
    /// <remarks>
    /// The more they are, the cheaper another snapshot is, and a shorter log is enough for it. So a state that is large but quick to write,
    /// such as a table, does not collect a log whose replay takes many times as long as its snapshot.
    /// </remarks>
    private static double CountPauses(NodeState state)
    {
        var (start, end) = (state.Compaction.StartTime, state.Compaction.PauseEnd);
        return end > start ? Math.Max(1, (state.Now - start) / (end - start)) : 1;
    }

    /// <summary>The policy's limits keep snapshots rare at high rates. At lower ones, a long log would only take memory.</summary>
    private static bool IsDueEarly(NodeState state, long entries, long bytes)
    {
        var policy = state.Options.Snapshots;
        var isLongEnough = entries >= Math.Max(MinEarlyEntries, policy.Entries / 10) || bytes >= Math.Max(MinEarlyBytes, policy.Bytes / 10);
        var age = state.Now - state.Compaction.StartTime;
        return isLongEnough && age >= EarlyInterval && age * GetShare(state) >= EarlyInterval;
    }

    /// <summary>Returns a number from 0.6 to 1 that differs for each member, so that their snapshots do not coincide.</summary>
    private static double GetShare(NodeState state)
    {
        var members = state.Configuration.MemberSet;
        var rank = members.Fold((Count: 0, state.Self), static (lower, member) =>
            member.Value < lower.Self.Value ? lower with { Count = lower.Count + 1 } : lower).Count;
        return 1 - (1 - MinShare) * rank / Math.Max(members.Count, rank + 1);
    }
}
