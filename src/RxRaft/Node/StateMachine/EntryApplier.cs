using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>Applies committed entries to the state of one state machine, and notes those that fail. Not thread-safe.</summary>
/// <param name="stateMachine">Applies commands to states.</param>
/// <param name="replay">Stops it at a result that contradicts an earlier answer.</param>
/// <param name="clock">Limits how often failed commands are reported.</param>
/// <param name="machineName">See <see cref="IMachineReplica.MachineName"/>.</param>
internal sealed class EntryApplier<TState>(IStateMachine<TState> stateMachine, ReplayCheck replay, IScheduler clock, string machineName)
{
    private readonly ReportLimit failureLimit = new(maxReportsPerPeriod: 10, TimeSpan.FromSeconds(10));
    private readonly EarlyUseCheck<TState> earlyUse = new(stateMachine);

    /// <summary>The commands of the current batch for which the state machine has thrown.</summary>
    private Seq<Input> failedCommands = [];

    /// <summary>The replicated state after the last entry.</summary>
    public ReplicatedStateBuilder<TState> Current { get; private set; } =
        new(ReplicatedState.CreateInitial(stateMachine)) { MachineName = machineName };

    /// <summary>Why nothing can be applied any more; null while the state machine runs.</summary>
    public Input.ApplyStopped? Stopped { get; private set; }

    /// <summary>Applies one entry of a run, or sets <see cref="Stopped"/>.</summary>
    /// <param name="hasLostLease">Whether a state machine has ended a lease that the first entry needs.</param>
    /// <returns>The outcome for the client if the entry is a command.</returns>
    public Option<RequestOutcome<RaftResult>> Apply(EntryRun run, int offset, bool hasLostLease)
    {
        try
        {
            // A configuration may run migrations. Commands enter the scope later, because their converters ran outside it.
            using var culture = run.First.Payload is Payload.Configure(var configuration)
                ? InvariantScope.EnterAt(configuration.Metadata.LibraryLevel)
                : default;
            var outcome = offset == 0
                ? stateMachine.Apply(Current, run.First, hasLostLease)
                : stateMachine.ApplyPacked(Current, run.First.Term, (Payload.Command)run.First.Payload, run.Packed!, offset - 1);
            if (outcome.Case is RequestOutcome<RaftResult>.Failed { Exception: { } exception }) ReportFailure(run, offset, exception);
            replay.ThrowIfContradicted();
            return outcome;
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            Stopped = ApplyReports.ForEntry(run[offset], failure);
            return None;
        }
    }

    /// <summary>Returns the command of the entry that was just applied; null if it has none, or was a duplicate, or has thrown.</summary>
    public AppliedCommand? FindAppliedCommand(EntryRun run, int offset, Option<RequestOutcome<RaftResult>> outcome) =>
        Current.LastCommand == Current.LastApplied && outcome.Case is RequestOutcome<RaftResult>.Applied(var result)
            ? new(Current.LastApplied, GetAppliedBytes(run, offset), result, Current.WallClock.UtcTicks)
            : null;

    /// <summary>Returns the reports of the commands for which the state machine has thrown since the last call.</summary>
    public Seq<Input> TakeFailedCommands()
    {
        var reports = failedCommands;
        failedCommands = [];
        return reports;
    }

    /// <summary>Continues with the state of a snapshot, also after a stop.</summary>
    public void Restore(Snapshot snapshot, ReplicatedState<TState> state)
    {
        if (state.LastApplied != snapshot.LastIncluded.Index)
            throw new InvariantViolationException($"the snapshot at {snapshot.LastIncluded} has the state at {state.LastApplied}");

        Current = state.ToBuilder(snapshot, machineName);
        Stopped = null;
    }

    /// <summary>Returns the command that was just applied. That of a timer can differ from the one in its entry.</summary>
    private ReadOnlyMemory<byte> GetAppliedBytes(EntryRun run, int offset) =>
        offset == 0 && run.First.Payload is Payload.Command { Timer: not TimerKind.None }
            ? Current.LastTimerCommand
            : run.GetCommandBytes(offset);

    private void ReportFailure(EntryRun run, int offset, Exception exception)
    {
        var command = (Payload.Command)run[offset].Payload with { Bytes = GetAppliedBytes(run, offset) };
        earlyUse.OnFailure(exception, Current.State, command.Bytes, Current.Context);
        if (failureLimit.Count(clock.Now) is not { } omittedCount) return;

        var entry = run[offset] with { Payload = command };
        failedCommands = failedCommands.Add(ApplyReports.ForFailedCommand(entry, exception, omittedCount));
    }
}
