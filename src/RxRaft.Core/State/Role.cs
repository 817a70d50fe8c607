namespace RxRaft.Protocol;

/// <summary>The role of a node, with the state that only this role needs.</summary>
/// <remarks>§3.3, Figure 3.3; pre-candidates §9.6.</remarks>
[Experimental("RXRAFT001")]
public closed record Role
{
    /// <summary>The name in lower case, such as <c>pre-candidate</c>.</summary>
    internal string Name => this switch
    {
        Follower => "follower",
        PreCandidate => "pre-candidate",
        Candidate => "candidate",
        Leader => "leader",
    };

    /// <summary>A node that follows the leader of the current term, or waits for one.</summary>
    /// <param name="LeaderId">The leader of the current term; none before its first message.</param>
    public sealed record Follower(Option<NodeId> LeaderId) : Role;

    /// <summary>
    /// A node that checks with a pre-vote whether it could win an election. An election that it cannot win would only disturb the
    /// other nodes.
    /// </summary>
    /// <param name="Round">The round of the pre-vote. Replies to earlier rounds do not count.</param>
    /// <param name="Votes">For each node that has answered, whether it would grant its vote.</param>
    /// <param name="CampaignStart">When the pre-vote started.</param>
    public sealed record PreCandidate(Round Round, Map<Ascending<NodeId>, NodeId, bool> Votes, MonotonicTime CampaignStart) : Role
    {
        /// <summary>Whether <see cref="Input.ConnectionRefused"/> started the campaign.</summary>
        public bool IsEarly { get; init; }

        /// <summary>When an early pre-candidate asks again; otherwise <see cref="MonotonicTime.Never"/>.</summary>
        public MonotonicTime RetryDeadline { get; init; } = MonotonicTime.Never;

        /// <summary>The longest <see cref="StorageStatus.WriteTime"/> of the other nodes that would grant their vote.</summary>
        public TimeSpan WriteTime { get; init; }
    }

    /// <summary>A candidate in the election of the current term.</summary>
    /// <param name="Votes">
    /// For each voter that has answered, whether it granted its vote. The candidate's own vote is included once it is durable.
    /// </param>
    /// <param name="CampaignStart">When the campaign started, including the pre-vote.</param>
    /// <param name="RetryDeadline">When to send the request again to the voters that have not answered.</param>
    /// <param name="TransferRound">
    /// The round of the leader's <see cref="RaftMessage.TimeoutNow"/>, if a leadership transfer started this election (§3.10).
    /// </param>
    public sealed record Candidate(
        Map<Ascending<NodeId>, NodeId, bool> Votes, MonotonicTime CampaignStart, MonotonicTime RetryDeadline,
        Option<Round> TransferRound = default) : Role
    {
        /// <summary>Whether <see cref="Input.ConnectionRefused"/> started the campaign.</summary>
        public bool IsEarly { get; init; }

        /// <summary>The longest <see cref="StorageStatus.WriteTime"/> of this node and of those that granted their pre-vote.</summary>
        public TimeSpan WriteTime { get; init; }
    }

    /// <summary>The leader of the current term.</summary>
    /// <param name="Followers">The progress of every other member.</param>
    /// <param name="PendingRounds">Rounds that no quorum has answered yet, oldest first, each with its start time.</param>
    /// <param name="LastQuorumContact">
    /// The start time of the latest round that a quorum has answered. Before the first one, the time of the election.
    /// </param>
    /// <param name="IsConfirmed">Whether a quorum has answered any round of this term.</param>
    /// <param name="HeartbeatDeadline">When the next heartbeats are due.</param>
    /// <param name="TermStartIndex">
    /// The index of the first entry of this term, usually a no-op. Until it is committed, the commit index may be too low (§6.4).
    /// </param>
    /// <param name="Requests">The pending requests of clients and operators.</param>
    public sealed record Leader(
        Map<Ascending<NodeId>, NodeId, FollowerProgress> Followers,
        Seq<(Round Round, MonotonicTime StartTime)> PendingRounds,
        MonotonicTime LastQuorumContact,
        bool IsConfirmed,
        MonotonicTime HeartbeatDeadline,
        LogIndex TermStartIndex,
        LeaderRequests Requests) : Role
    {
        /// <summary>
        /// The time that a quorum took to answer the latest answered round; <see cref="TimeSpan.MaxValue"/> before the first.
        /// </summary>
        public TimeSpan QuorumResponseTime { get; init; } = TimeSpan.MaxValue;

        /// <summary>
        /// The progress of the leader's own storage at the last heartbeat: the durable index, inclusive, and for how long the
        /// storage has completed none of its pending writes.
        /// </summary>
        public (LogIndex DurableIndex, TimeSpan StallDuration) StorageProgress { get; init; }

        /// <summary>The time of the latest <see cref="Input.LinkBusy"/> for each follower that has had one.</summary>
        public Map<Ascending<NodeId>, NodeId, MonotonicTime> LinksBusyAt { get; init; } = [];

        /// <summary>
        /// The latest time since which each voter of a quorum has answered or had a busy link. It delays the step-down, but is no lease.
        /// </summary>
        public MonotonicTime LastQuorumProgress { get; init; }

        /// <summary>The followers whose last reply said that they have no room for more commands.</summary>
        public Map<Ascending<NodeId>, NodeId, Shortage> FollowersShortOfSpace { get; init; } = [];

        /// <summary>Null unless an operator has admitted all commands in this term.</summary>
        public QuotaWaiver? QuotaWaiver { get; init; }

        /// <summary>The health of the followers at the last heartbeat. Empty before the first one after the election.</summary>
        public Map<Ascending<NodeId>, NodeId, FollowerHealth> Health { get; init; } = [];

        /// <summary>The followers that are receiving a snapshot, or have recently received one.</summary>
        public Map<Ascending<NodeId>, NodeId, CatchUpProgress> CatchUps { get; init; } = [];

        /// <summary>The latest receipt of each follower. See <see cref="AppendResult.Received"/>.</summary>
        public Map<Ascending<NodeId>, NodeId, FollowerReceipt> Receipts { get; init; } = [];

        /// <summary>Returns the latest round that a follower is known to have received; zero for a node that is no follower.</summary>
        internal Round GetContactRound(NodeId node)
        {
            if (Followers.Find(node).Case is not FollowerProgress follower) return Round.Zero;

            var received = Receipts.IsEmpty ? Round.Zero : Receipts.Find(node).Match(receipt => receipt.Round, Round.Zero);
            return received > follower.LastAnsweredRound ? received : follower.LastAnsweredRound;
        }

        /// <summary>Whether a condition holds for the progress of any follower.</summary>
        /// <remarks>It takes an argument, because a closure would be allocated in nearly every step.</remarks>
        internal bool AnyFollower<T>(T argument, Func<T, FollowerProgress, bool> condition)
        {
            foreach (var (_, progress) in Followers)
                if (condition(argument, progress)) return true;
            return false;
        }
    }
}
