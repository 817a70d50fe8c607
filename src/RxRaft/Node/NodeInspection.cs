namespace RxRaft.Protocol;

/// <summary>Shows the algorithm inside a running node, for tools and teaching. Applications use <see cref="IRaftNode.Status"/>.</summary>
[Experimental("RXRAFT001")]
public static class NodeInspection
{
    /// <summary>Returns the state after the node's latest step, also when the node has stopped. Can be called from any thread.</summary>
    /// <exception cref="ArgumentNullException">The node is null.</exception>
    /// <exception cref="InvalidOperationException">Its host has not started the node yet.</exception>
    public static NodeState GetState(this IRaftNode node) => GetStarted(node).State;

    /// <summary>
    /// Returns the latest step and every later one, with their effects and reasons. Completes when the node is disposed; fails with the
    /// reason when the node halts. Unlike all other observers of a node, these run within the step, before its effects start.
    /// One that blocks stops the whole node, and so does code after an <c>await</c> of this stream.
    /// </summary>
    /// <exception cref="ArgumentNullException">The node is null.</exception>
    /// <exception cref="InvalidOperationException">Its host has not started the node yet.</exception>
    public static IObservable<Transition> ObserveTransitions(this IRaftNode node) => GetStarted(node).Transitions;

    private static RaftNode GetStarted(IRaftNode node) => node switch
    {
        RaftNode started => started,
        IHostedNode hosted => hosted.Started,
        null => throw new ArgumentNullException(nameof(node)),
        _ => throw new ArgumentException($"{node.GetType().Name} is not a node of RxRaft", nameof(node)),
    };
}

/// <summary>Stands for a node that a host starts.</summary>
internal interface IHostedNode : IRaftNode
{
    /// <exception cref="InvalidOperationException">The host has not started it yet.</exception>
    RaftNode Started { get; }
}
