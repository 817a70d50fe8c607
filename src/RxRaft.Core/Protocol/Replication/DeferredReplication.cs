using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>
/// Delays new entries for followers that are not needed for a quorum, so that they receive several entries in one message.
/// </summary>
/// <remarks>
/// An addition to the batching of §10.2.2. Some Paxos implementations also contact only a quorum first. Safety does not
/// depend on it: the effect is the same as if messages to the follower took longer. But if the leader fails, such a follower may lack
/// the last entries, and then cannot be elected.
/// </remarks>
internal static class DeferredReplication
{
    /// <summary>As soon as a follower lacks this many entries, they are sent without further delay.</summary>
    private const int MaxDeferredEntries = 16;

    /// <summary>Allows deferring until the next commit is overdue, if this one was quick and the leader's own storage keeps up.</summary>
    /// <remarks>That takes twice the threshold: once for a client to send its next command, and once for the quorum to store it.</remarks>
    public static NodeState OnCommitAdvanced(NodeState state, Leader leader)
    {
        var threshold = state.Settings.DeferredReplicationThreshold;
        var isQuick = leader.IsConfirmed && state.Now - leader.LastQuorumContact < threshold;       // since the start of its round
        var isStorageBehind = leader.AnyFollower(state, static (state, follower) => follower.MatchIndex > state.DurableIndex);
        if (!isQuick || isStorageBehind) return state;

        return state with { Role = leader with { DeferralDeadline = state.Now + 2 * threshold } };
    }

    /// <summary>Whether the leader may delay the entries that a follower lacks.</summary>
    public static bool CanDefer(NodeState state, FollowerProgress.Replicate follower) =>
        state.Role is Leader leader
        && state.Now < leader.DeferralDeadline
        && leader.Requests.Transfer.IsNone                              // its target needs the whole log, and clients wait for it
        && follower.NextIndex > follower.AwaitedCommitIndex             // no client of this follower waits for the entries
        && state.Log.LastIndex.Next < follower.NextIndex + MaxDeferredEntries
        && state.Configuration is ClusterConfiguration.Simple(var voters, _)
        && IsQuorumWithout(state.Self, leader, follower, voters)
        && !CouldNeedSnapshot(state, follower);

    /// <summary>Records whether entries wait for the deadline. Called after all other pending entries have been sent.</summary>
    public static Transition RecordDeferredEntries(NodeState state, Leader leader)
    {
        var hasDeferred = leader.AnyFollower(state, static (state, progress) =>
            progress is FollowerProgress.Replicate follower && Replication.CanSendEntries(state, follower));
        return hasDeferred == leader.HasDeferredEntries
            ? state.ToTransition()
            : (state with { Role = leader with { HasDeferredEntries = hasDeferred } }).ToTransition();
    }

    /// <summary>Whether a snapshot could remove the entries that a follower lacks. It would then need that whole snapshot.</summary>
    /// <remarks>A configuration may raise the feature level, and then no entries before it are kept.</remarks>
    private static bool CouldNeedSnapshot(NodeState state, FollowerProgress.Replicate follower) =>
        follower.NextIndex <= state.Log.ConfigurationIndex
        || follower.NextIndex + state.Settings.Snapshots.TrailingEntries <= state.Log.LastIndex
        || state.Log.EntriesAfter(follower.NextIndex.Previous).Size > state.Settings.Snapshots.MaxTrailingBytes;

    /// <summary>Whether the leader and the voters ahead of this follower form a quorum.</summary>
    /// <remarks>
    /// A voter with a higher match index is ahead; between equal ones, the order of the ids decides. A learner is never
    /// needed for a quorum.
    /// </remarks>
    private static bool IsQuorumWithout(NodeId self, Leader leader, FollowerProgress follower, NodeSet voters)
    {
        var (votersAhead, isBeforeFollower) = (voters.Contains(self) ? 1 : 0, true);
        foreach (var (node, other) in leader.Followers)
        {
            var isVoter = voters.Contains(node);
            if (ReferenceEquals(other, follower))
            {
                if (!isVoter) return true;
                isBeforeFollower = false;
            }
            else if (isVoter && other is FollowerProgress.Replicate
                && (other.MatchIndex > follower.MatchIndex
                    || (isBeforeFollower && other.MatchIndex == follower.MatchIndex)))
                votersAhead++;
        }

        return votersAhead >= Quorum.Majority(voters.Count);
    }
}
