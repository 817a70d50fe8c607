using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Runs a replicated state machine on one node: applies entries, answers clients, and takes and restores snapshots.</summary>
/// <param name="stateMachine">Applies commands to states.</param>
/// <param name="storage">Stores the snapshots.</param>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="states">Publishes every state with the index of its entry, and completes when the node ends.</param>
/// <param name="scheduler">
/// Applies commands, one work item at a time: on the state machine's own thread, or on a thread that reads a connection.
/// </param>
/// <param name="snapshotScheduler">Writes snapshots and computes digests while commands are being applied.</param>
internal sealed class StateMachineWorker<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, IStorage storage, PendingRequests requests,
    LatestValueSubject<(LogIndex Index, TState State)> states, IScheduler scheduler, IScheduler snapshotScheduler)
    : IStateMachineWorker
{
    /// <summary>
    /// This many entries are applied before the first client is answered. Most state machines need only microseconds for that.
    /// </summary>
    private const int MaxBatchSize = 16;

    private readonly List<(LogIndex Index, TState State)> appliedStates = new(MaxBatchSize);
    private readonly List<CommandOutcome<TResult>> outcomes = new(MaxBatchSize);
    private readonly ReportLimit failureLimit = new();
    private ReplicatedStateBuilder<TState, TResult> replicatedState = ReplicatedState.CreateInitial(stateMachine).ToBuilder();

    /// <summary>The state at the last <see cref="Payload.CheckState"/> entry of the current work item.</summary>
    private ReplicatedState<TState, TResult>? stateToCheck;

    /// <summary>The state that waits for its digest. A newer one replaces it, so that slow digests do not form a queue.</summary>
    private ReplicatedState<TState, TResult>? queuedCheck;

    /// <summary>The commands of the current work item for which the state machine has thrown.</summary>
    private Seq<Input> failedCommands = [];

    /// <summary>Why nothing is applied any more; null while the state machine runs.</summary>
    private Input.ApplyStopped? stopped;

    /// <inheritdoc cref="SnapshotPolicy.MaxVerifiedBytes"/>
    public long MaxVerifiedBytes { get; init; } = SnapshotPolicy.Default.MaxVerifiedBytes;

    /// <summary>What the state machine is doing. Can be read from any thread.</summary>
    public StateMachineProgress Progress { get; init; } = new();

    public IObservable<Input> Run(IObservable<StateMachineWorkItem> work) => work
        .Do(Progress.OnQueued)
        .ObserveOn(scheduler)
        .SelectMany(workItem =>
        {
            var results = Process(workItem);
            Progress.OnCompleted();
            return results;
        })
        .Do(_ => { }, states.Complete)
        .Finally(() => states.Complete());

    private IObservable<Input> Process(StateMachineWorkItem workItem) => workItem switch
    {
        not StateMachineWorkItem.Restore when stopped is not null => Drop(workItem),
        StateMachineWorkItem.Apply(var entries) => Apply(entries),
        StateMachineWorkItem.Read(var reads) => CompleteReads(reads),
        StateMachineWorkItem.TakeSnapshot(var last, var configuration) =>
            TakeSnapshot(replicatedState.ReplicatedState, last, configuration),
        StateMachineWorkItem.Restore(var snapshot, var bytes) => Restore(snapshot, bytes),
        _ => throw Unreachable.Case(workItem),
    };

    private IObservable<Input> Apply(LogEntries entries)
    {
        for (var i = 0; i < entries.RunCount; i++)
        {
            var run = entries.GetRun(i);
            for (var first = 0; first < run.Count && stopped is null; first += MaxBatchSize)
                ApplyBatch(run, first, Math.Min(run.Count, first + MaxBatchSize));
        }

        if (stopped is not null) Drop(new StateMachineWorkItem.Apply(entries));

        IObservable<Input> applied = new SingleValueObservable<Input>(stopped ?? (Input)new Input.Applied(replicatedState.LastApplied));
        if (!failedCommands.IsEmpty) (applied, failedCommands) = (failedCommands.ToObservable(Scheduler.Immediate).Concat(applied), []);
        if (stateToCheck is null) return applied;

        var isScheduled = Interlocked.Exchange(ref queuedCheck, stateToCheck) is not null;
        stateToCheck = null;
        return isScheduled ? applied : applied.Concat(RunInBackground(Observable.Defer(ComputeDigest)));
    }

    private IObservable<Input> ComputeDigest()
    {
        var (index, state, _) = Interlocked.Exchange(ref queuedCheck, null)!;
        try
        {
            // The schema must not depend on the current state: a difference could otherwise hide itself.
            var comparedType = stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);
            var schema = StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(comparedType));
            var value = ValueDigest.Compute(DeclaredOrder.Apply<TState>(stateMachine.GetComparedValue(state)));
            return Observable.Return(new Input.DigestComputed(new(index, schema, value)));
        }
        catch (Exception)
        {
            // All nodes would halt at the same entry. The next verified snapshot runs the same code, and raises an alarm with the cause.
            return EffectInterpreter.Completed;
        }
    }

    /// <summary>
    /// Applies some entries, publishes their states, and then answers their clients. In this order, so that an answered client never sees
    /// an older state.
    /// </summary>
    private void ApplyBatch(EntryRun run, int first, int end)
    {
        try
        {
            for (var i = first; i < end; i++)
            {
                Progress.OnStarted(StateMachineActivity.Applying, run.First.Index + i);
                outcomes.Add(ApplyEntry(run, i));
                if (stopped is not null) break;
                if (run.First.Payload is Payload.CheckState) stateToCheck = replicatedState.ReplicatedState;
                appliedStates.Add((replicatedState.LastApplied, replicatedState.State));
            }
        }
        finally
        {
            // Also for the entries before one that cannot be applied.
            if (appliedStates.Count > 0) states.PublishBatch(appliedStates);
            if (requests.Count > 0)         // followers usually have no waiting clients
                for (var i = 0; i < appliedStates.Count; i++) AnswerRequest(run, first + i, outcomes[i]);
            appliedStates.Clear();
            outcomes.Clear();
        }
    }

    private CommandOutcome<TResult> ApplyEntry(EntryRun run, int offset)
    {
        try
        {
            var outcome = offset == 0
                ? stateMachine.ApplyEntry(replicatedState, run.First)
                : stateMachine.ApplyPacked(replicatedState, run.First.Term, (Payload.Command)run.First.Payload, run.Packed!, offset - 1);
            if (outcome.Other is RequestOutcome<TResult>.Failed { Exception: { } exception }) ReportFailure(run[offset], exception);
            return outcome;
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForEntry(stateMachine.CommandSerializer, run[offset], failure);
            return CommandOutcome<TResult>.None;
        }
    }

    private void ReportFailure(LogEntry entry, Exception exception)
    {
        if (failureLimit.Count(scheduler.Now) is not { } omittedCount) return;
        failedCommands = failedCommands.Add(ApplyReports.ForFailedCommand(stateMachine.CommandSerializer, entry, exception, omittedCount));
    }

    /// <summary>Ends the requests of a work item that this node cannot do. Other nodes may still apply its commands.</summary>
    private IObservable<Input> Drop(StateMachineWorkItem workItem)
    {
        var dropped = workItem is StateMachineWorkItem.Apply(var entries) ? entries.Choose(entry => entry.Payload.RequestId)
            : workItem is StateMachineWorkItem.Read(var reads) ? reads : [];
        foreach (var request in dropped) requests.Answer(request, new RequestOutcome.Unknown());
        return EffectInterpreter.Completed;
    }

    private void AnswerRequest(EntryRun run, int offset, CommandOutcome<TResult> outcome)
    {
        var entry = run.First;
        Progress.OnStarted(StateMachineActivity.Answering, entry.Index + offset);
        switch (entry.Payload)
        {
            case Payload.Command first when !outcome.IsNone:
                requests.AnswerCommand(offset == 0 ? first.Request : PackedCommands.GetRequest(first, offset - 1), outcome);
                break;
            case Payload.OpenSession openSession:
                requests.Answer(openSession.Request, new RequestOutcome<SessionId>.Applied(new SessionId(entry.Index.Value)));
                break;
        }
    }

    private IObservable<Input> CompleteReads(Seq<RequestId> reads)
    {
        foreach (var request in reads) requests.CompleteRead(request, replicatedState.State);
        return EffectInterpreter.Completed;
    }

    /// <summary>Writes a snapshot in the background. The given state is immutable, so later entries can be applied meanwhile.</summary>
    private IObservable<Input> TakeSnapshot(ReplicatedState<TState, TResult> state, LogPosition last, ClusterConfiguration configuration)
    {
        if (state.LastApplied != last.Index)
            throw new InvariantViolationException($"the snapshot at {last} has the state at {state.LastApplied}");

        var save = Observable.Defer(() => storage.SaveSnapshot(last, configuration, writer => WriteSnapshot(state, last, writer)));
        return RunInBackground(save).Select(snapshot => snapshot.Size <= System.Array.MaxLength
            ? snapshot
            : throw new SerializationLossException($"the snapshot at {last} is too large to be read back: "
                + TextFormat.Invariant($"it has {snapshot.Size} bytes; the maximum is {System.Array.MaxLength}"))).ToInput();
    }

    /// <summary>Starts work on the snapshot scheduler.</summary>
    /// <remarks>
    /// Disposing the subscription takes effect at once, on the calling thread: the scheduler may have stopped and run nothing any more.
    /// </remarks>
    private IObservable<T> RunInBackground<T>(IObservable<T> work) => Observable.Create<T>(observer =>
    {
        var subscription = new SingleAssignmentDisposable();
        return new CompositeDisposable(
            snapshotScheduler.Schedule(() => subscription.Disposable = work.Subscribe(observer)), subscription);
    });

    private void WriteSnapshot(ReplicatedState<TState, TResult> state, LogPosition last, IBufferWriter<byte> writer)
    {
        try
        {
            new SnapshotVerifier<TState, TCommand, TResult>(stateMachine, MaxVerifiedBytes).Write(state, writer);
        }
        catch (Exception failure) when (!SnapshotResults.IsRecoverable(failure))
        {
            // Every node comes to this state, so halting would stop the whole cluster. The log still has everything.
            throw new SerializationLossException($"the state at {last} cannot be written: {failure.Message}", failure);
        }
    }

    private SingleValueObservable<Input> Restore(Snapshot snapshot, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            (replicatedState, stopped) = (ReplicatedStateFormat.Read(stateMachine, bytes).ToBuilder(), null);
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForSnapshot(snapshot, stopped?.LastApplied ?? replicatedState.LastApplied, failure);
            return new(stopped);
        }

        if (replicatedState.LastApplied != snapshot.LastIncluded.Index)
            throw new InvariantViolationException(
                $"the snapshot at {snapshot.LastIncluded} has the state at {replicatedState.LastApplied}");

        states.PublishBatch([(replicatedState.LastApplied, replicatedState.State)]);
        return new(new Input.Applied(replicatedState.LastApplied));
    }
}
