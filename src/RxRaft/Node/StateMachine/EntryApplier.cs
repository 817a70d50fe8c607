using System.Buffers;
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
/// <param name="checks">Get each result before its client does.</param>
internal sealed class EntryApplier<TState>(
    IStateMachine<TState> stateMachine, PendingRequests requests,
    IObserver<(LogIndex Index, TState State)> states, StateMachineProgress progress, IScheduler clock,
    NodeFeed<TState>? feed, KeyMemory keyMemory, ReplicaChecks checks,
    string machineName = StateMachineLevel.Main) : IEntryApplier
{
    private readonly ReportLimit failureLimit = new(maxReportsPerPeriod: 10, TimeSpan.FromSeconds(10));
    private readonly EarlyUseCheck<TState> earlyUse = new(stateMachine);
    private readonly ResultDigests<TState> digests = new(stateMachine);
    private readonly Random random = new(Seed: 1);
    private ReplicatedStateBuilder<TState> replicatedState =
        new(ReplicatedState.CreateInitial(stateMachine)) { MachineName = machineName };

    /// <summary>The commands of the current work item for which the state machine has thrown.</summary>
    private Seq<Input> failedCommands = [];

    /// <summary>Why nothing is applied any more; null while the state machine runs.</summary>
    private Input.ApplyStopped? stopped;

    /// <summary>That of the last command that the state machine has run.</summary>
    private ResultDigest lastResult;

    /// <summary>By how much the state can have grown in the current work item.</summary>
    private long newBytes;

    /// <summary>The number of commands in the current batch, and the states before and after a random one.</summary>
    private (int Count, TState? Before, TState? After) commands;

    /// <summary>Measures the size of the state; by default nothing does.</summary>
    public StateMeter<TState>? Meter { get; init; }

    public TimeEnvironment Time { get; init; } = TimeEnvironment.Virtual;

    /// <summary>Fires the timers; by default they are ignored.</summary>
    public TimerRunner<TState>? Timers { get; init; }

    /// <inheritdoc cref="SnapshotPolicy.MaxVerifiedBytes"/>
    public long? MaxVerifiedBytes { get; init; }

    /// <summary>Runs the dry runs of upgrades. The checks around the other instance are not thread-safe.</summary>
    public IStateMachine<TState>? DryRunMachine { get; init; }

    public string MachineName => machineName;

    public int MaxFeatureLevel => stateMachine.MaxFeatureLevel;

    public TState State => replicatedState.State;

    public ApplyContext Context => replicatedState.Context;

    /// <summary>Returns the answer to a command with a known idempotency key; null if the key is unknown.</summary>
    public RequestOutcome<RaftResult>? FindOutcome(CommandKey key) => replicatedState.Keys.Find(key.Hash, key.Fingerprint);

    public IStateCopy Copy() => CreateCopy(replicatedState.ReplicatedState);

    public StateUpgrade CaptureUpgrade()
    {
        var (machine, state, level) = (DryRunMachine ?? stateMachine, State, replicatedState.FeatureLevel);
        var libraryLevel = replicatedState.LibraryLevel;
        return new(machineName, MaxFeatureLevel, () =>
        {
            // An upgrade that changes objects in place must not damage the real state.
            var upgraded = machine.AllowsMutableTypes ? machine.StateSerializer.Deserialize(machine.StateSerializer.ToBytes(state)) : state;
            var verifier = new SnapshotVerifier<TState>(machine, MaxVerifiedBytes);

            // The cluster may stay at any of the levels, and takes a snapshot there.
            for (var next = Math.Max(level, machine.MinFeatureLevel) + 1; next <= machine.MaxFeatureLevel; next++)
            {
                using (InvariantScope.EnterAt(libraryLevel)) upgraded = machine.Upgrade(upgraded, next - 1, next);
                verifier.VerifyLevel(upgraded, next);
                verifier.VerifyWithoutSnapshot(upgraded);
                machine.GetNextTimer(upgraded);     // it must not throw at any level
            }

            return machine.GetNextTimer(upgraded) is not null;
        });
    }

    public bool HoldsLease(Fence fence) => stateMachine.HoldsLease(State, fence);

    public Input.ApplyStopped? Apply(EntryRun run, bool hasLostLease = false)
    {
        replicatedState.ReviewOutcome ??= Review;
        var allocatedBefore = Time.AllocatedBytes;
        var takesSample = Meter is not null && run.First.Payload is Payload.Command;
        for (var offset = 0; offset < run.Count && stopped is null; offset++)
        {
            var before = State;
            ApplyAndAnswer(run, offset, hasLostLease);
            if (takesSample && random.Next(++commands.Count) == 0) commands = (commands.Count, before, State);
        }

        // A short command can add much, and a state can keep the bytes of a command without a copy.
        if (run.First.Payload is not (Payload.ClockTick or Payload.CheckState))
            newBytes += run.Size + Time.AllocatedBytes - allocatedBefore;
        return stopped;
    }

    public void Skip(EntryRun run)
    {
        replicatedState.Skip(run);
        feed?.Window.Skip(new(run.First.Term, replicatedState.LastApplied));
        states.OnNext((replicatedState.LastApplied, State));
    }

    public Seq<Input> EndBatch()
    {
        keyMemory.OnBatchApplied(replicatedState.Keys, replicatedState.ElapsedTime);
        if (newBytes > 0) Meter?.OnChanged(State, newBytes);
        if (commands.Count > 0) Meter?.OfferSample(commands.Before!, commands.After!, commands.Count, newBytes);
        (newBytes, commands) = (0, default);
        var reports = failedCommands;
        failedCommands = [];
        return reports;
    }

    public Option<DroppedResults> Restore(Snapshot snapshot, ReadOnlySequence<byte> section)
    {
        var (allocatedBefore, stopwatch) = (Time.AllocatedBytes, clock.StartStopwatch());
        var state = ReplicatedStateFormat.Read(stateMachine, section, out var dropped);
        var (maxSize, duration) = (section.Length + Time.AllocatedBytes - allocatedBefore, stopwatch.Elapsed);
        RequireWrittenData(state);
        Restore(snapshot, state);
        Meter?.OnRestored(State, maxSize, duration);
        return dropped;
    }

    public void RestoreInitial(Snapshot snapshot, ApplyContext clocks) =>
        Restore(snapshot, ReplicatedState.CreateInactive(stateMachine, snapshot, clocks));

    public void Publish(Snapshot snapshot)
    {
        feed?.OnRestored(snapshot.LastIncluded, State);
        states.OnNext((replicatedState.LastApplied, State));
    }

    public IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work) => Timers?.AddWakeUps(work) ?? work;

    public void CheckTimers(bool isWakeUp, bool isApplying)
    {
        if (isWakeUp) Timers?.OnWakeUp();
        Timers?.Check(isApplying ? replicatedState : null);
    }

    public void End(Exception? reason)
    {
        Meter?.Dispose();
        states.OnEnded(reason);
    }

    private StateCopy<TState> CreateCopy(ReplicatedState<TState> state) =>
        new(stateMachine, state, MaxVerifiedBytes) { MachineName = machineName, Build = checks.Build };

    /// <remarks>The build that has written a snapshot has also read it back, so its own restarts need no second walk.</remarks>
    private void RequireWrittenData(ReplicatedState<TState> state)
    {
        if (!checks.ChecksReplay || state.Digest is not var (build, written) || build == checks.Build) return;
        if (!CreateCopy(state).DiffersFrom(written)) return;

        throw new DifferentReplayException(TextFormat.Invariant(
            $"The build {build:x8} has written the state of {StateMachineLevel.Describe(machineName)}, and this is {checks.Build:x8}"));
    }

    private RequestOutcome<RaftResult> Review(RequestOutcome<RaftResult> outcome)
    {
        lastResult = new(replicatedState.LastApplied, digests.Compute(outcome));
        return checks.Replay.Compare(lastResult) ?? outcome;
    }

    private void Restore(Snapshot snapshot, ReplicatedState<TState> state)
    {
        if (state.LastApplied != snapshot.LastIncluded.Index)
            throw new InvariantViolationException($"the snapshot at {snapshot.LastIncluded} has the state at {state.LastApplied}");

        replicatedState = state.ToBuilder(snapshot, machineName);
        stopped = null;
        progress.ElapsedTime = replicatedState.ElapsedTime;
        keyMemory.OnRestored(replicatedState.Keys, replicatedState.ElapsedTime);
    }

    /// <summary>Applies an entry, publishes its state, and only then answers its client, which thus never sees an older state.</summary>
    private void ApplyAndAnswer(EntryRun run, int offset, bool hasLostLease)
    {
        var index = run.First.Index + offset;
        feed?.OnApplying();
        progress.OnStarted(StateMachineActivity.Applying, index);
        var hasKey = offset == 0 ? run.First.Payload is Payload.Command { Key: not null } : run.Packed!.HasKeys;
        var outcome = ApplyEntry(run, offset, hasLostLease);
        if (stopped is not null) return;

        if (hasKey && outcome.Case is RequestOutcome<RaftResult> keyed)
            keyMemory.OnApplied(replicatedState.Keys, keyed, replicatedState.ElapsedTime);
        progress.ElapsedTime = replicatedState.ElapsedTime;
        AppliedCommand? command = null;
        if (replicatedState.LastCommand == replicatedState.LastApplied && outcome.Case is RequestOutcome<RaftResult>.Applied(var result))
            command = new(index, GetAppliedBytes(run, offset), result, replicatedState.Context.WallClock.UtcTicks);
        feed?.OnApplied(command, new(run.First.Term, index), State, isConfiguration: run.First.Payload is Payload.Configure);
        states.OnNext((index, State));
        if (outcome.Case is RequestOutcome<RaftResult> given) outcome = Record(run, offset, given);
        if (requests.Count > 0) AnswerRequest(run, offset, outcome);        // followers usually have no waiting clients
    }

    /// <returns>The outcome for the client.</returns>
    private RequestOutcome<RaftResult> Record(EntryRun run, int offset, RequestOutcome<RaftResult> outcome)
    {
        // A repeated request gets a stored result, without a call of the state machine.
        if (lastResult.Index != replicatedState.LastApplied)
        {
            if (outcome.IsApplied && checks.Answers.IsLost(run, offset)) outcome = AnswerGate.LostResult;
            lastResult = new(replicatedState.LastApplied, digests.Compute(outcome));
        }

        checks.Answers.Record(lastResult);
        return outcome;
    }

    private Option<RequestOutcome<RaftResult>> ApplyEntry(EntryRun run, int offset, bool hasLostLease)
    {
        try
        {
            // A configuration may run migrations. Commands enter the scope later, because their converters ran outside it.
            using var culture = run.First.Payload is Payload.Configure(var configuration)
                ? InvariantScope.EnterAt(configuration.Metadata.LibraryLevel)
                : default;
            var outcome = offset == 0
                ? stateMachine.Apply(replicatedState, run.First, hasLostLease)
                : stateMachine.ApplyPacked(replicatedState, run.First.Term, (Payload.Command)run.First.Payload, run.Packed!, offset - 1);
            if (outcome.Case is RequestOutcome<RaftResult>.Failed { Exception: { } exception }) ReportFailure(run, offset, exception);
            checks.Replay.ThrowIfContradicted();
            return outcome;
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForEntry(run[offset], failure);
            return None;
        }
    }

    /// <summary>Returns the command that was just applied. That of a timer can differ from the one in its entry.</summary>
    private ReadOnlyMemory<byte> GetAppliedBytes(EntryRun run, int offset) =>
        offset == 0 && run.First.Payload is Payload.Command { Timer: not TimerKind.None }
            ? replicatedState.LastTimerCommand
            : run.GetCommandBytes(offset);

    private void ReportFailure(EntryRun run, int offset, Exception exception)
    {
        var command = (Payload.Command)run[offset].Payload with { Bytes = GetAppliedBytes(run, offset) };
        earlyUse.OnFailure(exception, State, command.Bytes, replicatedState.Context);
        if (failureLimit.Count(clock.Now) is not { } omittedCount) return;

        var entry = run[offset] with { Payload = command };
        failedCommands = failedCommands.Add(ApplyReports.ForFailedCommand(entry, exception, omittedCount));
    }

    private void AnswerRequest(EntryRun run, int offset, Option<RequestOutcome<RaftResult>> outcome)
    {
        var entry = run.First;
        progress.OnStarted(StateMachineActivity.Answering, entry.Index + offset);
        switch (entry.Payload)
        {
            case Payload.Command first when outcome.Case is RequestOutcome<RaftResult> answer:
                checks.Answers.Add(offset == 0 ? first.Request : PackedCommands.GetRequest(first, offset - 1), lastResult, answer);
                break;
            case Payload.ClaimStream claim:
                requests.Answer<StreamProgress>(claim.Request, replicatedState.LastClaim);
                break;
            case Payload.OpenSession openSession:
                requests.Answer(openSession.Request, new RequestOutcome<SessionId>.Applied(openSession.GetSessionId(entry.Index)));
                break;
        }
    }
}
