using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the work items of a replicated state machine in order, and turns their results into inputs of the node.</summary>
internal sealed class StateMachineWorker<TState, TCommand, TResult> : IStateMachineWorker
{
    private readonly PendingRequests requests;
    private readonly IObserver<(LogIndex Index, TState State)> states;
    private readonly IScheduler scheduler;
    private readonly StateMachineProgress progress;
    private readonly EntryApplier<TState, TCommand, TResult> applier;
    private readonly SnapshotWorker<TState, TCommand, TResult> snapshots;
    private readonly DigestWorker<TState, TCommand, TResult> digests;
    private readonly TimerRunner<TState, TCommand, TResult>? timers;
    private readonly int maxQueuedReads;
    private int queuedReads;

    /// <param name="stateMachine">Applies commands to states.</param>
    /// <param name="storage">Stores the snapshots.</param>
    /// <param name="requests">The clients that wait for results.</param>
    /// <param name="states">Gets every state with the index of its entry, and completes when the node ends.</param>
    /// <param name="scheduler">
    /// Applies commands, one work item at a time: on the state machine's own thread, or on a thread that reads a connection.
    /// </param>
    /// <param name="snapshotScheduler">Writes snapshots and computes digests while commands are being applied.</param>
    /// <param name="settings">Has the limits; by default <see cref="ProtocolSettings.Default"/>.</param>
    /// <param name="progress">Tells a monitor what the state machine is doing, if there is one.</param>
    /// <param name="timers">Fires the state machine's timers; by default they are ignored.</param>
    /// <param name="feed">Gets the applied commands; by default they are not kept.</param>
    public StateMachineWorker(
        IStateMachine<TState, TCommand, TResult> stateMachine, IStorage storage, PendingRequests requests,
        IObserver<(LogIndex Index, TState State)> states, IScheduler scheduler, IScheduler snapshotScheduler,
        ProtocolSettings? settings = null, StateMachineProgress? progress = null, TimerRunner<TState, TCommand, TResult>? timers = null,
        NodeFeed<TState, TCommand, TResult>? feed = null)
    {
        this.requests = requests;
        this.timers = timers;
        this.states = states;
        this.scheduler = scheduler;
        this.progress = progress ?? new();
        var maxKeyBytes = (settings ?? ProtocolSettings.Default).Limits.IdempotencyLimit;
        var keyMemory = new KeyMemory<TResult>(maxKeyBytes, this.progress);
        applier = new(stateMachine, requests, states, this.progress, scheduler, feed, keyMemory);
        snapshots = new(new(stateMachine, settings?.Snapshots.MaxVerifiedBytes), storage, snapshotScheduler);
        digests = new(stateMachine, snapshotScheduler);
        maxQueuedReads = (settings ?? ProtocolSettings.Default).Limits.MaxPendingReads;
    }

    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => (timers?.AddWakeUps(work) ?? work)
        .Where(TryAdmit)
        .Do(progress.OnQueued)
        .ObserveOn(scheduler)
        .SelectMany(workItem =>
        {
            var results = Process(workItem);
            if (workItem is StateMachineWorkItem.CheckTimers) timers?.OnWakeUp();
            if (workItem is StateMachineWorkItem.Read read) Interlocked.Add(ref queuedReads, -read.Requests.Count);
            else timers?.Check(applier.Current);
            progress.OnCompleted();
            return results;
        })
        .Do(_ => { }, states.OnError)
        .Finally(states.OnCompleted);

    /// <summary>The algorithm counts a read only until it is confirmed, but it waits longest here if the state machine is slow.</summary>
    private bool TryAdmit(StateMachineWorkItem workItem)
    {
        if (workItem is not StateMachineWorkItem.Read(var reads)) return true;

        if (Volatile.Read(ref queuedReads) < maxQueuedReads)
        {
            Interlocked.Add(ref queuedReads, reads.Count);
            return true;
        }

        var busy = AdmissionControl.CreateBusyOutcome(nameof(Limits.MaxPendingReads), maxQueuedReads);
        foreach (var request in reads) requests.Answer(request, busy);
        return false;
    }

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        StateMachineWorkItem.Restore(var snapshot, var bytes) => applier.Restore(snapshot, bytes).ToObservable(Scheduler.Immediate),
        _ when applier.HasStopped => Drop(workItem),
        StateMachineWorkItem.Apply apply => Apply(apply),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        StateMachineWorkItem.CheckTimers => Observable.Empty<Input>(),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) => snapshots.Take(applier.GetReplicatedState(), last, configuration),
        _ => throw Unreachable.Case(workItem),
    };

    private IObservable<Input> Apply(StateMachineWorkItem.Apply workItem)
    {
        var (applied, failedCommands, stateToCheck) = applier.Apply(workItem.Entries);
        if (applier.HasStopped) Drop(workItem);

        var results = Observable.Return<Input>(applied);
        if (!failedCommands.IsEmpty) results = failedCommands.ToObservable(Scheduler.Immediate).Concat(results);
        if (stateToCheck.Case is ReplicatedState<TState, TResult> state && digests.Enqueue(state).Case is IObservable<Input> digest)
            results = results.Concat(digest);
        return results;
    }

    private IObservable<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead(request, applier.State);
        return Observable.Empty<Input>();
    }

    /// <summary>Ends the requests of a work item that this node cannot do. Other nodes may still apply its commands.</summary>
    private IObservable<Input> Drop(StateMachineWorkItem workItem)
    {
        var dropped = workItem is StateMachineWorkItem.Apply(var entries) ? entries.Choose(entry => entry.Payload.RequestId)
            : workItem is StateMachineWorkItem.Read(var reads) ? reads : [];
        foreach (var request in dropped) requests.Answer(request, new RequestOutcome.Unknown());
        return Observable.Empty<Input>();
    }
}
