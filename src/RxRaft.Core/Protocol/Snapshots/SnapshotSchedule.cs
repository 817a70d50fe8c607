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

    /// <summary>Whether the log has a multiple of the size at which a snapshot is due, or most of the memory that it may use.</summary>
    public static bool IsDue(NodeState state, int multiple = 1)
    {
        var policy = state.Settings.Snapshots;
        var entries = (long)(state.LastApplied.Value - state.Snapshot.LastIncluded.Index.Value);
        var bytes = state.AppliedSize - state.Compaction.SizeAtSnapshot;
        var hasMinimum = entries / multiple >= policy.Entries || bytes / multiple >= policy.Bytes;
        var maxBytes = DueShareOfLimit * policy.LogLimit;
        if (state.Snapshot.Size <= LargeSnapshotBytes) return hasMinimum || bytes >= maxBytes;
        if (!hasMinimum && bytes < maxBytes / 2) return false;

        var share = GetShare(state);
        var latest = share * policy.ExpansionFactor * state.Snapshot.Size * multiple;
        var hasPaused = state.Now >= state.Compaction.PauseEnd;
        return bytes >= share * maxBytes || (hasMinimum && bytes >= (hasPaused ? latest / 4 : latest));
    }

    /// <summary>Returns the <see cref="CompactionState.PauseEnd"/> after a snapshot that has just been taken.</summary>
    public static MonotonicTime GetPauseEnd(NodeState state, Snapshot snapshot) => snapshot.Size <= LargeSnapshotBytes
        ? MonotonicTime.Zero
        : state.Now + (state.Now - state.Compaction.StartTime) * (PauseFactor / GetShare(state));

    /// <summary>Returns a number from 0.6 to 1 that differs for each member, so that their snapshots do not coincide.</summary>
    private static double GetShare(NodeState state)
    {
        var members = state.Configuration.MemberSet;
        var rank = members.Fold((Count: 0, state.Self), static (lower, member) =>
            member.Value < lower.Self.Value ? lower with { Count = lower.Count + 1 } : lower).Count;
        return 1 - 0.4 * rank / Math.Max(members.Count, rank + 1);
    }
}
