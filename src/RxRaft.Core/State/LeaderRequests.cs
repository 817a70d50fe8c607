using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>The pending requests of clients and operators at a leader. They end when the node steps down.</summary>
/// <param name="Reads">Reads that wait until a quorum answers their round. There is at most one such round.</param>
/// <param name="QueuedReads">
/// Reads that wait for those in <paramref name="Reads"/>, or for the first commit of the term. They will share one round.
/// </param>
/// <param name="Change">The membership change in progress.</param>
/// <param name="Transfer">The leadership transfer in progress.</param>
/// <param name="LastTransferRound">
/// The round of the last <see cref="RaftMessage.TimeoutNow"/>. Its receiver may start an election at any time. Nodes that
/// have not received a later round than this can then elect it, even while the leader holds its lease.
/// </param>
[Experimental("RXRAFT001")]
public sealed record LeaderRequests(
    Seq<PendingReads> Reads, Seq<ReadRequest> QueuedReads, Option<PendingMembershipChange> Change, Option<PendingTransfer> Transfer,
    Round LastTransferRound)
{
    /// <summary>No requests.</summary>
    public static readonly LeaderRequests Empty = new([], [], None, None, Round.Zero);

    /// <summary>For each target of a transfer that the leader has started by itself, when it may try that target again.</summary>
    public Map<Ascending<NodeId>, NodeId, MonotonicTime> TransferRetryTimes { get; init; } = [];

    /// <summary>The conditions that the members must meet before a level rises; null if none can rise.</summary>
    public LevelCheck? LevelCheck { get; init; }

    /// <summary>The last step before feature levels rise; null at other times. Commands wait until it ends.</summary>
    public FinalDryRun? FinalDryRun { get; init; }

    /// <summary>An operator's request to raise the levels that are held; null if there is none.</summary>
    public PendingUpgrade? Upgrade { get; init; }

    /// <summary>How long a planned handover waits for the leader's work; zero if there is none to wait for.</summary>
    public TimeSpan DrainTimeout { get; init; }

    /// <summary>Whether the log must not grow, so that the target of a transfer can catch up.</summary>
    internal bool HoldsProposals => Transfer.Case is PendingTransfer { IsDraining: false };
}

/// <summary>Reads that share a round.</summary>
/// <param name="Round">
/// A round that started after the reads arrived. They are served once a quorum has answered this round or a later one.
/// </param>
/// <param name="ReadIndex">The commit index when the round started. The reads must see at least the state at this index.</param>
/// <param name="Requests">The reads.</param>
/// <remarks>§6.4, steps 1 to 4.</remarks>
[Experimental("RXRAFT001")]
public sealed record PendingReads(Round Round, LogIndex ReadIndex, Seq<ReadRequest> Requests);

/// <summary>A read that the leader has to confirm.</summary>
[Experimental("RXRAFT001")]
public closed record ReadRequest
{
    /// <summary>A read by a client of the leader's own node.</summary>
    public sealed record Local(RequestId Request) : ReadRequest;

    /// <summary>A ReadIndex request from a follower, with the follower's own round number (§6.4).</summary>
    public sealed record Remote(NodeId Follower, Round Round) : ReadRequest;
}

/// <summary>A membership change in progress.</summary>
/// <param name="Request">The operator's request.</param>
/// <param name="Voters">The voters after the change.</param>
/// <param name="Learners">The learners after the change.</param>
/// <param name="Deadline">
/// The change fails if its current phase has not ended by then: new voters catch up, the voters answer, or the joint
/// configuration is committed.
/// </param>
/// <remarks>§4.</remarks>
[Experimental("RXRAFT001")]
public sealed record PendingMembershipChange(
    RequestId Request, NodeIds Voters, NodeIds Learners, MonotonicTime Deadline)
{
    /// <summary>
    /// The round that checks whether the voters are reachable, directly before the joint configuration is appended;
    /// <see cref="Round.Zero"/> until then.
    /// </summary>
    public Round CheckRound { get; init; }

    /// <summary>
    /// The voters that lacked the joint configuration when the leader returned to the old one; none unless it has done so.
    /// </summary>
    public Option<NodeIds> RollbackCause { get; init; }

    /// <summary>The address that the operator has given for a member.</summary>
    public Option<(NodeId Node, string Address)> Address { get; init; }

    /// <summary>The pause that the change ends, if any.</summary>
    public ClusterPauses EndedPause { get; init; }

    /// <summary>The lowest <see cref="ClusterMetadata.ErasureIndex"/> that completes the change; zero unless it is an erasure.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LogIndex MinErasureIndex { get; init; }

    /// <summary>Until when a leader that the change removes waits for its work; none unless it has begun to wait.</summary>
    public Option<MonotonicTime> DrainDeadline { get; init; }

    /// <summary>The configuration after the change.</summary>
    public ClusterConfiguration TargetConfiguration => new ClusterConfiguration.Simple(Voters, Learners);
}

/// <summary>A leadership transfer in progress.</summary>
/// <param name="Request">The operator's request.</param>
/// <param name="Target">The node that is to become leader.</param>
/// <param name="Deadline">When the drain ends; after the drain, when the transfer is aborted.</param>
/// <param name="IsTargetNotified">
/// Whether the target has caught up and was sent <see cref="RaftMessage.TimeoutNow"/>.
/// </param>
/// <param name="HeldProposals">Proposals that wait until the transfer has succeeded or failed.</param>
/// <param name="HeldSize">The size of their entries in bytes, as counted by <see cref="LogEntry.Size"/>.</param>
/// <remarks>§3.10.</remarks>
[Experimental("RXRAFT001")]
public sealed record PendingTransfer(
    RequestId Request, NodeId Target, MonotonicTime Deadline, bool IsTargetNotified,
    Seq<(Option<NodeId> From, Proposal Proposal)> HeldProposals, long HeldSize)
{
    /// <summary>Whether the leader still waits for its work to end. Meanwhile it appends proposals as usual.</summary>
    public bool IsDraining { get; init; }
}

/// <summary>The conditions that all members must meet before a leader raises the library level or the feature level.</summary>
/// <param name="Round">Each member must answer this round or a later one.</param>
/// <param name="Index">Inclusive: each member must have applied this entry.</param>
/// <param name="Deadline">After this time the answers are too old, and a later round is needed.</param>
[Experimental("RXRAFT001")]
public sealed record LevelCheck(Round Round, LogIndex Index, MonotonicTime Deadline);

/// <summary>The leader's dry run of an upgrade, on exactly the states that all members will upgrade.</summary>
/// <param name="Index">The entry at which the dry run begins. No command follows it.</param>
/// <param name="Deadline">When the leader gives up, and takes commands again.</param>
[Experimental("RXRAFT001")]
public sealed record FinalDryRun(LogIndex Index, MonotonicTime Deadline);

/// <summary>An operator's request to raise all levels, whatever the limits of the members are.</summary>
/// <param name="Request">Identifies the answer.</param>
/// <param name="Deadline">When it is rejected, unless all members are ready.</param>
[Experimental("RXRAFT001")]
public sealed record PendingUpgrade(RequestId Request, MonotonicTime Deadline);
