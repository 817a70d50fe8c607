using System.Reactive.Linq;

namespace RxRaft;

/// <summary>
/// The worker of a node without a state machine, which only elects leaders. It applies nothing, and its snapshots are empty.
/// </summary>
internal sealed class NullStateMachineWorker(IStorage storage) : IStateMachineWorker
{
    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => work.SelectMany(Process);

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        StateMachineWorkItem.Apply(var entries) => Observable.Return(new Input.Applied(entries[^1].Index)),
        StateMachineWorkItem.Restore(var snapshot, _) => Observable.Return(new Input.Applied(snapshot.LastIncluded.Index)),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) =>
            Observable.Defer(() => storage.SaveSnapshot(last, configuration, _ => { })).ToInput(),
        StateMachineWorkItem.Read => Observable.Empty<Input>(),         // a node without a state machine offers no reads
        _ => throw Unreachable.Case(workItem),
    };
}
