namespace RxRaft;

/// <summary>A node at one moment, from which its public streams compute their values when they deliver them.</summary>
/// <param name="State">The state after a step. Once the node has stopped, that of a follower without a leader.</param>
/// <param name="Lease">The lease that the node held then, or null.</param>
/// <param name="Change">How it differs from the moment before.</param>
internal readonly record struct NodeMoment(NodeState State, Lease? Lease, NodeChange Change);

/// <summary>What has changed at a node.</summary>
internal enum NodeChange
{
    /// <summary>Only indexes, or nothing, as in almost every step.</summary>
    Progress,

    /// <summary>The role, term, leader, members or alarms have changed, or the node has gained its lease.</summary>
    Standing,

    /// <summary>The node has lost its lease.</summary>
    LeaseLost,
}
