namespace RxRaft.Verification.ModelChecking;

/// <summary>Finds replies that can have no effect any more, and are therefore equivalent to lost messages.</summary>
/// <remarks>
/// Nodes ignore replies of earlier terms (§3.3), and persisted terms never decrease. In its own term, a node ignores replies
/// that its current role does not expect, because it never returns to an earlier role in the same term; replies to rounds
/// that were already answered; and rejected votes, which have no effect.
/// </remarks>
internal static class IneffectiveMessages
{
    /// <summary>Returns whether the receiver ignores the message, now and in all its future states.</summary>
    /// <param name="message">A message to the receiver.</param>
    /// <param name="receiver">The receiver in its current state.</param>
    /// <param name="canCrash">
    /// Whether the receiver can still crash. After a crash it counts its rounds from the start, and can mistake an old reply for a
    /// new one.
    /// </param>
    public static bool Contains(InflightMessage message, NodeComponent receiver, bool canCrash) =>
        message.Body.Term.Value < (ulong)receiver.PersistedTerm
            ? message.Body is RaftMessage.PreVoteReply or RaftMessage.RequestVoteReply or RaftMessage.AppendEntriesReply
                or RaftMessage.InstallSnapshotReply or RaftMessage.ReadIndexReply
            : message.Body.Term.Value == (ulong)receiver.PersistedTerm && message.Body switch
            {
                RaftMessage.PreVoteReply m => !m.VoteGranted || (!canCrash && !IsCurrentPreVoteRound(receiver.State.Role, m.Round)),
                RaftMessage.RequestVoteReply m => !m.VoteGranted || receiver.State.Role is not Role.Candidate,
                RaftMessage.AppendEntriesReply m => m.Result is AppendResult.StaleTerm
                    || receiver.State.Role is not Role.Leader leader
                    || leader.Followers.Find(message.From).Exists(follower => m.Round <= follower.LastAnsweredRound),
                RaftMessage.InstallSnapshotReply => receiver.State.Role is not Role.Leader,
                _ => false,
            };

    private static bool IsCurrentPreVoteRound(Role role, Round round) =>
        role is Role.PreCandidate preCandidate && preCandidate.Round == round;
}
