using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>A node without time and randomness (see <see cref="ClockAbstraction"/>), with its disks.</summary>
internal sealed class NodeComponent(int id, ulong[] fingerprints, NodeState state, NodeDisks disks, int logId)
    : StateComponent(id, fingerprints)
{
    public NodeState State => state;

    public NodeDisks Disks => disks;

    /// <summary>The cluster whose configuration the node has stored, see <see cref="StateEncoding.EncodeCluster"/>.</summary>
    public int Cluster { get; } = StateEncoding.EncodeCluster(disks.Current.Log.Configuration.Metadata.Identity);

    /// <summary>Id of the node's log. Nodes with equal logs have the same id.</summary>
    public int LogId => logId;

    /// <summary>The persisted term. Only with another disk does the node return to an earlier term.</summary>
    public int PersistedTerm { get; } = (int)disks.Current.CurrentTerm.Value;

    public bool IsLeader { get; } = state.Role is Role.Leader;

    /// <summary>Whether the node accepts a new read: its leader is known, and it has no queued reads that the new one would join.</summary>
    public bool AcceptsReads { get; } = state.LeaderId.IsSome && state.ForwardedRequests.QueuedReads.IsEmpty;

    /// <summary>Whether the node has forwarded requests that it abandons when the leader's answer is late.</summary>
    public bool HasExpirableRequests { get; } = !ReferenceEquals(state.ForwardedRequests, ForwardedRequests.Empty)
        && (state.ForwardedRequests.ActiveReadRound.IsSome || !state.ForwardedRequests.Proposals.IsEmpty);

    public int LogLength { get; } = (int)state.Log.LastIndex.Value;

    /// <summary>The deadlines that can expire at the node.</summary>
    public DeadlineKind[] Deadlines { get; } = GetDeadlines(state);

    private static DeadlineKind[] GetDeadlines(NodeState state)
    {
        var deadlines = new List<DeadlineKind>(GetRoleDeadlines(state));
        if (state.Role is Role.Leader && state.Failover.DelaysLease) deadlines.Add(DeadlineKind.OldLease);
        if (ClockAbstraction.IsDiscovering(state)) deadlines.Add(DeadlineKind.Discovery);
        return [.. deadlines];
    }

    private static DeadlineKind[] GetRoleDeadlines(NodeState state) => state.Role switch
    {
        Role.Leader { Requests: { Change.IsNone: true, Transfer.IsNone: true } } => [DeadlineKind.Heartbeat, DeadlineKind.QuorumContact],
        Role.Leader => [DeadlineKind.Heartbeat, DeadlineKind.HeartbeatAndRequestTimeout, DeadlineKind.QuorumContact],
        Role.Candidate candidate when candidate.RetryDeadline < state.ElectionDeadline =>
            [DeadlineKind.Election, DeadlineKind.VoteRequestRetry],
        Role.Follower or Role.PreCandidate or Role.Candidate => [DeadlineKind.Election],
    };
}
