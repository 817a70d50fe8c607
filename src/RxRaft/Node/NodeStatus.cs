using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>What one node knows about itself and its cluster after one step. It is immutable, and compared by value.</summary>
/// <remarks>
/// It is for display and monitoring. A node that a network partition has isolated may still call itself the leader for a moment, so use
/// <see cref="IRaftNode.WhileLeader"/> for work that only one node may do. A node that has stopped is a follower without a leader.
/// All indexes are inclusive.
/// </remarks>
public sealed record NodeStatus
{
    private static readonly IReadOnlyDictionary<NodeId, LogIndex> NoMatchIndexes = NodeMap.Empty<LogIndex>().ToValueDictionary();

    /// <summary>The node's own id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The node's role in its current term.</summary>
    public NodeRole Role { get; init; }

    /// <summary>The node's current term.</summary>
    public Term Term { get; init; }

    /// <summary>The leader of that term; null while the node has received no message from it.</summary>
    public NodeId? Leader { get; init; }

    /// <summary>The voters and learners, possibly before they are committed (§4.1). Empty until the node has joined a cluster.</summary>
    public required ClusterConfiguration Membership { get; init; }

    /// <summary>Whether the node counts in quorums: <see cref="Membership"/> names it as a voter, with its present disk.</summary>
    public bool IsVoter { get; init; }

    /// <summary>How many more voters may fail before the cluster stops working. Null while the node has no leader.</summary>
    /// <remarks>
    /// Voters that are silent, wiped, behind, stalled, stopping or short of disk space count as failed, and so does this node if it cannot
    /// reach another voter or its log is damaged. A new failure shows after about the maximum election timeout.
    /// </remarks>
    public int? FailureTolerance { get; init; }

    /// <summary>Distinguishes clusters with the same name; <c>None</c> until the node has joined a cluster.</summary>
    public ClusterIdentity ClusterIdentity { get; init; }

    /// <summary>The first entry that the log still has. It is above <see cref="LastIndex"/> if the log has no entries.</summary>
    public LogIndex FirstIndex { get; init; }

    /// <summary>The last entry that the node has, in its log or its snapshot.</summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>The last entry that its storage has made durable.</summary>
    public LogIndex DurableIndex { get; init; }

    /// <summary>The last entry that the node knows to be committed.</summary>
    public LogIndex CommitIndex { get; init; }

    /// <summary>The last entry that its state machine has reported as applied. A client may have a later result already.</summary>
    public LogIndex AppliedIndex { get; init; }

    /// <summary>The last entry in its snapshot; 0 without one.</summary>
    public LogIndex SnapshotIndex { get; init; }

    /// <summary>The feature level of its snapshot; 1 without one. Its next program must not have a higher <c>MinFeatureLevel</c>.</summary>
    public int SnapshotFeatureLevel { get; init; } = 1;

    /// <summary>At a leader, the last entry that each other member is known to have stored. Empty at other nodes.</summary>
    /// <remarks>JSON leaves it out, because a <see cref="NodeId"/> cannot be a key there.</remarks>
    [JsonIgnore]
    public IReadOnlyDictionary<NodeId, LogIndex> MatchIndexes { get; init => field = value.ToValueDictionary(); } = NoMatchIndexes;

    /// <summary>The problems that need an operator, oldest first. Empty if there are none.</summary>
    public IReadOnlyList<Alarm> Alarms { get; init => field = value.ToValueList(); } = ValueList<Alarm>.Empty;

    internal static NodeStatus From(NodeState state) => new()
    {
        Id              = state.Self,
        Role            = GetRole(state),
        Term            = state.CurrentTerm,
        Leader          = state.LeaderId.ToNullable(),
        Membership      = state.Configuration,
        IsVoter         = state.IsVoter,
        ClusterIdentity = state.Configuration.Metadata.Identity,
        FirstIndex      = state.Log.Base.Index.Next,
        LastIndex       = state.Log.LastIndex,
        DurableIndex    = state.DurableIndex,
        CommitIndex     = state.CommitIndex,
        AppliedIndex    = state.LastApplied,
        SnapshotIndex   = state.Snapshot.LastIncluded.Index,
        MatchIndexes    = state.Role is Protocol.Role.Leader leader
            ? leader.Followers.Select(follower => follower.MatchIndex).ToValueDictionary()
            : NoMatchIndexes,
        Alarms          = state.Alarms.ToValueList(),
        FailureTolerance = Protocol.FailureTolerance.Of(state).Map(tolerance => tolerance.Current).ToNullable(),
        SnapshotFeatureLevel = Math.Max(1, state.Snapshot.Configuration.Metadata.FeatureLevel),
    };

    internal static NodeRole GetRole(NodeState state) => state.Role switch
    {
        Protocol.Role.Follower => NodeRole.Follower,
        Protocol.Role.PreCandidate => NodeRole.PreCandidate,
        Protocol.Role.Candidate => NodeRole.Candidate,
        Protocol.Role.Leader => NodeRole.Leader,
    };
}

/// <summary>The role of a node (§3.3).</summary>
public enum NodeRole
{
    /// <summary>It receives the log from a leader, or waits for one. Learners and stopped nodes have this role, too.</summary>
    Follower,

    /// <summary>It checks whether it could win an election, without disturbing the other nodes (§9.6).</summary>
    PreCandidate,

    /// <summary>It asks for votes.</summary>
    Candidate,

    /// <summary>It has won the election of its term.</summary>
    Leader,
}
