namespace RxRaft.Protocol;

/// <summary>The complete state of a node: first the state of Figure 3.1, then everything else that a step depends on.</summary>
/// <param name="Self">The id of this node.</param>
/// <param name="CurrentTerm">The latest term that the node has seen. Persistent.</param>
/// <param name="VotedFor">The candidate that received the node's vote in the current term. Persistent.</param>
/// <param name="Log">The entries, and the snapshot that replaces those before them. Persistent.</param>
/// <param name="CommitIndex">
/// Inclusive: the highest index known to be committed. All entries up to it have been passed to the state machine.
/// </param>
/// <param name="LastApplied">Inclusive: the highest index that the state machine has reported as applied.</param>
/// <param name="AppliedSize">
/// The size of the log up to <paramref name="LastApplied"/>, in bytes as counted by <see cref="RaftLog.Size"/>.
/// </param>
/// <param name="DurableIndex">Inclusive: the highest index that is durable in this node's own storage.</param>
/// <param name="Role">The current role, with the state that only this role needs.</param>
/// <param name="Now">The time of the last input.</param>
/// <param name="LastLeaderContact">
/// When the node last received a message from the leader of the term that was current at that time. Before the first such
/// message, the start of the node. After the node has stepped down as leader, its last quorum contact.
/// </param>
/// <param name="LastLeaderTerm">
/// The latest term in which the node has received a message from the leader, even if it has lost that leader since.
/// </param>
/// <param name="LastLeaderRound">The latest round received from that leader.</param>
/// <param name="ElectionDeadline">When the election timeout ends. Not used by a leader.</param>
/// <param name="Round">The latest round of this node; <see cref="Round.Zero"/> after a start.</param>
/// <param name="Compaction">The snapshots that are being taken or received.</param>
/// <param name="ForwardedRequests">The pending requests of this node's clients that need the leader.</param>
/// <param name="Randomness">The random number generator, mainly for election timeouts.</param>
/// <param name="Options">The operator's settings, with the timeouts that the cluster has agreed on.</param>
/// <param name="Identity">The node's cluster, disk and peers.</param>
[Experimental("RXRAFT001")]
public sealed record NodeState(
    NodeId Self,
    Term CurrentTerm,
    Option<NodeId> VotedFor,
    RaftLog Log,
    LogIndex CommitIndex,
    LogIndex LastApplied,
    long AppliedSize,
    LogIndex DurableIndex,
    Role Role,
    MonotonicTime Now,
    MonotonicTime LastLeaderContact,
    Term LastLeaderTerm,
    Round LastLeaderRound,
    MonotonicTime ElectionDeadline,
    Round Round,
    CompactionState Compaction,
    ForwardedRequests ForwardedRequests,
    Randomness Randomness,
    ProtocolOptions Options,
    IdentityState Identity)
{
    /// <summary>The results of comparing the state machine's state with those of the other members.</summary>
    public StateCheckState StateCheck { get; init; } = StateCheckState.Initial;

    /// <summary>The active alarms, oldest first. They are not persistent.</summary>
    public Seq<Alarm> Alarms { get; init; } = [];

    /// <summary>The configuration in force: the latest one in the log (§4.1).</summary>
    public ClusterConfiguration Configuration => Log.Configuration;

    /// <summary>The metadata of the latest configuration that is known to be committed, with the active levels.</summary>
    public ClusterMetadata CommittedMetadata => Log.ConfigurationAt(CommitIndex).Metadata;

    /// <summary>False just after a start without a snapshot. <see cref="CommittedMetadata"/> then lacks even the first levels.</summary>
    internal bool HasCommittedEntry => CommitIndex > LogIndex.Zero;

    /// <summary>The time on the application clock. Command times, the wall clock and the state checks are based on it.</summary>
    /// <remarks>
    /// <see cref="Now"/> is the protocol clock, which measures heartbeats, timeouts and leases. At a real node both are the same.
    /// A simulation stops the protocol clocks of all nodes together, so that it need not simulate the heartbeats of an idle cluster.
    /// </remarks>
    public MonotonicTime ApplicationTime => Now + Clock.Offset;

    /// <summary>The <see cref="ApplicationTime"/> at which the log last got a command, a tick or a leader's snapshot; at first 0.</summary>
    public MonotonicTime LastCommandTime { get; init; }

    /// <summary>The wall clocks of this node and of the others, and the last entry for timers.</summary>
    public ClockState Clock { get; init; } = ClockState.Initial;

    /// <summary>The free disk space, the sizes of the states, and what follows from a shortage.</summary>
    public SpaceState Space { get; init; } = SpaceState.Initial;

    /// <summary>How well the state machine keeps up.</summary>
    public ApplyStatus StateMachine { get; init; } = ApplyStatus.Initial;

    /// <summary>How long the latest dry run of an upgrade has taken; zero if there was none.</summary>
    public TimeSpan UpgradeDryRunDuration { get; init; }

    /// <summary>How slow the storage is.</summary>
    public StorageStatus Storage { get; init; } = StorageStatus.Fast;

    /// <summary>The voters on which the cluster cannot rely, as far as this node knows.</summary>
    public AvailabilityState Availability { get; init; } = AvailabilityState.Initial;

    /// <summary>The state for transfers to preferred leaders.</summary>
    public PreferenceState Preference { get; init; } = PreferenceState.Initial;

    /// <summary>The snapshot that replaces the beginning of the log.</summary>
    public Snapshot Snapshot => Log.Snapshot;

    /// <summary>The state for early elections.</summary>
    public FailoverState Failover { get; init; } = FailoverState.Initial;

    /// <summary>Whether the node's process is about to stop. The node still votes and replicates, but does not campaign.</summary>
    public bool IsShuttingDown { get; init; }

    /// <summary>Whether the node has neither a log nor a leader, so that it can become part of any cluster.</summary>
    public bool IsBlank => LastLog == LogPosition.Zero && HasNeverJoined && LeaderId.IsNone;

    /// <summary>Whether the node has never been a member of a cluster. It then waits for a leader and does not vote.</summary>
    public bool HasNeverJoined => Log.Configuration.IsEmpty;

    /// <summary>Whether the cluster is a restored one that must not serve yet. Its leader takes no requests, and holds no lease.</summary>
    internal bool IsServicePaused => Configuration.Metadata.IsPaused(ClusterPauses.Service);

    /// <summary>The size of the entries that the state machine has not applied yet, in bytes.</summary>
    public long Backlog => Log.Size - AppliedSize;

    /// <summary>The position of the last entry.</summary>
    public LogPosition LastLog => Log.Last;

    /// <summary>Whether this node's own vote counts.</summary>
    public bool IsVoter => IsVoterIn(Configuration);

    /// <summary>
    /// Whether the node may start an election: it is a voter, or the configuration that removes it is not committed yet.
    /// </summary>
    /// <remarks>
    /// §4.2.2: a node that is not in its latest configuration "might still be needed until the Cnew entry is committed",
    /// because the remaining members may lack that entry. It does not count its own vote.
    /// </remarks>
    internal bool CanCampaign => IsVoter || (Log.ConfigurationIndex > CommitIndex
        && IsVoterIn(Log.ConfigurationAt(Log.ConfigurationIndex.Previous)));

    /// <summary>
    /// Whether the node has been removed from the cluster, according to its own log. A node that is about to become a member is
    /// not in its configuration either. But it has never been removed or, if it is added again, it has a leader.
    /// </summary>
    internal bool HasLeft => LeaderId.IsNone && Configuration.Metadata.Removed.Contains(Self)
        && Log.ConfigurationIndex <= CommitIndex && !Configuration.MemberSet.Contains(Self);

    /// <summary>The leader of the current term; none if the node has received no message from it.</summary>
    public Option<NodeId> LeaderId => Role switch
    {
        Role.Follower follower => follower.LeaderId,
        Role.Leader => Self,
        Role.PreCandidate or Role.Candidate => None,
    };

    /// <summary>The time at which the node needs its next <see cref="Input.Tick"/>.</summary>
    public MonotonicTime NextDeadline => MonotonicTime.Min(RoleDeadline, Identity.NextDeadline);

    /// <summary>Whether an input is a tick before the <see cref="NextDeadline"/>, which must have no effect.</summary>
    internal bool IsEarlyTick(Input input) => input is Input.Tick && Now < NextDeadline;

    /// <summary>The next deadline of the node's role.</summary>
    internal MonotonicTime RoleDeadline => Role switch
    {
        Role.Follower => ElectionDeadline,
        Role.PreCandidate preCandidate => MonotonicTime.Min(ElectionDeadline, preCandidate.RetryDeadline),
        Role.Candidate candidate => MonotonicTime.Min(ElectionDeadline, candidate.RetryDeadline),
        Role.Leader leader => MonotonicTime.Min(
            Failover.AwaitedLeases.Deadline,
            MonotonicTime.Min(leader.HeartbeatDeadline, GetQuorumDeadline(leader))),
    };

    /// <summary>
    /// The end of the leader lease. Until then, by this node's own clock, no other node can hold a lease. None if the
    /// node is not leader or holds no lease.
    /// </summary>
    /// <remarks>
    /// <para>
    /// §6.4.1. The lease counts from the start of the latest round that a quorum has answered. Each follower in that quorum
    /// received its message after the start of the round, and then votes for no candidate for the minimum election timeout.
    /// If it votes early, the new leader has no lease for the rest of that time.
    /// </para>
    /// <para>
    /// There is no lease before a quorum has answered in this term. Nor is there one after the target of a leadership transfer
    /// was sent <see cref="RaftMessage.TimeoutNow"/> (§3.10), until the transfer has been aborted and a quorum has answered a
    /// later round.
    /// </para>
    /// </remarks>
    public Option<MonotonicTime> LeaseEnd =>
        Role is Role.Leader { IsConfirmed: true } leader && !Failover.DelaysLease && !IsServicePaused
        && (leader.Requests.LastTransferRound == Round.Zero || GetQuorumRound(leader) > leader.Requests.LastTransferRound)
            ? Some(leader.LastQuorumContact + GetLeaseDuration(leader))
            : None;

    /// <summary>Returns the latest round that a quorum has answered. The leader itself answers every round at once.</summary>
    internal Round GetQuorumRound(Role.Leader leader) => Configuration.GetQuorumValue(
        static (voter, context) => voter == context.Self ? context.Round : context.Leader.GetContactRound(voter),
        (Self, Round, Leader: leader));

    /// <summary>Returns the time at which a leader steps down unless a quorum answers a round (§6.2).</summary>
    /// <remarks>
    /// The maximum election timeout after the last quorum contact. About then, every follower without a leader has started a
    /// campaign. The lease ends earlier, before any follower may vote in an ordinary election.
    /// </remarks>
    internal MonotonicTime GetQuorumDeadline(Role.Leader leader) =>
        MonotonicTime.Max(leader.LastQuorumContact, leader.LastQuorumProgress) + Options.MaxElectionTimeout;

    /// <summary>
    /// Whether <see cref="GetQuorumDeadline"/> has passed. Always false for a leader that alone is a quorum, even if its timer
    /// fires late.
    /// </summary>
    internal bool HasLostQuorum(Role.Leader leader) => Now >= GetQuorumDeadline(leader) && !IsQuorumAlone;

    /// <summary>Whether this node alone is a quorum.</summary>
    internal bool IsQuorumAlone => Configuration is not ClusterConfiguration.Simple { Voters.Count: > 1 }
        && Configuration.CountVotes(NodeMap.Of((Self, true))) is VoteResult.Won;

    /// <summary>
    /// Whether the node withholds its vote because there is a leader: it is the leader, or has received a message from one
    /// within the minimum election timeout, or may have received one just before it started.
    /// </summary>
    /// <remarks>§4.2.3. A leader that has lost its quorum steps down at <see cref="GetQuorumDeadline"/>.</remarks>
    internal bool WithholdsVote => Role is Role.Leader || Now < WithholdingEnd;

    /// <summary>When no lease relies on the node's last contact with a leader any more.</summary>
    internal MonotonicTime WithholdingEnd => MonotonicTime.Max(LastLeaderContact + Options.MinElectionTimeout, Identity.PromiseEnd);

    /// <summary>
    /// Whether the request belongs to a leadership transfer that the leader has not aborted. If so, the node may vote although
    /// there is a leader.
    /// </summary>
    /// <remarks>
    /// §4.2.3, last sentence. The leader aborts a transfer by sending a later round, and can then rely on its lease again
    /// (§6.4.1). False if the node has just started, because it may have received such a round before.
    /// </remarks>
    internal bool IsAuthorizedTransfer(RaftMessage.RequestVote request)
    {
        if (request.TransferRound.IsNone || HasJustStarted) return false;

        var latestRound = Role is Role.Leader && CurrentTerm.Next == request.Term ? Round
            : LastLeaderTerm.Next == request.Term ? LastLeaderRound
            : Round.Zero;
        return request.TransferRound.IfNone(Round.Zero) >= latestRound;
    }

    /// <summary>
    /// Whether the node started less than the minimum election timeout ago. A leader may then still hold a lease that depends on
    /// a reply from before the start.
    /// </summary>
    internal bool HasJustStarted => Now < MonotonicTime.Zero + Options.MinElectionTimeout || Now < Identity.PromiseEnd;

    /// <summary>
    /// Whether the node has received no message from a leader since it started. <see cref="LastLeaderContact"/> is then the
    /// start itself.
    /// </summary>
    internal bool HasNoLeaderContact => LastLeaderContact == MonotonicTime.Zero;

    /// <summary>How long the node waits for something that needs a write here and then at another node.</summary>
    internal TimeSpan WriteRoundTimeout => Options.MaxElectionTimeout + Storage.Allowance;

    /// <summary>
    /// The time after which a storage that completes none of its writes counts as stopped: ten times the maximum election timeout, and at
    /// least 3 s. It is longer for a storage that is always slow.
    /// </summary>
    /// <remarks>An fsync on a busy disk may take a second. A change of leader would not make it faster.</remarks>
    internal TimeSpan StorageStallTimeout =>
        TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerSecond * 3, 10 * Options.MaxElectionTimeout.Ticks)) + Storage.Allowance;

    /// <summary>Restarts the election timeout with a random duration (§3.4).</summary>
    /// <param name="writeTime">For a node that has just voted: the time of the writes that the election needs.</param>
    internal NodeState ResetElectionDeadline(TimeSpan writeTime = default)
    {
        var (deadline, randomness) = DrawElectionDeadline();
        return this with { ElectionDeadline = deadline + StorageStatus.GetAllowance(writeTime), Randomness = randomness };
    }

    /// <summary>
    /// Draws a new election deadline, uniformly from the range of election timeouts. The caller stores both results.
    /// </summary>
    internal (MonotonicTime Deadline, Randomness Next) DrawElectionDeadline()
    {
        var (timeout, next) = Randomness.NextBetween(Options.MinElectionTimeout, Options.MaxElectionTimeout);

        // A candidate votes for itself, so it has to keep its promise, too.
        return (MonotonicTime.Max(Now + timeout, Identity.PromiseEnd + (timeout - Options.MinElectionTimeout)), next);
    }

    private TimeSpan GetLeaseDuration(Role.Leader leader) =>
        leader.LastQuorumContact <= Identity.TimeoutChange.At ? Identity.TimeoutChange.LeaseDuration : Options.LeaseDuration;

    private bool IsVoterIn(ClusterConfiguration configuration) =>
        configuration.IsVoter(Self) && !configuration.Metadata.HasOtherDisk(Self, Identity.Info.Disk);
}
