using System.Reactive.Linq;

namespace RxRaft;

/// <summary>
/// The worker of a node without a state machine, which only elects leaders. It applies nothing, and its snapshots are empty.
/// </summary>
internal sealed class NullStateMachineWorker(IStorage storage, PendingRequests requests) : IStateMachineWorker
{
    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => work.SelectMany(Process);

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        StateMachineWorkItem.Apply(var entries) => Observable.Return(new Input.Applied(entries[^1].Index)),
        StateMachineWorkItem.Restore restore => Skip(restore),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) =>
            Observable.Defer(() => storage.SaveSnapshot(last, configuration, _ => { })).ToInput(),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        _ => throw Unreachable.Case(workItem),
    };

    private static IObservable<Input> Skip(StateMachineWorkItem.Restore restore)
    {
        restore.Bytes.Dispose();
        return Observable.Return(new Input.Applied(restore.Snapshot.LastIncluded.Index));
    }

    /// <summary>There is no state, but a health check reads to see whether the node takes part in the cluster.</summary>
    private IObservable<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead<object?>(request, null);
        return Observable.Empty<Input>();
    }
}
