namespace RxRaft.Samples;

/// <summary>The cluster of a scenario, and the values that later steps need.</summary>
internal sealed class ScenarioContext(SimulatedCluster cluster)
{
    public SimulatedCluster Cluster { get; } = cluster;

    /// <summary>The leader before the network failure.</summary>
    public NodeId FirstLeader { get; set; }

    /// <summary>The leader that was elected during the network failure.</summary>
    public NodeId SecondLeader { get; set; }

    /// <summary>The term of <see cref="SecondLeader"/>.</summary>
    public Term SecondTerm { get; set; }

    /// <summary>The two nodes that are isolated while there is no quorum.</summary>
    public Seq<NodeId> IsolatedNodes { get; set; } = [];

    /// <summary>The leader of the latest term.</summary>
    public NodeId Leader => Cluster.Leader ?? throw new InvalidOperationException("The cluster has no leader");

    /// <summary>Whether one of these nodes is leader, and all of them follow it in its term.</summary>
    public bool HaveCommonLeader(Seq<NodeId> nodes) => Cluster.Leader.Exists(leader =>
        nodes.Contains(leader) && nodes.ForAll(node => Follows(node, leader, Cluster.GetState(leader).CurrentTerm)));

    /// <summary>Whether a node knows this leader in this term.</summary>
    public bool Follows(NodeId node, NodeId leader, Term term) =>
        Cluster.GetState(node) is var state && state.CurrentTerm == term && state.LeaderId == leader;

    /// <summary>Returns all nodes except some.</summary>
    public Seq<NodeId> NodesExcept(params ReadOnlySpan<NodeId> excluded)
    {
        var excludedNodes = toSeq(excluded.ToArray());
        return toSeq(Cluster.Nodes).Filter(node => !excludedNodes.Contains(node)).Strict();
    }
}
