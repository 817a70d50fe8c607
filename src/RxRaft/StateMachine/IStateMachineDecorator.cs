namespace RxRaft;

/// <summary>Wraps the state machine with which a node applies entries. The simulator uses it to check each command.</summary>
internal interface IStateMachineDecorator
{
    IStateMachine<TState, TCommand, TResult> Decorate<TState, TCommand, TResult>(
        NodeId node, IStateMachine<TState, TCommand, TResult> stateMachine);
}
