using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the work items of a node's state machines in order, and turns their results into inputs of the node.</summary>
/// <param name="replica">Applies entries to states.</param>
/// <param name="storage">Stores the snapshots.</param>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="scheduler">
/// Applies commands, one work item at a time: on the state machine's own thread, or on a thread that reads a connection.
/// </param>
/// <param name="snapshotScheduler">Writes snapshots while commands are being applied.</param>
/// <param name="settings">Has the limits.</param>
/// <param name="progress">Tells a monitor what the state machines are doing.</param>
/// <param name="dryRuns">Gets the states whose level could rise.</param>
/// <param name="checks">Compare the results with those of other nodes, and a replay with the earlier run.</param>
/// <param name="surveyor">Computes the digests of the states.</param>
[SuppressMessage("Design", "CA1001", Justification = "The end of Run disposes of the workers")]
internal sealed class StateMachineWorker(
    Replica replica, IStorage storage, PendingRequests requests, IScheduler scheduler, IScheduler snapshotScheduler,
    ProtocolOptions settings, StateMachineProgress progress, UpgradeDryRuns dryRuns, ReplicaChecks checks, StateSurveyor surveyor)
{
    private readonly SnapshotWorker snapshots = new(storage, snapshotScheduler);
    private readonly int maxQueuedReads = settings.Limits.MaxPendingReads;
    private readonly CompositeDisposable runningSnapshots = [];
    private int queuedReads;

    /// <summary>Processes the work items until the subscription ends. Subscribe only once.</summary>
    /// <returns>The results, such as <see cref="Input.Applied"/>, from several threads. Fails when an invariant is broken.</returns>
    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => Observable.Create<Input>(results =>
    {
        var queue = new Subject<StateMachineWorkItem>();
        return new CompositeDisposable(
            queue.ObserveOn(scheduler).Subscribe(item => ProcessOrFail(item, results)),
            replica.AddWakeUps(work).Subscribe(item => Admit(item, queue), failure => Fail(failure, results)),
            runningSnapshots, dryRuns, surveyor, Disposable.Create(() => replica.End(reason: null)));
    });

    /// <summary>Queues a work item, but rejects reads if too many wait. The algorithm's own limit does not count confirmed reads.</summary>
    private void Admit(StateMachineWorkItem item, Subject<StateMachineWorkItem> queue)
    {
        if (item is StateMachineWorkItem.Read(var reads))
        {
            if (Volatile.Read(ref queuedReads) >= maxQueuedReads)
            {
                Answer(reads, AdmissionControl.CreateBusyOutcome(nameof(Limits.MaxPendingReads), maxQueuedReads));
                return;
            }

            Interlocked.Add(ref queuedReads, reads.Count);
        }

        progress.OnQueued(item);
        queue.OnNext(item);
    }

    private void ProcessOrFail(StateMachineWorkItem item, IObserver<Input> results)
    {
        try
        {
            var outcome = Process(item, results);
            if (item is StateMachineWorkItem.Read read) Interlocked.Add(ref queuedReads, -read.Requests.Count);
            else if (!IsAboutResults(item)) CheckTimers(isWakeUp: item is StateMachineWorkItem.CheckTimers);
            replica.OfferUpgrades(dryRuns);
            progress.OnCompleted();
            for (var i = 0; i < outcome.Count; i++) results.OnNext(outcome[i]);
        }
        catch (Exception failure)
        {
            Fail(failure, results);
        }
    }

    private static bool IsAboutResults(StateMachineWorkItem item) =>
        item is StateMachineWorkItem.ReadResults or StateMachineWorkItem.ReleaseResults or StateMachineWorkItem.DiscardResults;

    /// <param name="laterResults">Gets the results of snapshots, which other threads finish.</param>
    /// <returns>The results that are known at once.</returns>
    private Seq<Input> Process(StateMachineWorkItem item, IObserver<Input> laterResults) => item switch
    {
        StateMachineWorkItem.Restore(var snapshot, var bytes) => Restore(snapshot, bytes),
        StateMachineWorkItem.Stop(var problem) => Stop(problem),
        StateMachineWorkItem.ReleaseResults(var verdict) => Release(verdict),
        StateMachineWorkItem.DiscardResults(var lastIndex) => Discard(lastIndex),
        StateMachineWorkItem.ExpectResults(var build, var digests) => Expect(build, digests),
        _ when replica.HasStopped => Drop(item),
        StateMachineWorkItem.Apply apply => Apply(apply),
        StateMachineWorkItem.ReadResults(var peer, var digests) => ReadResults(peer, digests),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        StateMachineWorkItem.CheckTimers => default,
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) => StartSnapshot(last, configuration, laterResults),
    };

    private Seq<Input> Apply(StateMachineWorkItem.Apply item)
    {
        checks.Answers.BeginBatch(item.HoldsResults);
        var (applied, failedCommands, statesToCheck) = checks.Replay.Apply(replica, item.Entries);
        checks.Answers.EndBatch(replica.LastApplied);

        // Nodes whose replay is wrong could otherwise outvote the one that has not been restarted yet.
        if (replica.HasStopped) Drop(item);
        else if (checks.Replay.IsComplete) surveyor.OnApplied(item, statesToCheck);

        return failedCommands.IsEmpty ? Seq1(applied) : failedCommands.Add(applied);
    }

    private Seq<Input> ReadResults(NodeId peer, IReadOnlyList<ResultDigest> digests)
    {
        checks.Answers.OnQuestion(peer, digests, replica.LastApplied);
        return default;
    }

    private Seq<Input> Release(Effect.ReleaseResults verdict)
    {
        checks.Answers.Release(verdict);
        return default;
    }

    private Seq<Input> Expect(uint build, IReadOnlyList<ResultDigest> digests)
    {
        checks.Answers.OnShared(digests);
        checks.Replay.Expect(build, digests.Where(digest => digest.Index > replica.LastApplied));
        return default;
    }

    private Seq<Input> Discard(LogIndex lastIndex)
    {
        checks.Answers.Discard(lastIndex);
        return default;
    }

    private Seq<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead(request);
        return default;
    }

    private Seq<Input> StartSnapshot(LogPosition last, ClusterConfiguration configuration, IObserver<Input> laterResults)
    {
        var running = new SingleAssignmentDisposable();
        runningSnapshots.Add(running);
        running.Disposable = snapshots.Take(replica.Copy(), last, configuration)
            .Subscribe(laterResults.OnNext, failure => Fail(failure, laterResults), () => runningSnapshots.Remove(running));
        return default;
    }

    private Seq<Input> Restore(Snapshot snapshot, Stream bytes)
    {
        var clock = snapshotScheduler.StartStopwatch();
        var results = replica.Restore(snapshot, bytes);
        surveyor.OnRestored(clock.Elapsed);
        if (replica.HasStopped) return results;

        progress.IsStateUntrusted = false;
        checks.Replay.OnRestored();
        checks.Answers.OnRestored(replica.LastApplied);
        return results;
    }

    private Seq<Input> Stop(string problem)
    {
        progress.IsStateUntrusted = true;
        checks.Answers.OnOutvoted();
        return Seq1<Input>(replica.Stop(replica.Copy().DescribePrematureUse() is { } use ? $"{problem}. {use}" : problem));
    }

    /// <summary>Ends the requests of a work item that this node cannot do. Other nodes may still apply its commands.</summary>
    private Seq<Input> Drop(StateMachineWorkItem item)
    {
        var dropped = item is StateMachineWorkItem.Apply(var entries, _) ? entries.Choose(entry => entry.Payload.RequestId)
            : item is StateMachineWorkItem.Read(var reads) ? reads : [];
        Answer(dropped, new RequestOutcome.Unknown());
        return default;
    }

    private void Answer(IEnumerable<RequestId> waiting, RequestOutcome outcome)
    {
        foreach (var request in waiting) requests.Answer(request, outcome);
    }

    private void CheckTimers(bool isWakeUp)
    {
        progress.OnStarted(StateMachineActivity.CheckingTimers, LogIndex.Zero);
        replica.CheckTimers(isWakeUp);
    }

    private void Fail(Exception failure, IObserver<Input> results)
    {
        replica.End(failure);
        results.OnError(failure);
    }
}
