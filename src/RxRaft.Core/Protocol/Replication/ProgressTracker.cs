using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Protocol;

/// <summary>Updates a leader's record of a follower's log: nextIndex and matchIndex.</summary>
/// <remarks>
/// §3.5: "the leader must find the latest log entry where the two logs agree". The search skips whole terms, and never
/// goes back before the follower's match index.
/// </remarks>
internal static class ProgressTracker
{
    /// <summary>Returns the initial progress of a follower. Its log is assumed to be up-to-date.</summary>
    /// <remarks>Replies to the current round or an earlier one are ignored.</remarks>
    public static FollowerProgress CreateInitialProgress(NodeState state, LogIndex nextIndex) =>
        new FollowerProgress.Probe(state.Round, LogIndex.Zero, nextIndex, ProbeRound: state.Round);

    /// <summary>Starts normal replication after the last index at which the logs are known to agree.</summary>
    /// <returns>
    /// A <see cref="FollowerProgress.Replicate"/>. If the leader has already discarded the next entries, a
    /// <see cref="FollowerProgress.Install"/>.
    /// </returns>
    public static FollowerProgress ReplicateAfter(NodeState state, FollowerProgress follower, LogIndex matchIndex) =>
        matchIndex < state.Log.Base.Index
            ? SnapshotInstallation.StartInstall(state, follower)
            : new FollowerProgress.Replicate(follower.LastAnsweredRound, matchIndex, matchIndex.Next)
            {
                AwaitedCommitIndex = GetAwaitedDuringProbe(follower),
            };

    /// <summary>Does <see cref="Replication.SetAwaitedCommitIndex"/> for a follower that is being probed.</summary>
    public static NodeState SetAwaitedDuringProbe(NodeState state, NodeId follower, LogIndex index)
    {
        if (state.Role is not Role.Leader leader) return state;
        if (leader.Followers.Find(follower).Case is not FollowerProgress.Probe probe) return state;

        var updated = probe with { AwaitedCommitIndex = LogIndex.Max(index, probe.AwaitedCommitIndex) };
        return state with { Role = leader with { Followers = leader.Followers.SetItem(follower, updated) } };
    }

    /// <summary>Updates the progress with the result of an AppendEntries request.</summary>
    public static FollowerProgress ApplyReply(NodeState state, FollowerProgress follower, AppendEntriesReply reply)
    {
        var answered = follower with { LastAnsweredRound = reply.Round, Applied = reply.Applied };
        var updated = reply.Result switch
        {
            AppendResult.Success(var matchIndex) => OnSuccess(state, answered, matchIndex),
            // Probe without entries at the match index until the follower accepts entries again.
            AppendResult.Overloaded(var matchIndex) when answered is FollowerProgress.Replicate or FollowerProgress.Probe =>
                ProbeAfter(
                    state, answered with { MatchIndex = LogIndex.Max(matchIndex, answered.MatchIndex) }, LogIndex.Zero),
            AppendResult.Overloaded => answered,
            AppendResult.Conflict(var hint) => OnConflict(state, answered, reply.Round, hint),
            AppendResult.NeverJoined when answered is FollowerProgress.Install => answered,
            // The rest of a window whose first append was refused. A new window for each such reply would multiply the messages.
            AppendResult.NeverJoined when answered is FollowerProgress.Probe probe && reply.Round < probe.ProbeRound => answered,
            // A replay from the first entry could give a different state, because the new member may run a different release.
            AppendResult.NeverJoined when state.Snapshot.LastIncluded.Index > LogIndex.Zero && !SnapshotRepair.IsDamaged(state) =>
                SnapshotInstallation.StartInstall(state, answered),
            AppendResult.NeverJoined => ReplicateAfter(state, answered, LogIndex.Zero),
            AppendResult.StaleTerm or AppendResult.Received => answered,        // no information about the log
        };
        return updated.Applied == reply.Applied ? updated : updated with { Applied = reply.Applied };
    }

    /// <summary>Returns the index of the next entry to send to the follower.</summary>
    public static LogIndex GetNextIndex(FollowerProgress follower) => follower switch
    {
        FollowerProgress.Probe probe => probe.NextIndex,
        FollowerProgress.Replicate replicate => replicate.NextIndex,
        FollowerProgress.Install or FollowerProgress.Excluded => follower.MatchIndex.Next,
    };

    private static FollowerProgress OnSuccess(NodeState state, FollowerProgress follower, LogIndex matchIndex)
    {
        Require(matchIndex <= state.Log.LastIndex, "a follower's match index is not after the leader's last log entry");

        return follower switch
        {
            FollowerProgress.Probe probe => ReplicateAfter(state, probe, LogIndex.Max(matchIndex, probe.MatchIndex)),
            FollowerProgress.Replicate replicate when matchIndex <= replicate.MatchIndex => replicate,
            FollowerProgress.Replicate replicate => replicate with
            {
                MatchIndex = matchIndex,
                NextIndex = LogIndex.Max(replicate.NextIndex, matchIndex.Next),
                InflightAppends = RemoveAcknowledged(replicate.InflightAppends, matchIndex),
            },
            FollowerProgress.Install or FollowerProgress.Excluded => follower,
        };
    }

    private static Seq<InflightAppend> RemoveAcknowledged(Seq<InflightAppend> inflightAppends, LogIndex matchIndex)
    {
        var count = 0;
        while (count < inflightAppends.Count && inflightAppends[count].LastIndex <= matchIndex) count++;
        return inflightAppends.CopyLast(inflightAppends.Count - count);
    }

    /// <summary>
    /// Goes back in the log, but never before the match index. If the follower reports a conflict even there, it has lost
    /// entries that it had acknowledged, and is excluded.
    /// </summary>
    private static FollowerProgress OnConflict(
        NodeState state, FollowerProgress follower, Round answeredRound, LogPosition hint)
    {
        if (follower is FollowerProgress.Install or FollowerProgress.Excluded) return follower;
        if (follower is FollowerProgress.Probe probe && answeredRound < probe.ProbeRound) return follower;

        var matchIndex = follower.MatchIndex;
        var nextIndex = GetNextIndex(follower);
        if (follower is FollowerProgress.Probe && matchIndex > LogIndex.Zero && nextIndex == matchIndex.Next)
            return new FollowerProgress.Excluded(follower.LastAnsweredRound);

        var lastPossibleMatch = state.Log.FindPossibleMatch(hint).Index;
        return ProbeAfter(state, follower, LogIndex.Min(lastPossibleMatch, nextIndex.Previous));
    }

    /// <summary>Checks whether the logs agree up to an index, or at least up to the match index.</summary>
    public static FollowerProgress ProbeAfter(NodeState state, FollowerProgress follower, LogIndex index)
    {
        var previous = LogIndex.Max(index, follower.MatchIndex);
        return previous < state.Log.Base.Index
            ? SnapshotInstallation.StartInstall(state, follower)
            : new FollowerProgress.Probe(
                follower.LastAnsweredRound, follower.MatchIndex, previous.Next, ProbeRound: state.Round.Next)
            {
                AwaitedCommitIndex = GetAwaitedDuringProbe(follower),
            };
    }

    private static LogIndex GetAwaitedDuringProbe(FollowerProgress follower) =>
        follower is FollowerProgress.Probe probe ? probe.AwaitedCommitIndex : LogIndex.Zero;
}
