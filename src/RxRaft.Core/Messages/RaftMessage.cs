using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>
/// A message between two nodes. Requests and replies of the RPCs in Figure 3.1 are independent one-way messages.
/// </summary>
[Experimental("RXRAFT001")]
public closed record RaftMessage
{
    private RaftMessage(Term term) => Term = term;

    /// <summary>The sender's current term; in a <see cref="PreVoteReply"/>, the newer of both nodes' terms.</summary>
    public Term Term { get; init; }

    /// <summary>The sender's cluster, disk and timeouts, as the sending step sets them. A transport must deliver them.</summary>
    public NodeInfo Sender { get; init; } = NodeInfo.None;

    /// <summary>The name of the kind, such as <c>PreVote reply</c>.</summary>
    internal string Name => this switch
    {
        Discover => "Discover",
        DiscoverReply => "Discover reply",
        SenderRejected => "SenderRejected",
        PreVote => "PreVote",
        PreVoteReply => "PreVote reply",
        RequestVote => "RequestVote",
        RequestVoteReply => "RequestVote reply",
        AppendEntries => "AppendEntries",
        AppendEntriesReply => "AppendEntries reply",
        InstallSnapshot => "InstallSnapshot",
        InstallSnapshotReply => "InstallSnapshot reply",
        TimeoutNow => "TimeoutNow",
        ReportDigest => "ReportDigest",
        CompareResults => "CompareResults",
        CompareResultsReply => "CompareResults reply",
        ShareResults => "ShareResults",
        ReadClock => "ReadClock",
        ReadClockReply => "ReadClock reply",
        ReadIndex => "ReadIndex",
        ReadIndexReply => "ReadIndex reply",
        Forward => "Forward",
        ForwardReply => "Forward reply",
    };

    /// <summary>Whether the message may pass between different clusters. Its term then has no meaning for the receiver.</summary>
    internal bool IsAboutIdentity => this is Discover or DiscoverReply or SenderRejected;

    /// <summary>Whether the message only compares wall clocks. It changes nothing of Raft itself, whatever its term is.</summary>
    internal bool IsAboutClocks => this is ReadClock or ReadClockReply;

    /// <summary>Asks whether the receiver belongs to a cluster, and a leader to add the sender.</summary>
    /// <param name="Term">The sender's term. The receiver ignores it.</param>
    /// <param name="IsBlank">Whether the sender has neither a log nor a leader.</param>
    /// <param name="ListedMembers">The members with which the sender was started. Empty if it only announces a restart.</param>
    /// <param name="Reached">The nodes that have answered the sender recently.</param>
    /// <remarks>§4.4.</remarks>
    public sealed record Discover(
        Term Term, bool IsBlank, ClusterConfiguration ListedMembers, NodeIds Reached) : RaftMessage(Term);

    /// <summary>The reply to a <see cref="Discover"/>.</summary>
    /// <param name="Term">The sender's term. The receiver ignores it.</param>
    /// <param name="StartId">The <see cref="NodeInfo.StartId"/> of the request.</param>
    /// <param name="IsBlank">Whether the sender has neither a log nor a leader.</param>
    /// <param name="ListedMembers">The members with which the sender was started.</param>
    /// <param name="FirstConfiguration">The sender's <see cref="NodeMetadata.FirstConfiguration"/>.</param>
    public sealed record DiscoverReply(
        Term Term, ulong StartId, bool IsBlank, ClusterConfiguration ListedMembers, ClusterConfiguration FirstConfiguration)
        : RaftMessage(Term);

    /// <summary>Reports that a message was rejected because of its <see cref="Sender"/>. It has no reply.</summary>
    /// <param name="Term">The sender's term. The receiver ignores it.</param>
    /// <param name="Cause">What is wrong.</param>
    /// <param name="Subject">
    /// The rejected sender. With <see cref="SenderRejectionCause.EarlierStart"/>, the latest known start of its disk instead.
    /// </param>
    public sealed record SenderRejected(Term Term, SenderRejectionCause Cause, NodeInfo Subject) : RaftMessage(Term);

    /// <summary>
    /// Requests a pre-vote: would the receiver vote for the sender in the next term? Changes no term and no vote.
    /// </summary>
    /// <param name="Term">The sender's current term, which it has not incremented.</param>
    /// <param name="Round">Echoed by the reply.</param>
    /// <param name="LastLog">Position of the sender's last entry.</param>
    /// <remarks>§9.6.</remarks>
    public sealed record PreVote(Term Term, Round Round, LogPosition LastLog) : RaftMessage(Term)
    {
        /// <summary>Whether the leader has refused the sender's connection. Of two such senders, one ends its campaign.</summary>
        public bool IsEarly { get; init; }
    }

    /// <summary>The reply to a <see cref="PreVote"/>.</summary>
    /// <param name="Term">
    /// The newer of the pre-candidate's term and the voter's. So a rejection can inform the pre-candidate of a newer term.
    /// </param>
    /// <param name="Round">The round of the request.</param>
    /// <param name="VoteGranted">Whether the voter would vote for the pre-candidate.</param>
    /// <remarks>§9.6.</remarks>
    public sealed record PreVoteReply(Term Term, Round Round, bool VoteGranted) : RaftMessage(Term)
    {
        /// <summary>The voter's <see cref="StorageStatus.WriteTime"/>: its vote would take that long.</summary>
        public TimeSpan WriteTime { get; init; }
    }

    /// <summary>Requests the receiver's vote in this term.</summary>
    /// <param name="Term">The candidate's term.</param>
    /// <param name="LastLog">Position of the candidate's last entry: lastLogTerm and lastLogIndex in Figure 3.1.</param>
    /// <param name="TransferRound">
    /// The round of the leader's <see cref="TimeoutNow"/>, if that started the election. Voters then grant their votes
    /// although the leader is alive, unless the leader has aborted the transfer.
    /// </param>
    /// <remarks>§3.4; for transfers, the last sentence of §4.2.3.</remarks>
    public sealed record RequestVote(Term Term, LogPosition LastLog, Option<Round> TransferRound = default) : RaftMessage(Term)
    {
        /// <summary>Whether the election follows an early pre-vote. The candidate then waits for the leases in the replies.</summary>
        public bool IsEarly { get; init; }

        /// <summary>The candidate's <see cref="Role.Candidate.WriteTime"/>. A voter waits as long as the candidate.</summary>
        public TimeSpan WriteTime { get; init; }
    }

    /// <summary>The reply to a <see cref="RequestVote"/>.</summary>
    /// <param name="Term">The voter's term; equal to the candidate's if the vote is granted.</param>
    /// <param name="VoteGranted">Whether the candidate received the vote.</param>
    /// <remarks>§3.4.</remarks>
    public sealed record RequestVoteReply(Term Term, bool VoteGranted) : RaftMessage(Term)
    {
        /// <summary>The leases that may rely on the voter, if it grants an early request.</summary>
        public LeaseReport Leases { get; init; }
    }

    /// <summary>Replicates log entries. Without entries it is a heartbeat; both are handled alike.</summary>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Round">Echoed by the reply.</param>
    /// <param name="PrevLog">Position of the entry directly before the new ones: prevLogTerm and prevLogIndex.</param>
    /// <param name="Entries">Consecutive entries, starting directly after <paramref name="PrevLog"/>.</param>
    /// <param name="LeaderCommit">
    /// The leader's commit index, but at most the index of the last entry that this message covers.
    /// </param>
    /// <remarks>§3.5.</remarks>
    public sealed record AppendEntries(
        Term Term, Round Round, LogPosition PrevLog, LogEntries Entries, LogIndex LeaderCommit) : RaftMessage(Term)
    {
        /// <summary>Why the leader rejects ordinary commands, or all. Followers then reject the same ones.</summary>
        public Shortage Shortage { get; init; }

        /// <summary>The voters on which the cluster cannot rely, according to the leader. Ordered by id.</summary>
        public Seq<UnavailableVoter> UnavailableVoters { get; init; }

        /// <summary>The index of the last entry that this message covers.</summary>
        public LogIndex LastIndex => PrevLog.Index + Entries.Count;
    }

    /// <summary>The reply to an <see cref="AppendEntries"/>.</summary>
    /// <param name="Term">The follower's term. If it is newer, the leader steps down.</param>
    /// <param name="Round">The round of the request.</param>
    /// <param name="Result">Whether the follower's log now agrees with the leader's, and up to which index.</param>
    /// <remarks>§3.5.</remarks>
    public sealed record AppendEntriesReply(Term Term, Round Round, AppendResult Result) : RaftMessage(Term)
    {
        /// <summary>Why the follower has no room for more commands, if it has none.</summary>
        public Shortage Shortage { get; init; }

        /// <summary>Inclusive: the follower's snapshot is damaged, and it needs one with this entry. Zero if it needs none.</summary>
        public LogIndex AwaitedSnapshotIndex { get; init; }

        /// <summary>The progress of the follower's state machine.</summary>
        public ApplyProgress Applied { get; init; }
    }

    /// <summary>
    /// Sends a chunk of the leader's snapshot to a follower that needs entries the leader has already discarded.
    /// </summary>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Round">Echoed by the reply.</param>
    /// <param name="Snapshot">The snapshot that the chunk belongs to.</param>
    /// <param name="Offset">Offset of the first byte.</param>
    /// <param name="Data">The data. The snapshot is complete with its last byte.</param>
    /// <remarks>§5.1, Figure 5.3.</remarks>
    public sealed record InstallSnapshot(
        Term Term, Round Round, Snapshot Snapshot, long Offset, ReadOnlyMemory<byte> Data) : RaftMessage(Term);

    /// <summary>The reply to an <see cref="InstallSnapshot"/>.</summary>
    /// <param name="Term">The follower's term.</param>
    /// <param name="Round">The round of the request.</param>
    /// <param name="LastIncluded">Identifies the snapshot by its last entry.</param>
    /// <param name="ReceivedBytes">How many bytes the follower has, counted from the beginning without a gap.</param>
    /// <param name="Installed">
    /// Whether the follower's log agrees with the leader's up to the snapshot's last entry, durably.
    /// </param>
    /// <remarks>§5.1.</remarks>
    public sealed record InstallSnapshotReply(
        Term Term, Round Round, LogPosition LastIncluded, long ReceivedBytes, bool Installed) : RaftMessage(Term);

    /// <summary>Requests that the target of a leadership transfer start an election immediately.</summary>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Round">
    /// A round far ahead of the leader's current one. The leader aborts the transfer by sending a later round; a node
    /// that has received such a round ignores this message.
    /// </param>
    /// <remarks>§3.10.</remarks>
    public sealed record TimeoutNow(Term Term, Round Round) : RaftMessage(Term)
    {
        /// <summary>The leases of earlier leaders for which the sender still waits.</summary>
        public LeaseReport Leases { get; init; }

        /// <summary>False if an operator has chosen the receiver. It then stays the leader, whatever its priority is.</summary>
        public bool IsAutomatic { get; init; }
    }

    /// <summary>Requests the leader's commit index, so that a follower can serve linearizable reads.</summary>
    /// <param name="Term">The follower's term.</param>
    /// <param name="Round">
    /// Echoed by the reply. Random, so that a restarted follower does not accept a reply to a request from before.
    /// </param>
    /// <remarks>§6.4.</remarks>
    public sealed record ReadIndex(Term Term, Round Round) : RaftMessage(Term);

    /// <summary>The reply to a <see cref="ReadIndex"/>.</summary>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Round">The round of the request.</param>
    /// <param name="Index">
    /// Inclusive: the reads must see all entries up to this index. None if the sender is not the leader, or is too busy.
    /// </param>
    /// <remarks>§6.4.</remarks>
    public sealed record ReadIndexReply(Term Term, Round Round, Option<LogIndex> Index) : RaftMessage(Term);

    /// <summary>Reports the digest of the sender's state, for comparison with the receiver's. There is no reply.</summary>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Digest">The digest at a committed entry, so it is valid in every term.</param>
    public sealed record ReportDigest(Term Term, StateDigest Digest) : RaftMessage(Term);

    /// <summary>Asks a voter for its digests of the results for which the sender's clients wait.</summary>
    /// <param name="Term">The sender's term. The entries are committed, so the request is valid in every term.</param>
    /// <param name="Committed">A committed entry, at or after those of the results.</param>
    /// <param name="Results">The sender's own digests, in the order of the log. At least one.</param>
    public sealed record CompareResults(Term Term, LogPosition Committed, IReadOnlyList<ResultDigest> Results) : RaftMessage(Term);

    /// <summary>The reply to <see cref="CompareResults"/>, when the sender has applied those entries.</summary>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Results">The sender's own digests for the same entries.</param>
    public sealed record CompareResultsReply(Term Term, IReadOnlyList<ResultDigest> Results) : RaftMessage(Term);

    /// <summary>Gives a node that has restarted the last digests that the sender has stored. There is no reply.</summary>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Build">The build that has computed them. The receiver has another one.</param>
    /// <param name="Results">The digests, in the order of the log. At least one.</param>
    public sealed record ShareResults(Term Term, uint Build, IReadOnlyList<ResultDigest> Results) : RaftMessage(Term);

    /// <summary>Asks for the receiver's wall clock. Every member asks every voter from time to time.</summary>
    /// <param name="Term">The sender's term. The receiver ignores it.</param>
    /// <param name="SentAt">The sender's own time. The reply repeats it.</param>
    public sealed record ReadClock(Term Term, MonotonicTime SentAt) : RaftMessage(Term);

    /// <summary>The reply to <see cref="ReadClock"/>.</summary>
    /// <param name="Term">The sender's term. The receiver ignores it.</param>
    /// <param name="SentAt">That of the request.</param>
    /// <param name="WallClock">The sender's wall clock, in milliseconds since the year 1 in UTC.</param>
    public sealed record ReadClockReply(Term Term, MonotonicTime SentAt, long WallClock) : RaftMessage(Term)
    {
        /// <summary>Whether that clock differs from the last agreement of a majority that its node knows.</summary>
        public bool IsOutvoted { get; init; }
    }

    /// <summary>Forwards proposals of a follower's clients to the leader.</summary>
    /// <param name="Term">The follower's term.</param>
    /// <param name="Proposals">At least one proposal.</param>
    /// <remarks>§6.2: "the server can proxy the client's request to the leader".</remarks>
    public sealed record Forward(Term Term, Seq<Proposal> Proposals) : RaftMessage(Term);

    /// <summary>
    /// Reports that a forwarded proposal was not appended to the log. There is no reply for an appended proposal: the
    /// follower completes it when it applies the entry.
    /// </summary>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Request">The request of the proposal.</param>
    /// <param name="Outcome">Why it was not appended. Applies only to this copy of the forwarded message.</param>
    public sealed record ForwardReply(Term Term, RequestId Request, RequestOutcome Outcome) : RaftMessage(Term);
}
