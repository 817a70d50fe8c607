namespace RxRaft.Verification.ModelChecking;

/// <summary>Finds replies that can have no effect any more, and are therefore equivalent to lost messages.</summary>
/// <remarks>
/// Nodes ignore replies of earlier terms (§3.3), and the term on a disk never decreases. In its own term, a node ignores replies
/// that its current role does not expect, because it never returns to an earlier role in the same term; replies to rounds
/// that were already answered; and rejected votes, which have no effect. But every message tells its receiver the disk and the start
/// of the sender. So a reply is kept while the receiver can learn from that.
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
    /// <param name="hasFixedDisks">Whether sender and receiver have never had another disk, and cannot get one any more.</param>
    public static bool Contains(InflightMessage message, NodeComponent receiver, bool canCrash, bool hasFixedDisks) => message.Body switch
    {
        RaftMessage.SenderRejected rejection => IsOnlyReported(rejection, receiver.State.Identity.Info),
        _ when !hasFixedDisks || !KnowsSender(receiver.State, message) => false,
        RaftMessage.DiscoverReply reply =>
            reply.StartId != receiver.State.Identity.Info.StartId || !ClockAbstraction.IsDiscovering(receiver.State),
        _ => IsIgnoredByRole(message, receiver, canCrash),
    };

    /// <summary>Returns whether a rejection at most raises an alarm. Only the proof of an old copy makes a node give up its disk.</summary>
    private static bool IsOnlyReported(RaftMessage.SenderRejected rejection, NodeInfo receiver) =>
        rejection.Cause is not SenderRejectionCause.LostEntries && !RestoredStorage.IsProvedBy(rejection, receiver);

    /// <summary>Returns whether the receiver has stored this start of the sender, or a later one.</summary>
    private static bool KnowsSender(NodeState receiver, InflightMessage message) =>
        receiver.Identity.Stored.Peers.Find(message.From)
            .Exists(known => known == message.Body.Sender || message.Body.Sender.IsSupersededBy(known));

    private static bool IsIgnoredByRole(InflightMessage message, NodeComponent receiver, bool canCrash) =>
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
