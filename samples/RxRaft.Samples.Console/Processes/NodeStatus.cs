using System.Linq;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>What a real node knows at one moment. Immutable.</summary>
/// <param name="At">The time since the node started.</param>
/// <param name="State">The state after the latest step.</param>
/// <param name="SinceStep">The time since that step.</param>
/// <param name="Count">The count of the node's state machine.</param>
/// <param name="Connections">The connections by peer.</param>
/// <param name="ConfiguredNodes">The nodes in the options, members or not.</param>
/// <param name="Transport">The counters of the transport.</param>
internal sealed record NodeStatus(
    TimeSpan At, NodeState State, TimeSpan SinceStep, long Count, Map<Ascending<NodeId>, NodeId, PeerConnection> Connections,
    Seq<NodeId> ConfiguredNodes, TransportCounters Transport)
{
    /// <summary>All nodes that this node knows, itself included, in the order of their ids.</summary>
    public Seq<NodeId> Nodes =>
        toSeq(NodeSet.From(ConfiguredNodes.Concat(toSeq(Connections.Keys))).TryAddRange(State.Configuration.Members)).Strict();

    /// <summary>The countdowns of the node, the most important first.</summary>
    public Seq<Countdown> Countdowns => Countdown.For(State, deadline => deadline - State.Now - SinceStep);

    /// <summary>The role of this node, such as <c>LEADER</c>.</summary>
    public string Role => State.Role switch
    {
        _ when State.HasNeverJoined => "not joined",
        RxRaft.Protocol.Role.Leader => "LEADER",
        RxRaft.Protocol.Role.Candidate => "candidate",
        RxRaft.Protocol.Role.PreCandidate => "pre-vote",
        _ when State.IsVoter => "follower",
        _ when State.Configuration.Members.Contains(State.Self) => "learner",
        _ => "removed",
    };

    /// <summary>Returns the role of another node, as far as this node knows it.</summary>
    public string GetRole(NodeId other) =>
        State.LeaderId == other ? "LEADER"
        : State.Configuration.IsVoter(other) ? "voter"
        : State.Configuration.Members.Contains(other) ? "learner"
        : "non-member";

    /// <summary>Returns the replication progress of another node. Only a leader knows it.</summary>
    public Option<FollowerProgress> GetProgress(NodeId other) =>
        State.Role is RxRaft.Protocol.Role.Leader leader ? leader.Followers.Find(other) : None;

    /// <summary>Returns the result of the command <c>state</c>.</summary>
    public override string ToString() => Invariant(
        $"{Role} in {State.CurrentTerm}, leader {TableFormat.FormatNode(State.LeaderId)}, last log entry {State.LastLog}, ")
        + Invariant($"commit index {State.CommitIndex}, count {Count}, {State.Configuration}");
}
