namespace RxRaft.Testing;

/// <summary>The state of a cluster that <see cref="ClusterProperties"/> reads besides the events.</summary>
internal interface IClusterView
{
    /// <summary>The seed that reproduces this simulation.</summary>
    ulong Seed { get; }

    /// <summary>Simulated time since the cluster was created.</summary>
    TimeSpan Now { get; }

    /// <summary>Running nodes that hold a valid lease at the moment, by their own clocks.</summary>
    Seq<NodeId> LeaseHolders { get; }

    /// <summary>The state of a running node after its last step.</summary>
    NodeState GetState(NodeId node);

    /// <summary>The state that a node is certain to have after a crash at this moment.</summary>
    PersistentState GetDurableState(NodeId node);

    /// <summary>The time until a moment on the node's own clock; negative when the moment has passed.</summary>
    TimeSpan GetRemainingTime(NodeId node, MonotonicTime until);
}
