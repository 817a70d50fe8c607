using LanguageExt;

namespace RxRaft.Samples.Playground;

/// <summary>Pauses the state machines of some nodes, so that their backlog of committed entries grows.</summary>
/// <param name="step">The algorithm.</param>
internal sealed class ApplyPauses(Func<NodeState, Input, Transition> step)
{
    private Set<Ascending<NodeId>, NodeId> pausedNodes = [];
    private Set<Ascending<NodeId>, NodeId> resumedNodes = [];

    /// <summary>The node no longer learns that its state machine has applied entries.</summary>
    public void Pause(NodeId node) => pausedNodes = pausedNodes.TryAdd(node);

    /// <summary>The state machine of the node has applied all committed entries.</summary>
    public void Resume(NodeId node) => (pausedNodes, resumedNodes) = (pausedNodes.Remove(node), resumedNodes.TryAdd(node));

    public Transition Step(NodeState state, Input input) =>
        pausedNodes.Contains(state.Self) ? input is Input.Applied ? state.ToTransition() : step(state, input)
        : resumedNodes.Contains(state.Self) ? step(Raft.Step(state, new Input.Applied(state.CommitIndex) { At = input.At }).State, input)
        : step(state, input);
}
