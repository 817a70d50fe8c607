using System.Reactive.Linq;

namespace RxRaft;

/// <summary>
/// The worker of a node without a state machine, which only elects leaders. It applies nothing, and its snapshots are empty.
/// </summary>
internal sealed class NullStateMachineWorker(IStorage storage, PendingRequests requests) : IStateMachineWorker
{
    private LogIndex lastApplied;

    /// <summary>Not null once the cluster has a part. An empty snapshot would lose its state.</summary>
    private Input.ApplyStopped? stopped;

    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => work.SelectMany(Process);

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        StateMachineWorkItem.Restore restore => Skip(restore),
        _ when stopped is not null => StateMachineWorker.Drop(workItem, requests),
        StateMachineWorkItem.Apply(var entries) => Skip(entries),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) =>
            Observable.Defer(() => storage.SaveSnapshot(last, configuration, _ => { })).ToInput(),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        _ => throw Unreachable.Case(workItem),
    };

    private IObservable<Input> Skip(StateMachineWorkItem.Restore restore)
    {
        restore.Bytes.Dispose();
        Pass(restore.Snapshot.LastIncluded.Index, restore.Snapshot.Configuration);
        return ReportProgress();
    }

    private IObservable<Input> Skip(LogEntries entries)
    {
        foreach (var entry in entries) Pass(entry.Index, (entry.Payload as Payload.Configure)?.Configuration);
        return ReportProgress();
    }

    private void Pass(LogIndex index, ClusterConfiguration? configuration)
    {
        if (configuration?.Metadata.Parts is [var part, ..]) stopped ??= ApplyReports.ForMissingPart(part.Name, lastApplied);
        lastApplied = index;
    }

    private IObservable<Input> ReportProgress() => Observable.Return(stopped ?? (Input)new Input.Applied(lastApplied));

    /// <summary>There is no state, but a health check reads to see whether the node takes part in the cluster.</summary>
    private IObservable<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead(request);
        return Observable.Empty<Input>();
    }
}
