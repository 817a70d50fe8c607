using System.IO;
using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>Keeps the state of a state machine, applies committed entries to it, and answers their clients. Not thread-safe.</summary>
/// <param name="stateMachine">Applies commands to states.</param>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="states">Gets every state with the index of its entry.</param>
/// <param name="progress">Tells other threads what the state machine is doing.</param>
/// <param name="clock">Limits how often failed commands are reported.</param>
/// <param name="feed">Gets the applied commands, if there is one.</param>
/// <param name="keyMemory">Measures the idempotency keys.</param>
internal sealed class EntryApplier<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, PendingRequests requests,
    IObserver<(LogIndex Index, TState State)> states, StateMachineProgress progress, IScheduler clock,
    NodeFeed<TState, TCommand, TResult>? feed, KeyMemory<TResult> keyMemory)
{
    private readonly ReportLimit failureLimit = new(maxReportsPerPeriod: 10, TimeSpan.FromSeconds(10));
    private readonly EarlyUseCheck<TState, TCommand, TResult> earlyUse = new(stateMachine);
    private ReplicatedStateBuilder<TState, TResult> replicatedState = ReplicatedState.CreateInitial(stateMachine).ToBuilder();

    /// <summary>The state at the last <see cref="Payload.CheckState"/> entry of the current work item.</summary>
    private ReplicatedState<TState, TResult>? stateToCheck;

    /// <summary>The commands of the current work item for which the state machine has thrown.</summary>
    private Seq<Input> failedCommands = [];

    /// <summary>Why nothing is applied any more; null while the state machine runs.</summary>
    private Input.ApplyStopped? stopped;

    /// <summary>Whether an entry or a snapshot could not be applied. Only <see cref="Restore"/> ends that.</summary>
    public bool HasStopped => stopped is not null;

    /// <summary>The state of the application.</summary>
    public TState State => replicatedState.State;

    /// <summary>The state with its index, term and clocks, for reading only; null if nothing is applied any more.</summary>
    public ReplicatedStateBuilder<TState, TResult>? Current => HasStopped ? null : replicatedState;

    /// <summary>Returns an immutable copy of all that a snapshot contains.</summary>
    public ReplicatedState<TState, TResult> GetReplicatedState() => replicatedState.ReplicatedState;

    /// <summary>Applies entries, up to the first one that cannot be applied.</summary>
    /// <returns>
    /// How far it came, as <see cref="Input.Applied"/> or <see cref="Input.ApplyStopped"/>; the commands for which the state machine has
    /// thrown; and the state that the nodes must compare, if an entry asks for that.
    /// </returns>
    public (Input Progress, Seq<Input> FailedCommands, Option<ReplicatedState<TState, TResult>> StateToCheck) Apply(LogEntries entries)
    {
        for (var i = 0; i < entries.RunCount; i++)
        {
            var run = entries.GetRun(i);
            for (var offset = 0; offset < run.Count && stopped is null; offset++) ApplyAndAnswer(run, offset);
        }

        keyMemory.OnBatchApplied(replicatedState.Keys, replicatedState.ElapsedTime);
        var result = (stopped ?? (Input)new Input.Applied(replicatedState.LastApplied), failedCommands, Optional(stateToCheck));
        failedCommands = [];
        stateToCheck = null;
        return result;
    }

    /// <summary>Replaces the state with that of a snapshot.</summary>
    /// <returns>
    /// <see cref="Input.Applied"/>, after a report if results were dropped; or <see cref="Input.ApplyStopped"/> if it cannot be read.
    /// </returns>
    public Seq<Input> Restore(Snapshot snapshot, Stream bytes)
    {
        Option<DroppedResults> dropped;
        try
        {
            using (bytes) replicatedState = ReplicatedStateFormat.Read(stateMachine, bytes.AsLazySequence(), out dropped).ToBuilder();
            stopped = null;
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForSnapshot(snapshot, stopped?.LastApplied ?? replicatedState.LastApplied, failure);
            return Seq1<Input>(stopped);
        }

        if (replicatedState.LastApplied != snapshot.LastIncluded.Index)
            throw new InvariantViolationException(
                $"the snapshot at {snapshot.LastIncluded} has the state at {replicatedState.LastApplied}");

        progress.ElapsedTime = replicatedState.ElapsedTime;
        keyMemory.OnRestored(replicatedState.Keys, replicatedState.ElapsedTime);
        feed?.OnRestored(snapshot.LastIncluded, State);
        states.OnNext((replicatedState.LastApplied, State));
        var report = dropped.Map(Input (results) => ApplyReports.ForDroppedResults(replicatedState.LastApplied, results, wereRead: true));
        return report.ToSeq().Add(new Input.Applied(replicatedState.LastApplied));
    }

    /// <summary>Applies an entry, publishes its state, and only then answers its client, which thus never sees an older state.</summary>
    private void ApplyAndAnswer(EntryRun run, int offset)
    {
        var index = run.First.Index + offset;
        feed?.OnApplying();
        progress.OnStarted(StateMachineActivity.Applying, index);
        var hasKey = offset == 0 ? run.First.Payload is Payload.Command { Key: not null } : run.Packed!.HasKeys;
        var outcome = ApplyEntry(run, offset);
        if (stopped is not null) return;

        if (hasKey && outcome.Case is RequestOutcome<TResult> keyed)
            keyMemory.OnApplied(replicatedState.Keys, keyed, replicatedState.ElapsedTime);
        if (run.First.Payload is Payload.CheckState) stateToCheck = replicatedState.ReplicatedState;
        progress.ElapsedTime = replicatedState.ElapsedTime;
        AppliedCommand<TResult>? command = null;
        if (replicatedState.LastCommand == replicatedState.LastApplied && outcome.Case is RequestOutcome<TResult>.Applied(var result))
            command = new(index, run.GetCommandBytes(offset), result);
        feed?.OnApplied(command, new(run.First.Term, index), State, isConfiguration: run.First.Payload is Payload.Configure);
        states.OnNext((index, State));
        if (requests.Count > 0) AnswerRequest(run, offset, outcome);        // followers usually have no waiting clients
    }

    private Option<RequestOutcome<TResult>> ApplyEntry(EntryRun run, int offset)
    {
        try
        {
            var outcome = offset == 0
                ? stateMachine.Apply(replicatedState, run.First)
                : stateMachine.ApplyPacked(replicatedState, run.First.Term, (Payload.Command)run.First.Payload, run.Packed!, offset - 1);
            if (outcome.Case is RequestOutcome<TResult>.Failed { Exception: { } exception }) ReportFailure(run[offset], exception);
            return outcome;
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForEntry(stateMachine.CommandSerializer, run[offset], failure);
            return None;
        }
    }

    private void ReportFailure(LogEntry entry, Exception exception)
    {
        earlyUse.OnFailure(exception, State, ((Payload.Command)entry.Payload).Bytes, replicatedState.Context);
        if (failureLimit.Count(clock.Now) is not { } omittedCount) return;
        failedCommands = failedCommands.Add(ApplyReports.ForFailedCommand(stateMachine.CommandSerializer, entry, exception, omittedCount));
    }

    private void AnswerRequest(EntryRun run, int offset, Option<RequestOutcome<TResult>> outcome)
    {
        var entry = run.First;
        progress.OnStarted(StateMachineActivity.Answering, entry.Index + offset);
        switch (entry.Payload)
        {
            case Payload.Command first when outcome.Case is RequestOutcome<TResult> answer:
                requests.Answer(offset == 0 ? first.Request : PackedCommands.GetRequest(first, offset - 1), answer);
                break;
            case Payload.ClaimStream claim:
                requests.Answer<long>(claim.Request, replicatedState.LastClaim);
                break;
            case Payload.OpenSession openSession:
                requests.Answer(openSession.Request, new RequestOutcome<SessionId>.Applied(new(entry.Index.Value)));
                break;
        }
    }
}
