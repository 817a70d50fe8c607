using System.Buffers;
using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>The replica of one state machine. It passes entries and snapshots to its parts, in order. Not thread-safe.</summary>
internal sealed class MachineReplica<TState> : IMachineReplica
{
    private readonly IStateMachine<TState> stateMachine;
    private readonly EntryApplier<TState> applier;
    private readonly StatePublisher<TState> publisher;
    private readonly ResultDispatcher<TState> results;
    private readonly ReplicaChecks checks;
    private readonly IScheduler clock;

    /// <param name="requests">The clients that wait for results.</param>
    /// <param name="clock">Times the reading of a snapshot, and limits how often failed commands are reported.</param>
    public MachineReplica(
        IStateMachine<TState> stateMachine, PendingRequests requests, StatePublisher<TState> publisher, MemoryTracker<TState> memory,
        ReplicaChecks checks, IScheduler clock, string machineName = StateMachineLevel.Main)
    {
        (this.stateMachine, this.publisher, this.checks, this.clock) = (stateMachine, publisher, checks, clock);
        (Memory, MachineName) = (memory, machineName);
        applier = new(stateMachine, checks.Replay, clock, machineName);
        results = new(stateMachine, applier, requests, checks);
    }

    public MemoryTracker<TState> Memory { get; }

    /// <summary>Fires the timers; by default they are ignored.</summary>
    public TimerRunner<TState>? Timers { get; init; }

    /// <inheritdoc cref="SnapshotPolicy.MaxVerifiedBytes"/>
    public long? MaxVerifiedBytes { get; init; }

    /// <summary>Runs the dry runs of upgrades. The checks around the other instance are not thread-safe.</summary>
    public IStateMachine<TState>? DryRunMachine { get; init; }

    public string MachineName { get; }

    public int MaxFeatureLevel => stateMachine.MaxFeatureLevel;

    public TState State => Current.State;

    public ApplyContext Context => Current.Context;

    private ReplicatedStateBuilder<TState> Current => applier.Current;

    /// <summary>Returns the answer to a command with a known idempotency key; null if the key is unknown.</summary>
    public RequestOutcome<RaftResult>? FindOutcome(CommandKey key) => Current.Keys.Find(key.Hash, key.Fingerprint);

    public IStateCopy Copy() => CreateCopy(Current.ReplicatedState);

    public StateUpgrade CaptureUpgrade() => StateUpgrade.Capture(DryRunMachine ?? stateMachine, Current, MaxVerifiedBytes);

    public bool HoldsLease(Fence fence) => stateMachine.HoldsLease(State, fence);

    public Input.ApplyStopped? Apply(EntryRun run, bool hasLostLease = false)
    {
        Current.ReviewOutcome ??= results.Review;
        var allocatedBefore = Memory.AllocatedBytes;
        for (var offset = 0; offset < run.Count && applier.Stopped is null; offset++)
        {
            var before = State;
            ApplyAndAnswer(run, offset, hasLostLease);
            Memory.Sample(run, before, State);
        }

        Memory.OnRunApplied(run, allocatedBefore);
        if (run.First.Payload is Payload.Configure(var members) && members.Metadata.ErasureIndex == run.First.Index) OnErasure();
        return applier.Stopped;
    }

    public void Skip(EntryRun run)
    {
        Current.Skip(run);
        publisher.OnSkipped(Current, run);
    }

    public Seq<Input> EndBatch()
    {
        Memory.OnBatchApplied(Current);
        return applier.TakeFailedCommands();
    }

    public Option<DroppedResults> Restore(Snapshot snapshot, ReadOnlySequence<byte> section)
    {
        var (allocatedBefore, stopwatch) = (Memory.AllocatedBytes, clock.StartStopwatch());
        var state = ReplicatedStateFormat.Read(stateMachine, section, out var dropped, checks.Build);
        var (maxSize, duration) = (section.Length + Memory.AllocatedBytes - allocatedBefore, stopwatch.Elapsed);
        RequireWrittenData(state);
        Restore(snapshot, state);
        Memory.Meter?.OnRestored(State, maxSize, duration);
        return dropped;
    }

    public void RestoreInitial(Snapshot snapshot, ApplyContext clocks) =>
        Restore(snapshot, ReplicatedState.CreateInactive(stateMachine, snapshot, clocks));

    public void Publish(Snapshot snapshot) => publisher.OnRestored(Current, snapshot);

    public IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work) => Timers?.AddWakeUps(work) ?? work;

    public void CheckTimers(bool isWakeUp, bool isApplying)
    {
        if (isWakeUp) Timers?.OnWakeUp();
        Timers?.Check(isApplying ? Current : null);
    }

    public void End(Exception? reason)
    {
        Memory.Meter?.Dispose();
        publisher.End(reason);
    }

    /// <summary>Applies an entry, publishes its state, and only then answers its client, which thus never sees an older state.</summary>
    private void ApplyAndAnswer(EntryRun run, int offset, bool hasLostLease)
    {
        var index = run.First.Index + offset;
        publisher.OnApplying(index);
        var outcome = applier.Apply(run, offset, hasLostLease);
        if (applier.Stopped is not null) return;

        Memory.CountKey(Current, run, offset, outcome);
        publisher.OnApplied(Current, run, applier.FindAppliedCommand(run, offset, outcome));
        if (outcome.Case is RequestOutcome<RaftResult> given) outcome = results.Record(run, offset, given);
        if (!results.HasClients) return;

        publisher.OnAnswering(index);
        results.Answer(run, offset, outcome);
    }

    private void OnErasure()
    {
        Memory.OnKeysRestored(Current);
        publisher.OnErasure(Current.LastApplied);
    }

    private StateCopy<TState> CreateCopy(ReplicatedState<TState> state) =>
        new(stateMachine, state, MaxVerifiedBytes) { MachineName = MachineName, Build = checks.Build };

    /// <remarks>The build that has written a snapshot has also read it back, so its own restarts need no second walk.</remarks>
    private void RequireWrittenData(ReplicatedState<TState> state)
    {
        if (!checks.ChecksReplay || state.Digest is not var (build, written) || build == checks.Build) return;
        if (!CreateCopy(state).DiffersFrom(written)) return;

        throw new DifferentReplayException(TextFormat.Invariant(
            $"The build {build:x8} has written the state of {StateMachineLevel.Describe(MachineName)}, and this is {checks.Build:x8}"));
    }

    private void Restore(Snapshot snapshot, ReplicatedState<TState> state)
    {
        applier.Restore(snapshot, state);
        publisher.OnSectionRestored(Current);
        Memory.OnKeysRestored(Current);
    }
}
