using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Text;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Entries that are committed together are applied together, but each state is published and each client answered.</summary>
public sealed class StateMachineWorkerTests
{
    private static readonly SessionId Session = new(1);

    private readonly PendingRequests requests = new(new TestContinuations(workItem => workItem.Execute()));
    private readonly Subject<StateMachineWorkItem> workItems = new();
    private readonly Subject<(LogIndex Index, Arr<string> State)> states = new();
    private readonly List<string> events = [];
    private readonly List<Input> surveys = [];

    [Fact]
    public void State_is_published_before_its_client_is_answered_and_the_node_is_told()
    {
        Run(ListStateMachine.Instance);
        AddClients(1, 2, 3);

        workItems.OnNext(new StateMachineWorkItem.Apply(
            toSeq(OpenSession.Append(Command(2, 1, "a")).Append(Command(3, 2, "b")).Append(Command(4, 1, "a")))));
        workItems.OnNext(new StateMachineWorkItem.Apply(Seq1(Command(5, 3, "c"))));

        Assert.Equal(
            [
                "#1 ", "#2 a", "client 1: 1", "#3 a b", "client 2: 2", "#4 a b", "node: #4",
                "#5 a b c", "client 3: 3", "node: #5",
            ],
            events);
    }

    [Fact]
    public void Entries_before_a_command_that_cannot_be_applied_are_published_and_answered()
    {
        Run(ListStateMachine.Instance);
        AddClients(1, 2, 3);

        workItems.OnNext(new StateMachineWorkItem.Apply(toSeq(
            OpenSession.Append(Command(2, 1, "a")).Append(Command(3, 2, ListStateMachine.InapplicableCommand))
                .Append(Command(4, 3, "c")))));

        Assert.Equal(["#1 ", "#2 a", "client 1: 1", "client 2: Unknown", "client 3: Unknown", "node: stopped after #2"], events);
    }

    [Fact]
    public void Snapshot_that_is_too_large_for_its_serializer_fails_before_the_log_depends_on_it()
    {
        var worker = CreateWorker(ListStateMachine.Instance, new LargeSnapshotStorage(), ImmediateScheduler.Instance);
        using var subscription = worker.Run(workItems).OfType<Input.SnapshotFailed>()
            .Subscribe(failed => events.Add($"discarded: {failed.Problem}"));
        workItems.OnNext(new StateMachineWorkItem.Apply(toSeq(OpenSession)));
        events.Clear();

        workItems.OnNext(new StateMachineWorkItem.TakeSnapshot(toSeq(OpenSession).Head.Position, ClusterConfiguration.Of(1)));

        Assert.Equal(
            "discarded: the state has more than 2 GB, so it cannot be read back: implement DeserializeSequence in its serializer",
            Assert.Single(events));
    }

    [Fact]
    public void Running_snapshot_is_cancelled_at_once_when_the_node_stops()
    {
        var snapshotScheduler = new TestScheduler();
        var storage = new EndlessSnapshotStorage();
        var worker = CreateWorker(ListStateMachine.Instance, storage, snapshotScheduler);
        var subscription = worker.Run(workItems).Subscribe();
        workItems.OnNext(new StateMachineWorkItem.TakeSnapshot(LogPosition.Zero, ClusterConfiguration.Of(1)));
        snapshotScheduler.AdvanceBy(1);
        Assert.Equal((true, false), (storage.HasStarted, storage.IsCancelled));

        subscription.Dispose();

        Assert.True(storage.IsCancelled);
    }

    [Fact]
    public void Snapshot_that_does_not_fit_on_the_disk_fails_without_halting_the_node()
    {
        var worker = CreateWorker(ListStateMachine.Instance, new FullStorage(), ImmediateScheduler.Instance);
        var inputs = new List<Input>();
        using var subscription = worker.Run(workItems).Subscribe(inputs.Add);

        workItems.OnNext(new StateMachineWorkItem.TakeSnapshot(LogPosition.Zero, ClusterConfiguration.Of(1)));
        workItems.OnNext(new StateMachineWorkItem.Apply(toSeq(OpenSession)));

        Assert.Equal([new Input.SnapshotFailed("no space"), new Input.Applied(new(1))], inputs);
    }

    [Fact]
    public void Digest_is_computed_in_the_background_for_the_latest_check_only()
    {
        var background = new TestScheduler();
        var worker = CreateWorker(ListStateMachine.Instance, new InMemoryStorage(), background);
        using var subscription = worker.Run(workItems).Subscribe();

        workItems.OnNext(new StateMachineWorkItem.Apply(toSeq(OpenSession.Append(Check(2)))));
        workItems.OnNext(new StateMachineWorkItem.Apply(Seq(Command(3, 1, "a"), Check(4), Command(5, 2, "b"))));
        background.Start();

        var digest = Assert.IsType<Input.DigestComputed>(Assert.Single(surveys)).Digest;
        Assert.Equal((4ul, ValueDigest.Compute(Array("a"))), (digest.LastApplied.Index.Value, Assert.Single(digest.StateMachines).Value));

        static LogEntry Check(ulong index) => new(new(new Term(1), new LogIndex(index)), Payload.CheckState.Instance);
    }

    private static IEnumerable<LogEntry> OpenSession =>
        [new LogEntry(new(new Term(1), new LogIndex(1)), new Payload.OpenSession(new(SessionId.None, 1), MaxSessions: 4))];

    private static LogEntry Command(ulong index, ulong sequence, string text) => new(
        new(new Term(1), new LogIndex(index)),
        new Payload.Command(new(Session, sequence), FirstUnanswered: 1, Encoding.UTF8.GetBytes(text)));

    /// <summary>Creates a worker for one state machine, without timers and without a feed.</summary>
    private StateMachineWorker CreateWorker(ListStateMachine stateMachine, IStorage storage, IScheduler snapshotScheduler)
    {
        var (progress, scheduler) = (new StateMachineProgress(), ImmediateScheduler.Instance);
        var node = Raft.Boot(new(1), ClusterConfiguration.Of(1), ProtocolOptions.Default, PersistentState.Empty, startId: 1).State;
        var checks = new ReplicaChecks(() => node, storage, requests, progress, TimeEnvironment.Virtual, report: _ => { });
        var keys = new KeyMemory(Limits.Default.IdempotencyLimit, new(bytes: 0), new());
        var memory = new MemoryTracker<Arr<string>>(keys, meter: null, TimeEnvironment.Virtual);
        var machine = new MachineReplica<Arr<string>>(stateMachine, requests, new(states, feed: null, progress), memory, checks, scheduler);
        var dryRuns = new UpgradeDryRuns(snapshotScheduler, scheduler, report: _ => { });
        var replica = new Replica(requests, machine);
        var surveyor = new StateSurveyor(replica, scheduler, snapshotScheduler, surveys.Add, storesDigests: false);
        return new(replica, storage, requests, scheduler, snapshotScheduler, ProtocolOptions.Default, progress, dryRuns, checks, surveyor);
    }

    private void Run(ListStateMachine stateMachine)
    {
        states.Subscribe(
            applied => events.Add($"{applied.Index} {string.Join(' ', applied.State)}"),
            failure => events.Add($"states: {failure.Message}"));
        CreateWorker(stateMachine, new InMemoryStorage(), ImmediateScheduler.Instance)
            .Run(workItems)
            .Subscribe(
                input => events.Add(
                    input is Input.ApplyStopped stop ? $"node: stopped after {stop.LastApplied}" : $"node: {((Input.Applied)input).Index}"),
                failure => events.Add($"node: {failure.Message}"));
    }

    private void AddClients(params ulong[] sequences)
    {
        foreach (var sequence in sequences)
            _ = requests.Add<RaftResult>(new(Session, sequence)).Task.ContinueWith(
                outcome => events.Add($"client {sequence}: "
                    + (outcome.Result is RequestOutcome<RaftResult>.Applied(var result) ? $"{result}" : outcome.Result.GetType().Name)),
                TaskContinuationOptions.ExecuteSynchronously);
    }

    /// <summary>A storage that never completes a snapshot.</summary>
    private sealed class EndlessSnapshotStorage : TestStorage
    {
        public bool HasStarted { get; private set; }

        public bool IsCancelled { get; private set; }

        public override IObservable<Unit> Persist(Effect.Persist change) => Observable.Return(default(Unit));

        public override IObservable<Snapshot> SaveSnapshot(
            LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) => Observable.Create<Snapshot>(_ =>
        {
            HasStarted = true;
            return () => IsCancelled = true;
        });
    }

    /// <summary>A storage whose snapshots have more bytes than an array can hold.</summary>
    private sealed class LargeSnapshotStorage : TestStorage
    {
        public override IObservable<Unit> Persist(Effect.Persist change) => Observable.Return(default(Unit));

        public override IObservable<Snapshot> SaveSnapshot(
            LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
            Observable.Return(new Snapshot(last, configuration, 3_000_000_000));

        /// <summary>Each range that is read ends with the length of the state, as the last one must.</summary>
        public override Option<Stream> OpenSnapshot(Snapshot snapshot) => new SnapshotStream(
            snapshot.Size, (_, length) => (byte[])[.. new byte[length - sizeof(long)], .. BitConverter.GetBytes(snapshot.Size - 100)]);
    }

    private sealed class FullStorage : TestStorage
    {
        public override IObservable<Unit> Persist(Effect.Persist change) => Observable.Return(default(Unit));

        public override IObservable<Snapshot> SaveSnapshot(
            LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
            throw new IOException("no space");
    }
}
