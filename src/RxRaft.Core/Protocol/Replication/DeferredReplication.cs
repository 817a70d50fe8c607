using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>
/// Delays new entries for followers that are not needed for a quorum, so that they receive several entries in one message.
/// </summary>
/// <remarks>
/// An addition to the batching of §10.2.2. Some Paxos implementations also contact only a quorum first. Safety does not
/// depend on it: the effect is the same as if messages to the follower took a millisecond longer. But if the leader
/// fails, such a follower may lack the last entries, and then cannot be elected.
/// </remarks>
internal static class DeferredReplication
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(1);

    /// <summary>As soon as a follower lacks this many entries, they are sent without further delay.</summary>
    private const int MaxDeferredEntries = 32;

    /// <summary>Whether the leader may delay the entries that a follower lacks.</summary>
    public static bool CanDefer(NodeState state, FollowerProgress.Replicate follower) =>
        state.Role is Leader leader
        && leader.QuorumResponseTime < state.Settings.DeferredReplicationThreshold
        && state.Now < leader.LastQuorumContact + MaxDelay              // after a pause, all followers get entries at once
        && state.Now < leader.DeferralDeadline
        && follower.NextIndex > follower.AwaitedCommitIndex             // no client of this follower waits for the entries
        && state.Log.LastIndex.Next < follower.NextIndex + MaxDeferredEntries
        && state.Configuration is ClusterConfiguration.Simple(var voters, _)
        && IsQuorumWithout(state.Self, leader, follower, voters);

    /// <summary>
    /// Sets the deadline for sending deferred entries, or clears it if there are none. Called after all other pending entries
    /// have been sent.
    /// </summary>
    public static Transition UpdateDeferralDeadline(NodeState state, Leader leader)
    {
        var hasDeferred = leader.AnyFollower(state, static (state, progress) =>
            progress is FollowerProgress.Replicate follower && Replication.CanSendEntries(state, follower));
        if (hasDeferred == (leader.DeferralDeadline != MonotonicTime.Never)) return state.ToTransition();

        return (state with
        {
            Role = leader with { DeferralDeadline = hasDeferred ? state.Now + MaxDelay : MonotonicTime.Never },
        }).ToTransition();
    }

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
