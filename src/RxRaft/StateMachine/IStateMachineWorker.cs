namespace RxRaft;

/// <summary>Runs the state machine of a node, outside of the node's steps.</summary>
internal interface IStateMachineWorker
{
    /// <summary>Processes work items in order.</summary>
    /// <returns>The results, such as <see cref="Input.Applied"/>; fails when the state machine fails.</returns>
    IObservable<Input> Run(IObservable<StateMachineWorkItem> work);
}
