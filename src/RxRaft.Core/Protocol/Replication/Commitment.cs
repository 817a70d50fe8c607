namespace RxRaft.Protocol;

/// <summary>Advances the commit index.</summary>
/// <remarks>§3.5, §3.6.2. <see cref="Raft.Step"/> passes committed entries to the state machine.</remarks>
internal static class Commitment
{
    /// <summary>
    /// Commits all entries up to the last one that a quorum has stored, if that one is from the leader's own term.
    /// </summary>
    /// <param name="state">Any node; does nothing unless it is the leader.</param>
    /// <remarks>
    /// §3.6.2: "Raft never commits log entries from previous terms by counting replicas". The leader's own storage counts
    /// like that of any other voter (§10.2.1), if the leader is a voter.
    /// </remarks>
    public static Transition AdvanceCommitIndex(NodeState state)
    {
        if (state.Role is not Role.Leader leader) return state.ToTransition();
        if (state.Failover.DelaysCommit) return state.ToTransition();

        var replicated = state.Configuration.GetQuorumValue(
            static (voter, node) => voter == node.Self ? node.DurableIndex
                : node.Followers.Find(voter).Case is FollowerProgress follower ? follower.MatchIndex
                : LogIndex.Zero,
            (state.Self, state.DurableIndex, leader.Followers));
        if (replicated <= state.CommitIndex) return state.ToTransition();
        if (state.Log.PositionAt(replicated).Term != state.CurrentTerm) return state.ToTransition();

        return (state with { CommitIndex = replicated })
            .WithReason(new Reason.CommitAdvanced(replicated))
            .Then(Membership.AdvanceChange)
            .Then(LinearizableReads.StartRoundForQueuedReads);        // reads may have waited for the term's first commit
    }

    /// <summary>Adopts the leader's commit index.</summary>
    /// <param name="state">A follower.</param>
    /// <param name="leaderCommit">At most the last index at which this log is known to agree with the leader's.</param>
    public static Transition OnLeaderCommit(NodeState state, LogIndex leaderCommit) =>
        leaderCommit > state.CommitIndex && !SnapshotRepair.AwaitsLeader(state)
            ? (state with { CommitIndex = leaderCommit })
                .WithReason(new Reason.CommitAdvanced(leaderCommit))
                .Then(AlarmExtensions.ClearAlarm, AlarmKind.IncomingSnapshotDropped)    // another leader may still have the entries
                .Then(LinearizableReads.OnCommitAdvanced)
            : state.ToTransition();

    /// <summary>Records how much of the log is durable in the node's own storage.</summary>
    /// <param name="state">Any node.</param>
    /// <param name="lastPersisted">
    /// Position of the last stored entry. Ignored if the log contains another entry there by now.
    /// </param>
    public static Transition OnPersisted(NodeState state, LogPosition lastPersisted) =>
        lastPersisted.Index > state.DurableIndex
        && lastPersisted.Index >= state.Log.Base.Index
        && state.Log.Contains(lastPersisted)
            ? AdvanceCommitIndex(state with { DurableIndex = lastPersisted.Index }).Then(Replication.SendPendingEntries)
            : state.ToTransition();
}
