using System.Diagnostics.CodeAnalysis;
using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the work items of a node's state machines in order, and turns their results into inputs of the node.</summary>
/// <param name="replica">Applies entries to states.</param>
/// <param name="storage">Stores the snapshots.</param>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="scheduler">
/// Applies commands, one work item at a time: on the state machine's own thread, or on a thread that reads a connection.
/// </param>
/// <param name="snapshotScheduler">Writes snapshots and computes digests while commands are being applied.</param>
/// <param name="settings">Has the limits.</param>
/// <param name="progress">Tells a monitor what the state machines are doing.</param>
/// <param name="dryRuns">Gets the states whose level could rise.</param>
/// <param name="report">Passes the result of a digest to the node.</param>
[SuppressMessage("Design", "CA1001", Justification = "The end of Run disposes of the workers")]
internal sealed class StateMachineWorker(
    Replica replica, IStorage storage, PendingRequests requests, IScheduler scheduler, IScheduler snapshotScheduler,
    ProtocolOptions settings, StateMachineProgress progress, UpgradeDryRuns dryRuns, Action<Input> report)
{
    private readonly SnapshotWorker snapshots = new(storage, snapshotScheduler);
    private readonly ThrottledWorker digests = new(snapshotScheduler, timers: snapshotScheduler);
    private readonly int maxQueuedReads = settings.Limits.MaxPendingReads;
    private int queuedReads;

    /// <summary>The check of the replay after a restart; by default null, for no check.</summary>
    public ReplayCheck? ReplayCheck { get; init; }

    /// <summary>Creates a worker for one state machine, without timers and without a feed. For tests.</summary>
    /// <param name="states">Gets every state with the index of its entry, and completes when the work ends.</param>
    public static StateMachineWorker Create<TState>(
        IStateMachine<TState> stateMachine, IStorage storage, PendingRequests requests,
        IObserver<(LogIndex Index, TState State)> states, IScheduler scheduler, IScheduler snapshotScheduler, Action<Input>? report = null)
    {
        var progress = new StateMachineProgress();
        var applier = new EntryApplier<TState>(
            stateMachine, requests, states, progress, scheduler, feed: null, new(Limits.Default.IdempotencyLimit, new()));
        var dryRuns = new UpgradeDryRuns(snapshotScheduler, scheduler, report: _ => { });
        return new(
            new(requests, applier), storage, requests, scheduler, snapshotScheduler, ProtocolOptions.Default, progress, dryRuns,
            report ?? (_ => { }));
    }

    /// <returns>The results, such as <see cref="Input.Applied"/>; fails when an invariant is broken.</returns>
    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => replica.AddWakeUps(work)
        .Where(TryAdmit)
        .Do(progress.OnQueued)
        .ObserveOn(scheduler)
        .SelectMany(workItem =>
        {
            var results = Process(workItem);
            if (workItem is StateMachineWorkItem.Read read) Interlocked.Add(ref queuedReads, -read.Requests.Count);
            else CheckTimers(isWakeUp: workItem is StateMachineWorkItem.CheckTimers);
            replica.OfferUpgrades(dryRuns);
            progress.OnCompleted();
            return results;
        })
        .Do(_ => { }, replica.End)
        .Finally(dryRuns.Dispose)
        .Finally(digests.Dispose)
        .Finally(() => replica.End(reason: null));

    /// <summary>Computes the digest with which the nodes compare their states.</summary>
    private Input ComputeDigest(LogPosition position, IStateCopy[] states)
    {
        try
        {
            var clock = snapshotScheduler.StartStopwatch();
            var digest = new StateDigest(position, toSeq(states.Select(state => state.ComputeDigest()).Somes()).Strict());
            return new Input.DigestComputed(digest) { IsAboveLevel = states.DescribePrematureUse() is not null, Duration = clock.Elapsed };
        }
        catch (Exception failure)
        {
            // All nodes would halt at the same entry. The next snapshot runs the same code, and ends the alarm if it succeeds.
            var problem = $"The state cannot be compared with a snapshot or another node: {ApplyReports.Describe(failure)}";
            return new Input.AlarmChanged(AlarmKind.SnapshotFailed, problem);
        }
    }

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

    private void CheckTimers(bool isWakeUp)
    {
        progress.OnStarted(StateMachineActivity.CheckingTimers, LogIndex.Zero);
        replica.CheckTimers(isWakeUp);
    }

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        StateMachineWorkItem.Restore(var snapshot, var bytes) => Restore(snapshot, bytes),
        StateMachineWorkItem.Stop(var problem) => Stop(problem),
        _ when replica.HasStopped => Drop(workItem),
        StateMachineWorkItem.Apply apply => Apply(apply),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        StateMachineWorkItem.CheckTimers => Observable.Empty<Input>(),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) => snapshots.Take(replica.Copy(), last, configuration),
        _ => throw Unreachable.Case(workItem),
    };

    private IObservable<Input> Restore(Snapshot snapshot, Stream bytes)
    {
        var results = ReplayCheck?.Restore(snapshot, bytes) ?? replica.Restore(snapshot, bytes);
        if (!replica.HasStopped) progress.IsStateUntrusted = false;
        return results.ToObservable(Scheduler.Immediate);
    }

    private IObservable<Input> Stop(string problem)
    {
        progress.IsStateUntrusted = true;
        return Observable.Return<Input>(replica.Stop(replica.Copy().DescribePrematureUse() is { } use ? $"{problem}. {use}" : problem));
    }

    private IObservable<Input> Apply(StateMachineWorkItem.Apply workItem)
    {
        var (applied, failedCommands, statesToCheck) = ReplayCheck?.Apply(workItem.Entries) ?? replica.Apply(workItem.Entries);
        if (replica.HasStopped) Drop(workItem);

        var results = Observable.Return<Input>(applied);
        if (!failedCommands.IsEmpty) results = failedCommands.ToObservable(Scheduler.Immediate).Concat(results);

        // Nodes whose replay is wrong could otherwise outvote the one that has not been restarted yet.
        if (statesToCheck is not [var first, ..] || progress.IsStateUntrusted) return results;

        var check = workItem.Entries[(int)(first.LastApplied.Value - workItem.Entries[0].Index.Value)].Position;
        digests.Enqueue(() => report(ComputeDigest(check, statesToCheck)), skipsPause: true);
        return results;
    }

    private IObservable<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead(request);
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
