namespace RxRaft;

/// <summary>Wraps the state machine with which a node applies entries. The simulator uses it to check each command.</summary>
internal interface IStateMachineDecorator
{
    RaftStateMachine<TState> Decorate<TState>(
        NodeId node, RaftStateMachine<TState> stateMachine);
}
