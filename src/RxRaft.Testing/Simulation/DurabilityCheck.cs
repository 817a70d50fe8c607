namespace RxRaft.Testing;

/// <summary>Checks that a node sends only what it cannot forget in a crash.</summary>
internal static class DurabilityCheck
{
    /// <summary>
    /// Returns whether a node may send a message: servers update their persistent state on stable storage before they
    /// respond to RPCs, and before they send their own (§3.8).
    /// </summary>
    /// <param name="node">The state of the sender when it sends the message.</param>
    /// <param name="to">The receiver.</param>
    /// <param name="message">The message to send.</param>
    /// <param name="durable">The state that the sender would have after a crash.</param>
    public static bool CanSend(NodeState node, NodeId to, RaftMessage message, PersistentState durable) => message switch
    {
        RaftMessage.RequestVoteReply { VoteGranted: true } => durable.CurrentTerm > message.Term
            || (durable.CurrentTerm == message.Term && durable.VotedFor.Is(to)),
        RaftMessage.RequestVote => durable.CurrentTerm > message.Term
            || (durable.CurrentTerm == message.Term && durable.VotedFor.Is(node.Self)),
        RaftMessage.AppendEntriesReply { Result: AppendResult.Success(var match) } =>
            HasDurableMatch(node, message.Term, match, durable),
        RaftMessage.AppendEntriesReply { Result: AppendResult.Overloaded(var match) } =>
            HasDurableMatch(node, message.Term, match, durable),
        RaftMessage.AppendEntriesReply { Result: AppendResult.Received } =>
            durable.CurrentTerm >= message.Term && HasDurablePromise(node, message.Sender, durable),
        RaftMessage.InstallSnapshotReply { Installed: true } reply =>
            durable.CurrentTerm >= message.Term && durable.Log.Contains(reply.LastIncluded)
            && durable.Log.LastIndex >= reply.LastIncluded.Index,
        RaftMessage.RequestVoteReply or RaftMessage.AppendEntriesReply or RaftMessage.AppendEntries
            or RaftMessage.InstallSnapshot or RaftMessage.InstallSnapshotReply or RaftMessage.TimeoutNow or RaftMessage.ReportDigest
            or RaftMessage.ReadIndex or RaftMessage.ReadIndexReply or RaftMessage.Forward or RaftMessage.ForwardReply
            or RaftMessage.ReadClock or RaftMessage.ReadClockReply or RaftMessage.CompareResults or RaftMessage.CompareResultsReply
            or RaftMessage.ShareResults =>
            durable.CurrentTerm >= message.Term,
        RaftMessage.Discover or RaftMessage.DiscoverReply or RaftMessage.SenderRejected =>
            durable.Metadata?.Info.StartId == message.Sender.StartId,
        RaftMessage.PreVote or RaftMessage.PreVoteReply => true,            // a pre-vote changes no persistent state
    };

    /// <summary>Returns whether a node would keep, after a crash, the promise on which the leader's lease relies.</summary>
    /// <remarks>The message may have waited for so long that the node has since shortened its promise.</remarks>
    private static bool HasDurablePromise(NodeState node, NodeInfo sender, PersistentState durable) =>
        durable.Metadata is { } stored && stored.Info.StartId == sender.StartId
        && stored.PromisedTimeout >= Durations.Min(sender.Timeouts.MinElectionTimeout, node.Options.MinElectionTimeout);

    /// <summary>Returns whether the entries that a node acknowledges in a term are durable.</summary>
    /// <remarks>
    /// Writes become durable in order. If a later term is durable, so are the entries of this one, even if they were
    /// replaced since.
    /// </remarks>
    private static bool HasDurableMatch(NodeState node, Term term, LogIndex match, PersistentState durable) =>
        durable.CurrentTerm > term
        || (durable.CurrentTerm == term && durable.Log.LastIndex >= match
            && (node.CurrentTerm > term || ContainsMatchingEntry(node.Log, match, durable.Log)));

    /// <summary>Returns whether the durable log has the same entry at an index, and not another one.</summary>
    /// <remarks>An entry that the snapshot has replaced cannot be compared. It counts as the same.</remarks>
    private static bool ContainsMatchingEntry(RaftLog log, LogIndex match, RaftLog durableLog) =>
        match < log.Base.Index || (match <= log.LastIndex && durableLog.Contains(log.PositionAt(match)));
}
