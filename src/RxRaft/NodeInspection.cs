namespace RxRaft.Protocol;

/// <summary>Shows the algorithm inside a running node, for tools and learners. Applications use <see cref="RaftNode.Status"/>.</summary>
[Experimental("RXRAFT001")]
public static class NodeInspection
{
    /// <summary>Returns the state after the node's latest step, also when the node has stopped. Can be called from any thread.</summary>
    /// <exception cref="ArgumentNullException">The node is null.</exception>
    public static NodeState GetState(this RaftNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.State;
    }

    /// <summary>
    /// Returns the latest step and every later one, with their effects and reasons. Completes when the node is disposed; fails with the
    /// reason when the node halts. Unlike all other observers of a node, these run within the step, before its effects start.
    /// One that blocks stops the whole node, and so does code after an <c>await</c> of this stream.
    /// </summary>
    /// <exception cref="ArgumentNullException">The node is null.</exception>
    public static IObservable<Transition> ObserveTransitions(this RaftNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Transitions;
    }
}
