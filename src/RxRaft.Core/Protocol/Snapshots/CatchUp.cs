using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Keeps the snapshot that a follower is receiving, and the log after it, until the follower has caught up.</summary>
/// <remarks>
/// §5.1. A storage has one current snapshot, so the leader takes no newer one during the transfer. Afterwards it takes snapshots again,
/// but keeps the entries that the follower lacks. It keeps nothing for a follower that is too slow, too far behind or whose log is
/// full, or while its own disk is short of space. Safety does not depend on any of this.
/// </remarks>
internal static class CatchUp
{
    /// <summary>Starts to keep data for a follower when it acknowledges its first bytes, which shows that it runs.</summary>
    public static Leader RecordReply(NodeState state, Leader leader, NodeId follower, RaftMessage.InstallSnapshotReply reply)
    {
        if (reply.ReceivedBytes == 0 || leader.CatchUps.ContainsKey(follower)) return leader;

        var started = new CatchUpProgress(
            reply.ReceivedBytes, LogIndex.Zero, state.Options.Snapshots.CatchUpGracePeriod, TimeSpan.Zero, IsAbandoned: false);
        return leader with { CatchUps = leader.CatchUps.Add(follower, started) };
    }

    /// <summary>Checks the rate and the backlog of each follower that is catching up. Called with each heartbeat.</summary>
    public static Transition CheckProgress(NodeState state) =>
        state.Role is Leader { CatchUps.IsEmpty: false } leader
            ? leader.CatchUps.Fold(
                state.ToTransition(), static (transition, follower, before) => transition.Then(CheckProgress, follower, before))
            : state.ToTransition();

    /// <summary>Whether the next snapshot must wait, because it would restart a transfer that makes progress.</summary>
    public static bool KeepsSnapshot(NodeState state) =>
        GetAwaitedFollowers(state).Exists(follower => follower is FollowerProgress.Install);

    /// <summary>Lowers the index up to which entries are removed, so that the followers that are catching up can continue.</summary>
    public static LogIndex LimitCompaction(NodeState state, LogIndex index) =>
        GetAwaitedFollowers(state).Filter(follower => follower is FollowerProgress.Probe or FollowerProgress.Replicate)
            .Fold(index, (lowest, follower) => LogIndex.Min(lowest, GetLastUnneededIndex(state, follower)));

    /// <summary>Whether a healthy follower lacks entries that an erasure removes. A snapshot would lack its results.</summary>
    public static bool AwaitsErasedEntries(NodeState state, LogIndex erasure) =>
        erasure > state.Snapshot.ErasureIndex && state.Role is Leader leader && leader.Followers.Exists((id, follower) =>
            follower is FollowerProgress.Replicate && follower.MatchIndex < erasure
            && !SpaceShortage.IsSilent(state, leader, id) && !SpaceShortage.IsUnfit(SpaceShortage.GetReported(leader, id)));

    private static Seq<FollowerProgress> GetAwaitedFollowers(NodeState state) =>
        state is { Role: Leader { CatchUps.IsEmpty: false } leader, Space.IsShort: false }
            ? toSeq(leader.CatchUps.Filter(catchUp => !catchUp.IsAbandoned).Keys)
                .Filter(follower => !SpaceShortage.IsOfLog(SpaceShortage.GetReported(leader, follower)))
                .Choose(follower => leader.Followers.Find(follower))
            : [];

    private static Transition CheckProgress(NodeState state, NodeId id, CatchUpProgress before)
    {
        var (leader, policy) = ((Leader)state.Role, state.Options.Snapshots);

        // A follower that is up to date may still be restoring the snapshot, and refuse entries later. So the record stays for a while.
        if (leader.Followers.Find(id).Case is not (FollowerProgress follower and not FollowerProgress.Excluded)
            || before.UpToDateFor >= policy.CatchUpGracePeriod)
            return (state with { Role = leader with { CatchUps = leader.CatchUps.Remove(id) } }).ToTransition();

        var neededBytes = state.Log.Size - state.Log.GetSizeUpTo(GetLastUnneededIndex(state, follower));
        var isOverBudget = neededBytes > policy.MaxCatchUpBytes || neededBytes / 2 > policy.LogLimit;
        var isUpToDate = follower is FollowerProgress.Replicate replicate && replicate.NextIndex > state.CommitIndex;
        var credit = isOverBudget ? TimeSpan.Zero : isUpToDate ? policy.CatchUpGracePeriod : GetCredit(state, follower, before);
        var after = new CatchUpProgress(
            GetReceivedBytes(follower), follower.MatchIndex, credit,
            isUpToDate ? before.UpToDateFor + state.Options.HeartbeatInterval : TimeSpan.Zero,
            IsAbandoned: before.IsAbandoned ? credit < policy.CatchUpGracePeriod : credit == TimeSpan.Zero);

        var updated = state with { Role = leader with { CatchUps = leader.CatchUps.SetItem(id, after) } };
        return after.IsAbandoned && !before.IsAbandoned
            ? updated.WithReason(new Reason.CatchUpAbandoned(id, neededBytes, isOverBudget))
            : updated.ToTransition();
    }

    private static TimeSpan GetCredit(NodeState state, FollowerProgress follower, CatchUpProgress before)
    {
        var (policy, log) = (state.Options.Snapshots, state.Log);
        var snapshotBytes = Math.Max(0, GetReceivedBytes(follower) - before.ReceivedBytes);
        var entryBytes = log.GetSizeUpTo(LogIndex.Max(follower.MatchIndex, log.Base.Index))
            - log.GetSizeUpTo(LogIndex.Max(before.MatchIndex, log.Base.Index));
        var earnedTicks = (double)(snapshotBytes + entryBytes) / policy.MinCatchUpBytesPerSecond * TimeSpan.TicksPerSecond;
        var ticks = (before.Credit - state.Options.HeartbeatInterval).Ticks + earnedTicks;
        return ticks >= policy.CatchUpGracePeriod.Ticks ? policy.CatchUpGracePeriod : TimeSpan.FromTicks((long)Math.Max(0, ticks));
    }

    private static long GetReceivedBytes(FollowerProgress follower) => (follower as FollowerProgress.Install)?.ReceivedBytes ?? 0;

    private static LogIndex GetLastUnneededIndex(NodeState state, FollowerProgress follower) =>
        follower is FollowerProgress.Install ? state.Snapshot.LastIncluded.Index : LogIndex.Max(follower.MatchIndex, state.Log.Base.Index);
}
