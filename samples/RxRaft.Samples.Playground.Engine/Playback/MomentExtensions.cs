namespace RxRaft.Samples.Playground;

/// <summary>Facts that follow from a moment.</summary>
public static class MomentExtensions
{
    /// <summary>Returns the running leader with the latest term, or null.</summary>
    public static NodeState? FindLeader(this Moment moment)
    {
        NodeState? leader = null;
        foreach (var node in moment.Nodes)
            if (node is { Status: ProcessStatus.Running, State.Role: Role.Leader } && !(leader?.CurrentTerm > node.State.CurrentTerm))
                leader = node.State;
        return leader;
    }

    /// <summary>Returns a node by its name, or null if its state is not known.</summary>
    public static NodeMoment? FindNode(this Moment moment, string? name) =>
        moment.Nodes.FirstOrDefault(node => node.State.Self.ToString() == name);

    /// <summary>Returns the configuration of the leader, or without one that of the most up-to-date log (§3.6.1).</summary>
    public static ClusterConfiguration GetConfiguration(this Moment moment) =>
        (moment.FindLeader() ?? moment.Nodes.MaxBy(node => node.State.LastLog)?.State)?.Configuration ?? ClusterConfiguration.Empty;
}
