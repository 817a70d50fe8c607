using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Log replication at the follower: handles AppendEntries and replies to it.</summary>
/// <remarks>§3.5. <see cref="Replication"/> is the leader's part.</remarks>
internal static class FollowerReplication
{
    /// <summary>Appends the leader's entries, if the log contains the entry directly before them.</summary>
    /// <param name="state">A node in the request's term.</param>
    /// <returns>Exactly one reply with a result. With a slow storage, a receipt precedes it.</returns>
    public static Transition OnAppendEntries(NodeState state, NodeId leader, AppendEntries request)
    {
        Require(request.Term == state.CurrentTerm);

        state = Availability.RecordAppend(state, request);
        var follower = FollowLeader(SpaceShortage.RecordAppend(state, request), leader, request.Round);
        if (state.Storage.IsSlow) follower = follower.Then(SlowStorage.SendReceipt);

        return HasNoData(state) && request.Entries.IsEmpty
                ? follower.Then(Reply, leader, request, new AppendResult.NeverJoined())
            : !state.Log.Contains(request.PrevLog)
                ? follower.Then(ReplyConflict, leader, request)
            : IsOverloaded(state) || Compaction.MustEntriesWait(state) || SpaceShortage.RefusesAppends(follower.State)
                ? follower.Then(ReplyOverloaded, leader, request)
            : follower.Then(AcceptEntries, leader, request);
    }

    /// <summary>Records contact with the leader of the current term, and becomes its follower.</summary>
    public static Transition FollowLeader(NodeState state, NodeId leader, Round round)
    {
        Require(state.LeaderId.IsNone || state.LeaderId.Is(leader), "Election Safety: at most one leader in a term");

        var isKnownLeader = state.Role is Follower { LeaderId.IsSome: true };
        var isSameTerm = state.LastLeaderTerm == state.CurrentTerm;         // each leader counts its own rounds
        var latestRound = isSameTerm && state.LastLeaderRound > round ? state.LastLeaderRound : round;
        var (deadline, randomness) = state.DrawElectionDeadline();
        var follower = state with
        {
            ElectionDeadline = deadline,
            Randomness = randomness,
            LastLeaderContact = state.Now,
            LastLeaderTerm = state.CurrentTerm,
            LastLeaderRound = latestRound,
        };
        return isKnownLeader
            ? Proposals.ExpireForwardedRequests(follower)
            : (follower with
            {
                Role = new Follower(leader),

                // Snapshots of two leaders may have different bytes. With the same leader, a transfer continues after an interruption.
                Compaction = isSameTerm ? state.Compaction : state.Compaction with { Incoming = None },
            })
                .WithReason(new Reason.LeaderRecognised(leader, state.CurrentTerm));
    }

    private static Transition ReplyConflict(NodeState state, NodeId leader, AppendEntries request)
    {
        if (HasNoData(state)) return Reply(state, leader, request, new AppendResult.NeverJoined());

        var hint = state.Log.FindPossibleMatch(request.PrevLog);
        return Reply(state, leader, request, new AppendResult.Conflict(hint))
            .WithReason(new Reason.AppendConflicted(leader, request.PrevLog, hint));
    }

    private static Transition ReplyOverloaded(NodeState state, NodeId leader, AppendEntries request) =>
        Commitment.OnLeaderCommit(state, LogIndex.Min(request.LeaderCommit, request.PrevLog.Index))
            .Then(Reply, leader, request, new AppendResult.Overloaded(request.PrevLog.Index))
            .WithReason(new Reason.EntriesRejected(leader, state.Backlog) { AwaitsSnapshot = Compaction.MustEntriesWait(state) });

    private static Transition AcceptEntries(NodeState state, NodeId leader, AppendEntries request) =>
        AppendNewEntries(state, leader, request.Entries)
            .Then(Commitment.OnLeaderCommit, LogIndex.Min(request.LeaderCommit, request.LastIndex))
            .Then(Reply, leader, request, new AppendResult.Success(request.LastIndex));

    private static Transition Reply(NodeState state, NodeId leader, AppendEntries request, AppendResult result) =>
        state.Send(leader, new AppendEntriesReply(state.CurrentTerm, request.Round, result)
        {
            Sender = state.Identity.Info,
            Shortage = SpaceShortage.GetOwn(state),
            AwaitedSnapshotIndex = SnapshotRepair.GetAwaitedIndex(state),
            Applied = StateMachineStalls.CreateReport(state),
        });

    /// <summary>Whether the node has received nothing from any leader so far.</summary>
    private static bool HasNoData(NodeState state) => state.HasNeverJoined && state.LastLog == LogPosition.Zero;

    /// <summary>Whether too many bytes of entries wait for the state machine.</summary>
    /// <remarks>
    /// Rejecting entries helps only while the state machine has committed entries to apply. Otherwise the whole backlog is
    /// uncommitted, and does not shrink by waiting. A node that has stopped applying accepts entries until its log is full.
    /// </remarks>
    private static bool IsOverloaded(NodeState state) =>
        state.Backlog > state.Options.Limits.BacklogLimit && state.LastApplied < state.CommitIndex
        && !state.HasAlarm(AlarmKind.ApplyStopped);

    /// <summary>
    /// Appends the entries that the log does not contain yet. Deletes existing entries only if they conflict, because
    /// requests may be duplicated or reordered.
    /// </summary>
    private static Transition AppendNewEntries(NodeState state, NodeId leader, LogEntries entries)
    {
        var knownCount = 0;
        while (knownCount < entries.Count && state.Log.Contains(entries[knownCount].Position)) knownCount++;
        if (knownCount == entries.Count) return state.ToTransition();

        var newEntries = entries.Slice(knownCount, entries.Count - knownCount);
        var lastKeptIndex = newEntries[0].Index.Previous;                   // all later entries conflict with the leader's
        var log = state.Log.TruncateAfter(lastKeptIndex).Append(newEntries);
        var deletedCount = state.Log.LastIndex.Value - lastKeptIndex.Value;

        var appended = new Reason.EntriesAppended(leader, log.LastIndex, (ulong)newEntries.Count);
        var truncated = deletedCount == 0
            ? state.ToTransition()
            : state.WithReason(new Reason.EntriesDeleted(lastKeptIndex, deletedCount));
        return truncated.WithReason(appended) with
        {
            State = state with
            {
                Log = log,
                DurableIndex = LogIndex.Min(state.DurableIndex, lastKeptIndex),
                LastCommandTime = ReplicatedClock.GetTimeAfter(state, newEntries),
            },
        };
    }
}
