using System.Collections.Generic;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>A node that processes the events of a schedule. It runs the production pipeline with simulated storage and transport.</summary>
/// <param name="id">The node's id.</param>
/// <param name="clockRate">Speed of the node's clock relative to virtual time.</param>
/// <param name="step">The algorithm.</param>
/// <param name="getNow">Returns the virtual time.</param>
/// <param name="scheduler">Runs everything that the node schedules.</param>
/// <param name="recordEvent">Receives the node's steps and crashes, and the messages delivered to it.</param>
/// <param name="sendMessage">Receives the messages that the node sends, each with its origin and its receiver.</param>
internal sealed class ScheduledNode(
    NodeId id, double clockRate, Func<NodeState, Input, Transition> step, Func<TimeSpan> getNow, ManualScheduler scheduler,
    Action<SimulationEvent> recordEvent, Action<MessageOrigin, NodeId, RaftMessage> sendMessage) : IDisposable
{
    private readonly Dictionary<ReferenceKey, MessageOrigin> messageOrigins = [];
    private readonly Dictionary<int, PersistentState> backups = [];         // the storage before each start
    private readonly Queue<(LogIndex Index, bool IsRestore)> pendingApplies = new();
    private readonly Queue<(LogPosition LastIncluded, ClusterConfiguration Configuration)> pendingSnapshots = new();
    private Option<(Effect.Persist Write, IObserver<Unit> Completion)> pendingWrite;
    private IObserver<Unit>? completedWrite;        // until the node is notified
    private InputQueue? queue;
    private InMemorySnapshots snapshotStore = InMemorySnapshots.Empty;
    private Subject<Input> inputs = new();
    private IDisposable? subscription;
    private TimeSpan startedAt, clockOffset;
    private NodeState? state;
    private int currentEventNumber;
    private bool isBatchOpen;

    public PersistentState PersistentState { get; private set; } = PersistentState.Empty;

    public bool IsRunning => subscription is not null;

    /// <summary>The state of the running node; none if it is down.</summary>
    public Option<NodeState> State => IsRunning ? Optional(state) : None;

    public MonotonicTime Clock => MonotonicTime.Zero + TimeSpan.FromTicks((long)((getNow() - startedAt).Ticks * clockRate));

    public bool HoldsLease => IsRunning && state!.LeaseEnd.Exists(end => end > Clock);

    /// <summary>Gives the node the storage of a bootstrapped cluster, because a part of a simulation may lack its first start.</summary>
    public void KeepBootstrapOf(ScheduleEvent.NodeStart firstStart)
    {
        if (firstStart.PreparedState.Case is PersistentState { Metadata: not null } prepared) ReplaceStorage(prepared);
    }

    /// <summary>Applies an event, and returns true. Skips an event that is not possible now, and returns false.</summary>
    /// <param name="scheduleEvent">The event.</param>
    /// <param name="message">The message of a <see cref="ScheduleEvent.MessageDelivery"/>; none if it was not sent.</param>
    public bool TryApply(ScheduleEvent scheduleEvent, Option<RaftMessage> message)
    {
        if (IsRunning && isBatchOpen && !scheduleEvent.JoinsBatch) EndBatch();

        (currentEventNumber, clockOffset, isBatchOpen) = (scheduleEvent.Number, scheduleEvent.ClockOffset, true);
        var isApplied = scheduleEvent switch
        {
            ScheduleEvent.NodeStart start => !IsRunning && Start(start),
            _ when !IsRunning => false,
            ScheduleEvent.NodeCrash crash => Crash(crash.IsWriteCompleted),
            ScheduleEvent.TimerTick => Clock >= state!.NextDeadline && ProcessInput(new Input.Tick()),
            ScheduleEvent.MessageDelivery delivery => message.Case is RaftMessage sent && ReceiveMessage(delivery.From, sent),
            ScheduleEvent.SpaceReport report => ProcessInput(report.Input),
            ScheduleEvent.ApplyFailure { Input: Input.ApplyStopped stopped } => StopApplying(stopped),
            ScheduleEvent.ApplyFailure failure => ProcessInput(failure.Input),
            ScheduleEvent.RuntimeReport report => ProcessInput(report.Input),
            ScheduleEvent.WriteCompletion write => CompleteWrite() && (!write.IsNodeNotified || NotifyOfWrite()),
            ScheduleEvent.WriteNotification => NotifyOfWrite(),
            ScheduleEvent.DigestCompletion completion => ProcessInput(new Input.DigestComputed(completion.Digest)),
            ScheduleEvent.ApplyCompletion => pendingApplies.TryDequeue(out var work) && ProcessInput(new Input.Applied(work.Index)),
            ScheduleEvent.SnapshotCompletion completion => CompleteSnapshot(completion.Size),
            ScheduleEvent.SnapshotFailure failure =>
                pendingSnapshots.TryDequeue(out _) && ProcessInput(new Input.SnapshotFailed(failure.Problem)),
            ScheduleEvent.ClientRequest request => ProcessInput(request.Input),
        };
        scheduler.RunAll();
        return isApplied;
    }

    public void Dispose()
    {
        Stop();
        inputs.Dispose();
    }

    /// <summary>Lets the writes of the previous events start.</summary>
    private void EndBatch()
    {
        isBatchOpen = false;
        queue!.RunExclusively(() => { });
        scheduler.RunAll();
    }

    private void Stop()
    {
        subscription?.Dispose();
        subscription = null;
    }

    private bool Start(ScheduleEvent.NodeStart start)
    {
        backups[start.Number] = PersistentState;
        var replacement = start.BackupNumber is { } number ? backups.GetValueOrDefault(number) : start.PreparedState.Case;
        if (replacement is PersistentState prepared) ReplaceStorage(prepared);
        (startedAt, inputs, state) = (getNow(), new Subject<Input>(), null);

        // A part of a schedule may lack the upgrade that made the log readable.
        var boot = Raft.Boot(
            id, start.ListedMembers, start.Protocol, PersistentState,
            NodeDeployment.FindPredictedStartId(PersistentState) ?? start.Info.StartId,
            maxLibraryLevel: Math.Max(start.Info.LibraryLevel, PersistentState.Log.Configuration.Metadata.LibraryLevel),
            stateMachines: start.Info.StateMachines, build: start.Info.Build);
        boot = WallClocks.OnStart(boot, start.WallClockStart);
        var messages = Observable.Never<Seq<Input.Receive>>();
        queue = new(scheduler) { ExpectsMore = () => isBatchOpen };
        subscription = System.Reactive.Disposables.Disposable.Empty;
        subscription = RaftPipeline.Run(boot, messages, Seq1(inputs.AsObservable()), ExecuteEffect, queue, scheduler, () => Clock, Step)
            .Subscribe(OnTransition, Halt);
        return true;
    }

    /// <remarks>A part of a schedule may lack a restart, after which the offsets began again.</remarks>
    private Transition Step(NodeState before, Input input) =>
        step(before, input with { ClockOffset = Durations.Max(clockOffset, before.Clock.Offset) });

    private void ReplaceStorage(PersistentState content) =>
        (PersistentState, snapshotStore) = (content, new InMemorySnapshots(CreateZeroedSnapshot(content.Log.Snapshot), None, None));

    private bool Crash(bool isWriteCompleted)
    {
        Stop();
        if (isWriteCompleted) ApplyPendingWrite();
        ResetVolatileState();
        recordEvent(new SimulationEvent.Crashed(getNow(), id));
        return true;
    }

    private void Halt(Exception cause)
    {
        subscription = null;
        ResetVolatileState();
        recordEvent(new SimulationEvent.Halted(getNow(), id, cause));
    }

    private void ResetVolatileState()
    {
        (pendingWrite, snapshotStore) = (None, snapshotStore with { Incoming = None, Saved = None });
        pendingApplies.Clear();
        completedWrite = null;
        pendingSnapshots.Clear();
    }

    private bool ProcessInput(Input input)
    {
        inputs.OnNext(input);
        return true;
    }

    private bool ReceiveMessage(NodeId from, RaftMessage message)
    {
        recordEvent(new SimulationEvent.Delivered(getNow(), from, id, message));
        return ProcessInput(new Input.Receive(from, message));
    }

    private bool CompleteWrite()
    {
        if (pendingWrite.Case is not (Effect.Persist, IObserver<Unit> completion)) return false;

        ApplyPendingWrite();
        completedWrite = completion;
        return true;
    }

    private bool NotifyOfWrite()
    {
        if (completedWrite is not { } completion) return false;

        completedWrite = null;
        completion.OnNext(Unit.Default);
        completion.OnCompleted();
        return true;
    }

    private void ApplyPendingWrite()
    {
        snapshotStore   = pendingWrite.Fold(snapshotStore, (store, pending) => store.Apply(pending.Write));
        PersistentState = pendingWrite.Fold(PersistentState, (persistentState, pending) => persistentState.Apply(pending.Write));
        pendingWrite = None;
    }

    /// <summary>A stop ends all pending work up to the next snapshot, which can start the state machine again.</summary>
    private bool StopApplying(Input.ApplyStopped stopped)
    {
        if (stopped.LastApplied > state!.CommitIndex) return false;

        do pendingApplies.TryDequeue(out _); while (pendingApplies.TryPeek(out var next) && !next.IsRestore);
        return ProcessInput(stopped);
    }

    private bool CompleteSnapshot(long size)
    {
        if (!pendingSnapshots.TryDequeue(out var pending)) return false;

        var snapshot = new Snapshot(pending.LastIncluded, pending.Configuration, size);
        snapshotStore = snapshotStore.Add(snapshot, new byte[size]);
        return ProcessInput(new Input.SnapshotTaken(snapshot));
    }

    private void OnTransition(Transition transition)
    {
        var before = state;
        state = transition.State;
        for (var i = 0; i < transition.Effects.Count; i++)
            messageOrigins[new(transition.Effects[i])] = new MessageOrigin(currentEventNumber, i);
        recordEvent(before is null
            ? new SimulationEvent.Started(getNow(), id, transition)
            : new SimulationEvent.Stepped(getNow(), id, before, transition));
    }

    private IObservable<Input> ExecuteEffect(Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist write:
                return EffectInterpreter.ConfirmWrite(write, Observable.Create<Unit>(completion =>
                {
                    pendingWrite = (write, completion);
                    return System.Reactive.Disposables.Disposable.Empty;
                }));
            case Effect.Send(var to, var message): sendMessage(messageOrigins[new(effect)], to, message); break;
            case Effect.SendSnapshotChunk chunk: SendSnapshotChunk(chunk, messageOrigins[new(effect)]); break;
            case Effect.WriteSnapshotChunk chunk: snapshotStore = snapshotStore.Add(chunk); break;
            case Effect.Apply(var entries): pendingApplies.Enqueue((entries[^1].Index, IsRestore: false)); break;
            case Effect.RestoreSnapshot(var snapshot): pendingApplies.Enqueue((snapshot.LastIncluded.Index, IsRestore: true)); break;
            case Effect.TakeSnapshot(var lastIncluded, var configuration): pendingSnapshots.Enqueue((lastIncluded, configuration)); break;
        }

        return EffectInterpreter.Completed;
    }

    private void SendSnapshotChunk(Effect.SendSnapshotChunk chunk, MessageOrigin origin) =>
        snapshotStore.Open(chunk.Snapshot)
            .IfSome(stream => sendMessage(origin, chunk.To, chunk.ToMessage(stream.ReadRange(chunk.Offset, chunk.Length))));

    private static StoredSnapshot CreateZeroedSnapshot(Snapshot snapshot) => new(snapshot, new byte[snapshot.Size]);
}
