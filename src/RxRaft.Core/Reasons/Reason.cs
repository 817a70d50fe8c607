namespace RxRaft.Protocol;

/// <summary>Something that happened in a step, and why. Logs, transcripts and the console show it.</summary>
/// <remarks>The properties are for programs; <see cref="object.ToString"/> returns an English text.</remarks>
[Experimental("RXRAFT001")]
public closed record Reason
{
    /// <summary>The node started with the state from its storage.</summary>
    public sealed record Started(NodeId Self, Term CurrentTerm, Option<NodeId> VotedFor, LogPosition LastLog) : Reason;

    /// <summary>The node runs with a setting that works but is not recommended.</summary>
    public sealed record SettingsWarning(string Warning) : Reason;

    /// <summary>The node found a problem that needs an operator.</summary>
    public sealed record AlarmRaised(Alarm Alarm) : Reason;

    /// <summary>The problem of an alarm has ended.</summary>
    public sealed record AlarmCleared(AlarmKind Kind) : Reason;

    /// <summary>The node stored the first configuration of a new cluster (§4.4).</summary>
    public sealed record ClusterBootstrapped(ClusterIdentity Identity, ClusterConfiguration Configuration) : Reason;

    /// <summary>The node can neither bootstrap a cluster nor take its place in one yet. Reported when the cause changes.</summary>
    public sealed record WaitingToJoin(string Problem) : Reason;

    /// <summary>The node rejects another one. Reported at most once a minute for each.</summary>
    public sealed record NodeRejected(NodeId Node, SenderRejectionCause Cause) : Reason;

    /// <summary>The cluster has appended a higher library level. Older versions of RxRaft can no longer be members.</summary>
    public sealed record LibraryLevelRaised(int Level) : Reason;

    /// <summary>The leader has appended a configuration with a new address of a member.</summary>
    public sealed record AddressRecorded(NodeId Node, string Address) : Reason;

    /// <summary>The leader has appended the entry that activates a state machine, or a higher feature level of it.</summary>
    /// <param name="StateMachine">The name of the state machine; empty for the main one.</param>
    /// <param name="Level">The new level, from 1.</param>
    public sealed record FeatureLevelRaised(string StateMachine, int Level) : Reason;

    /// <summary>The state machine threw an exception for a command. The state is unchanged.</summary>
    /// <param name="Index">The index of the command.</param>
    /// <param name="Problem">The exception and the command, as text.</param>
    public sealed record CommandFailed(LogIndex Index, string Problem) : Reason;

    /// <summary>Stored results were dropped when a snapshot was written or read. Their commands still count as applied.</summary>
    /// <param name="Index">The last entry in the snapshot.</param>
    /// <param name="Problem">How many they were, and why the first one was dropped, in English.</param>
    public sealed record ResultsDropped(LogIndex Index, string Problem) : Reason;

    /// <summary>A command has different results in two builds. A comparison of the states decides whether a node stops.</summary>
    /// <param name="Problem">An English sentence that names the command and both builds.</param>
    public sealed record ResultDiffers(string Problem) : Reason;

    /// <summary>The node uses other timeouts from now on (§6.4.1).</summary>
    /// <param name="Timeouts">Those of the cluster.</param>
    /// <param name="Configured">Those with which the node was started.</param>
    public sealed record TimeoutsChanged(Timeouts Timeouts, Timeouts Configured) : Reason;

    /// <summary>The election timeout passed without a message from a leader, so the node starts a campaign (§3.4).</summary>
    /// <param name="Leader">The last known leader of the term.</param>
    /// <param name="TimeSinceContact">
    /// The time since the last message from a leader. Before the first one, the time since the node started.
    /// </param>
    public sealed record LeaderTimedOut(Option<NodeId> Leader, TimeSpan TimeSinceContact) : Reason;

    /// <summary>The leader has refused a connection, so the node takes part in an early election.</summary>
    public sealed record LeaderRefusedConnection(NodeId Leader) : Reason;

    /// <summary>
    /// The previous campaign ended without a leader, because the votes were split, rejected or lost (§3.4). The node starts
    /// another one.
    /// </summary>
    /// <param name="Term">The term of the previous campaign.</param>
    /// <param name="GrantedBy">The nodes that granted their vote or pre-vote.</param>
    /// <param name="RejectedBy">The nodes that rejected it.</param>
    public sealed record CampaignUndecided(Term Term, Seq<NodeId> GrantedBy, Seq<NodeId> RejectedBy) : Reason;

    /// <summary>The node started a pre-vote: it checks whether it could win an election, without a new term (§9.6).</summary>
    public sealed record PreVoteStarted(NodeId Candidate, Term NextTerm) : Reason;

    /// <summary>The node won the pre-vote and started an election in a new term (§3.4).</summary>
    public sealed record ElectionStarted(NodeId Candidate, Term Term, Seq<NodeId> PreVotes) : Reason;

    /// <summary>The candidate sent its request again to the voters that have not answered. Messages may be lost (§3.3).</summary>
    public sealed record VoteRequestsResent(Seq<NodeId> Unanswered) : Reason;

    /// <summary>The pre-candidate counted the reply of a voter (§9.6).</summary>
    public sealed record PreVoteCounted(NodeId Voter, bool Granted) : Reason;

    /// <summary>
    /// The candidate counted the reply of a voter (§3.4), or its own vote, which counts once it is durable (§3.8).
    /// </summary>
    public sealed record VoteCounted(NodeId Voter, bool Granted) : Reason;

    /// <summary>The node won the election with the votes of a quorum (§3.4).</summary>
    /// <param name="Winner">The new leader.</param>
    /// <param name="Term">The term of the election.</param>
    /// <param name="Votes">The nodes that voted for the winner, the winner first.</param>
    /// <param name="Duration">The time since the campaign started.</param>
    public sealed record ElectionWon(NodeId Winner, Term Term, Seq<NodeId> Votes, TimeSpan Duration) : Reason;

    /// <summary>The node was elected while an earlier leader may still hold its lease.</summary>
    /// <param name="LeaseDelay">The time until the node's own lease can start.</param>
    /// <param name="CommitDelay">The time until it can commit; usually zero without lease reads.</param>
    public sealed record OldLeaseAwaited(TimeSpan LeaseDelay, TimeSpan CommitDelay) : Reason;

    /// <summary>
    /// A quorum has answered the new leader, and old leases are over. Until the lease ends, no other node can hold one
    /// (§6.4.1).
    /// </summary>
    public sealed record LeaseGained(NodeId Leader, Term Term) : Reason;

    /// <summary>A leader stepped down.</summary>
    public sealed record SteppedDown(NodeId Leader, Term Term, StepDownCause Cause) : Reason;

    /// <summary>The node received a newer term and adopted it. It has not voted in that term yet (§3.3).</summary>
    /// <param name="Old">The previous term.</param>
    /// <param name="New">The new current term.</param>
    /// <param name="From">The sender of the message with the new term.</param>
    public sealed record TermAdopted(Term Old, Term New, NodeId From) : Reason;

    /// <summary>The node received the first message from the leader of the term (§3.4).</summary>
    public sealed record LeaderRecognised(NodeId Leader, Term Term) : Reason;

    /// <summary>The node granted its only vote of the term, or confirmed it to the same candidate (§3.4).</summary>
    public sealed record VoteGranted(NodeId Candidate, Term Term) : Reason;

    /// <summary>The node rejected the vote request of a candidate.</summary>
    public sealed record VoteRejected(NodeId Candidate, Term Term, VoteRejectionCause Cause) : Reason;

    /// <summary>The node would vote for a pre-candidate in the next term (§9.6).</summary>
    public sealed record PreVoteGranted(NodeId Candidate, Term NextTerm) : Reason;

    /// <summary>The node would not vote for a pre-candidate in the next term (§9.6).</summary>
    public sealed record PreVoteRejected(NodeId Candidate, Term NextTerm, VoteRejectionCause Cause) : Reason;

    /// <summary>The node ignored a message.</summary>
    public sealed record MessageIgnored(NodeId From, RaftMessage Message, IgnoreCause Cause) : Reason;

    /// <summary>The node rejected a request of an earlier term. The reply carries the current term (§3.3).</summary>
    public sealed record StaleRequestRejected(NodeId From, RaftMessage Message, Term CurrentTerm) : Reason;

    /// <summary>The follower rejected an append because it does not have the entry before the new ones (§3.5).</summary>
    /// <param name="Leader">The sender of the append.</param>
    /// <param name="PrevLog">The position of the missing entry.</param>
    /// <param name="Hint">The last position at which the two logs may match.</param>
    public sealed record AppendConflicted(NodeId Leader, LogPosition PrevLog, LogPosition Hint) : Reason;

    /// <summary>The follower deleted entries that conflict with the leader's (§3.5).</summary>
    /// <param name="LastKeptIndex">The index of the last entry that was kept.</param>
    /// <param name="Count">The number of deleted entries.</param>
    public sealed record EntriesDeleted(LogIndex LastKeptIndex, ulong Count) : Reason;

    /// <summary>The follower appended entries from the leader (§3.5).</summary>
    /// <param name="Leader">The sender of the entries.</param>
    /// <param name="LastIndex">The index of the last entry in the log now.</param>
    /// <param name="Count">The number of new entries.</param>
    public sealed record EntriesAppended(NodeId Leader, LogIndex LastIndex, ulong Count) : Reason;

    /// <summary>The leader found the last entry at which a follower's log matches its own (§3.5).</summary>
    public sealed record FollowerMatched(NodeId Follower, LogIndex MatchIndex) : Reason;

    /// <summary>The leader decreased the next index of a follower to find the last matching entry (§3.5).</summary>
    public sealed record NextIndexDecreased(NodeId Follower, LogIndex From, LogIndex To) : Reason;

    /// <summary>The commit index advanced (§3.5).</summary>
    public sealed record CommitAdvanced(LogIndex CommitIndex) : Reason;

    /// <summary>The follower rejected new entries because its state machine or its snapshot is too far behind (§3.5).</summary>
    /// <param name="Leader">The sender of the entries.</param>
    /// <param name="Backlog">The size of the entries that are not applied yet, committed or not, in bytes.</param>
    public sealed record EntriesRejected(NodeId Leader, long Backlog) : Reason
    {
        /// <summary>Whether the cause is a log that has become full while a snapshot is being written.</summary>
        public bool AwaitsSnapshot { get; init; }
    }

    /// <summary>
    /// The leader excluded a follower from replication, because the follower has lost entries that it had acknowledged, or is
    /// a voter with blank storage. The follower gets no entries and counts in no quorum.
    /// </summary>
    /// <param name="Follower">The excluded node.</param>
    /// <param name="AcknowledgedIndex">
    /// Inclusive: the index up to which the follower had acknowledged entries to this leader; 0 if there were none.
    /// </param>
    public sealed record FollowerExcluded(NodeId Follower, LogIndex AcknowledgedIndex) : Reason;

    /// <summary>A follower needs entries that are no longer in the leader's log, so the leader sends its snapshot (§5.1).</summary>
    public sealed record SnapshotNeeded(NodeId Follower, LogPosition LastIncluded) : Reason;

    /// <summary>The leader no longer keeps its snapshot and log for a follower that is catching up (§5.1).</summary>
    /// <param name="Follower">The follower. It may have to start again with a newer snapshot.</param>
    /// <param name="NeededBytes">The size of the entries that it still needs.</param>
    /// <param name="IsOverBudget">Whether that exceeds <see cref="SnapshotPolicy.MaxCatchUpBytes"/>. If not, it was too slow.</param>
    public sealed record CatchUpAbandoned(NodeId Follower, long NeededBytes, bool IsOverBudget) : Reason;

    /// <summary>The state machine started to take a snapshot (§5.1).</summary>
    public sealed record SnapshotStarted(LogPosition LastIncluded) : Reason;

    /// <summary>A snapshot of the node's own state machine became durable, and entries were dropped from the log (§5.1).</summary>
    /// <param name="LastIncluded">The position of the last entry in the snapshot.</param>
    /// <param name="Size">The size of the snapshot in bytes.</param>
    /// <param name="DroppedEntries">The number of entries dropped from the log.</param>
    public sealed record LogCompacted(LogPosition LastIncluded, long Size, ulong DroppedEntries) : Reason;

    /// <summary>The follower installed a snapshot from the leader. It replaces the log up to its last entry (§5.1).</summary>
    public sealed record SnapshotInstalled(NodeId Leader, LogPosition LastIncluded, long Size) : Reason;

    /// <summary>The node ignored a snapshot that contains nothing new (§5.1).</summary>
    /// <param name="From">The leader, or this node if the snapshot is its own.</param>
    /// <param name="LastIncluded">The position of the last entry in the snapshot.</param>
    /// <param name="KnownIndex">The index up to which the node already has committed entries or a snapshot.</param>
    public sealed record SnapshotIgnored(NodeId From, LogPosition LastIncluded, LogIndex KnownIndex) : Reason;

    /// <summary>The leader rejected proposals because of its <see cref="Limits"/> (§6).</summary>
    public sealed record ProposalsRejected(int Count) : Reason;

    /// <summary>A membership change started (§4).</summary>
    public sealed record MembershipChangeStarted(ClusterConfiguration TargetConfiguration) : Reason;

    /// <summary>A membership change was committed, or failed (§4).</summary>
    public sealed record MembershipChangeEnded(ClusterConfiguration TargetConfiguration, bool Succeeded) : Reason;

    /// <summary>The leader returns to the old configuration, because its joint configuration cannot be committed.</summary>
    /// <param name="Missing">The voters that have not stored the joint configuration.</param>
    public sealed record MembershipChangeRolledBack(NodeIds Missing) : Reason;

    /// <summary>The leader appended a configuration. It is in force from now on (§4.1).</summary>
    public sealed record ConfigurationAppended(ClusterConfiguration Configuration, LogIndex Index) : Reason;

    /// <summary>The leader starts a transfer, because of a problem with its state machine, its disk or its leader work.</summary>
    /// <param name="Leader">This node.</param>
    /// <param name="Target">The voter that is to become leader.</param>
    /// <param name="Problem">What is wrong with the leader, in English: <c>it is short of disk space</c>, for example.</param>
    public sealed record LeaderImpaired(NodeId Leader, NodeId Target, string Problem) : Reason;

    /// <summary>A leader transfers its leadership to a voter with a higher <see cref="ProtocolOptions.LeaderPriority"/>.</summary>
    /// <param name="Leader">This node.</param>
    /// <param name="Priority">Its priority.</param>
    /// <param name="Target">The voter that is to become leader.</param>
    /// <param name="TargetPriority">The priority of the target.</param>
    public sealed record PreferredLeaderFound(NodeId Leader, int Priority, NodeId Target, int TargetPriority) : Reason;

    /// <summary>An observer of the node threw an exception, and was unsubscribed. See <see cref="Input.ObserverFailed"/>.</summary>
    public sealed record ObserverFailed(string Observable, string Exception) : Reason;

    /// <summary>A leadership transfer started: the leader waits until the target has caught up (§3.10).</summary>
    public sealed record TransferStarted(NodeId Leader, NodeId Target) : Reason;

    /// <summary>The leader sent <see cref="RaftMessage.TimeoutNow"/> to the target of a leadership transfer (§3.10).</summary>
    public sealed record TransferTargetNotified(NodeId Leader, NodeId Target) : Reason;

    /// <summary>The target did not become leader in time, so the leader aborted the transfer and remains leader (§3.10).</summary>
    public sealed record TransferAborted(NodeId Leader, NodeId Target) : Reason;

    /// <summary>The target of a leadership transfer started an election (§3.10).</summary>
    public sealed record TransferAccepted(NodeId Leader, Term Term) : Reason;

    /// <inheritdoc/>
    public sealed override string ToString() => ReasonText.Format(this);
}
