using System.Buffers;
using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>The simulated storage of one node. Writes take time, and a crash loses everything that is not durable.</summary>
internal sealed class SimulatedStorage(IScheduler scheduler, SeededRandom random, StorageFaults faults) : IStorage
{
    private Option<Effect.Persist> pendingWrite;
    private Option<(bool IsWriteCompleted, Action Crash)> pendingCrash;
    private InMemorySnapshots snapshotStore = InMemorySnapshots.Empty;
    private InMemoryDigests digests = new();
    private bool isIncomingDropped;
    private Snapshot? damagedSnapshot;
    private DateTimeOffset writeStart;

    /// <summary>Completes the writes. A process that can die without stopping its node sets its own.</summary>
    public IScheduler Scheduler { get; set; } = scheduler;

    public IObservable<DiskSpace> DiskSpace => faults.CanFillUp ? Space.DistinctUntilChanged() : Observable.Never<DiskSpace>();

    public IObservable<DamagedFiles> Damage => FoundDamage.DistinctUntilChanged();

    /// <summary>Whether the current snapshot is damaged, whether or not that has been found.</summary>
    public bool IsSnapshotDamaged => snapshotStore.Current.Snapshot == damagedSnapshot;

    /// <summary>Whether the check in the background finds a damaged file of the log. Only a new disk ends that.</summary>
    public bool IsLogDamaged { get; private set; }

    /// <summary>Whether the node has been told that its current snapshot is damaged.</summary>
    public bool HasFoundDamagedSnapshot => FoundDamage.Value.Snapshot.IsSome;

    /// <summary>Whether the node's last own snapshot since its start has not fitted.</summary>
    public bool HasRefusedSnapshot { get; private set; }

    /// <summary>For how long the current write has been running; zero if there is none.</summary>
    public TimeSpan CurrentWriteDuration => pendingWrite.IsSome ? Scheduler.Now - writeStart : TimeSpan.Zero;

    /// <summary>The number of writes in a row since the node's start that have taken more than a second.</summary>
    public int SlowWriteCount { get; private set; }

    /// <summary>The free space. It survives crashes.</summary>
    public BehaviorSubject<DiskSpace> Space { get; } = new(RxRaft.DiskSpace.Sufficient);

    /// <summary>Added to the latency of each write that starts. It survives crashes.</summary>
    public TimeSpan ExtraLatency { get; set; }

    /// <summary>The state that is certain to remain after a crash at this moment.</summary>
    public PersistentState DurableState { get; private set; } = PersistentState.Empty;

    /// <summary>Whether the current or next write is going to end in a crash.</summary>
    public bool HasPendingCrash => pendingCrash.IsSome;

    private BehaviorSubject<DamagedFiles> FoundDamage { get; } = new(DamagedFiles.Intact);

    /// <summary>Replaces the stored state and snapshot. Call it only while the node is not running.</summary>
    public void Initialize(PersistentState recovered, ReadOnlyMemory<byte> snapshot)
    {
        DurableState  = recovered;
        snapshotStore = new InMemorySnapshots(new StoredSnapshot(recovered.Log.Snapshot, snapshot), None, None);
        digests       = new();
        IsLogDamaged  = false;
        RemoveSnapshotDamage();
    }

    /// <summary>Damages the current snapshot, unless it has no bytes. The next read or start finds that.</summary>
    public void DamageSnapshot()
    {
        if (snapshotStore.Current.Snapshot.Size > 0) damagedSnapshot = snapshotStore.Current.Snapshot;
    }

    /// <summary>Damages a file of the log. Unlike a real node, this one could still start.</summary>
    public void DamageLog() => IsLogDamaged = true;

    /// <summary>Reports the damage, if there is any, as the check in the background of a real storage does.</summary>
    public void CheckFiles()
    {
        var snapshot = IsSnapshotDamaged ? Some((damagedSnapshot!.LastIncluded, CreateCorruptionException().Message)) : None;
        FoundDamage.OnNext(new(snapshot, IsLogDamaged ? Some("A bit has flipped in the simulated log") : None));
    }

    /// <summary>Copies everything that is durable.</summary>
    public StorageBackup BackUp() => new(DurableState, snapshotStore.Current.Bytes);

    public PersistentState Recover()
    {
        CheckFiles();
        return DurableState;
    }

    public IObservable<Unit> Persist(Effect.Persist change) => Observable.Create<Unit>(observer =>
    {
        pendingWrite = change;
        writeStart = Scheduler.Now;
        return Scheduler.Schedule(DrawLatency(), () =>
        {
            if (pendingCrash.Case is (bool isWriteCompleted, Action crash))
            {
                if (isWriteCompleted) CompleteWrite(); else pendingWrite = None;
                crash();
                return;
            }

            SlowWriteCount = CurrentWriteDuration > TimeSpan.FromSeconds(1) ? SlowWriteCount + 1 : 0;
            CompleteWrite();
            observer.OnNext(Unit.Default);
            observer.OnCompleted();
        });
    });

    public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) => Observable.Defer(() =>
    {
        isIncomingDropped = (isIncomingDropped && chunk.Offset > 0) || IsOutOfSpace();
        snapshotStore = isIncomingDropped ? snapshotStore with { Incoming = None } : snapshotStore.Add(chunk);
        return isIncomingDropped ? Observable.Throw<Unit>(CreateDiskFullException()) : Observable.Return(Unit.Default);
    });

    public IObservable<Snapshot> SaveSnapshot(
        LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) => Observable.Defer(() =>
    {
        var bytes    = InMemorySnapshots.CaptureBytes(write);
        var snapshot = new Snapshot(last, configuration, bytes.Length);
        return Observable.Timer(DrawLatency(), Scheduler).Select(_ =>
        {
            HasRefusedSnapshot = IsOutOfSpace();
            if (HasRefusedSnapshot) throw CreateDiskFullException();
            snapshotStore = snapshotStore.Add(snapshot, bytes);
            return snapshot;
        });
    });

    public Option<Stream> OpenSnapshot(Snapshot snapshot)
    {
        if (!IsSnapshotDamaged || snapshot != damagedSnapshot) return snapshotStore.Open(snapshot);

        CheckFiles();
        return new SnapshotStream(snapshot.Size, (_, _) => throw CreateCorruptionException());
    }

    public void WriteDigests(long offset, ReadOnlySpan<byte> bytes) => digests.Write(offset, bytes);

    public int ReadDigests(long offset, Span<byte> destination) => digests.Read(offset, destination);

    /// <summary>Lets the current or next write end in a crash.</summary>
    /// <param name="completed">Whether the write is durable after the crash, or lost.</param>
    /// <param name="crash">Crashes the node.</param>
    public void CrashOnNextWrite(bool completed, Action crash) => pendingCrash = (completed, crash);

    /// <summary>
    /// Loses everything that is not durable. A write in progress is lost or durable, at random. A snapshot is lost if no
    /// write has put it in use.
    /// </summary>
    public void Crash()
    {
        if (pendingWrite.IsSome && random.NextBool(0.5)) CompleteWrite();
        (pendingWrite, pendingCrash) = (None, None);
        (HasRefusedSnapshot, SlowWriteCount) = (false, 0);
        snapshotStore = snapshotStore with { Incoming = None, Saved = None };
    }

    private TimeSpan DrawLatency() => random.NextBetween(faults.MinLatency, faults.MaxLatency) + ExtraLatency;

    private bool IsOutOfSpace() =>
        Space.Value >= RxRaft.DiskSpace.Critical || (Space.Value == RxRaft.DiskSpace.Low && random.NextBool(0.3));

    /// <summary>Whether an alarm quotes the error that this storage raises when it is full.</summary>
    public static bool IsCausedByFullDisk(Alarm alarm) =>
        alarm.Message.EndsWith(CreateDiskFullException().Message, StringComparison.Ordinal);

    private static DiskFullException CreateDiskFullException() => new("The snapshot does not fit on the simulated disk");

    private static StorageCorruptionException CreateCorruptionException() => new("The simulated snapshot", 0, "a bit has flipped");

    /// <summary>Whether an alarm quotes the error that this storage raises for a damaged snapshot.</summary>
    public static bool IsCausedByDamage(Alarm alarm) =>
        alarm.Message.EndsWith(CreateCorruptionException().Message, StringComparison.Ordinal);

    private void RemoveSnapshotDamage()
    {
        damagedSnapshot = null;
        CheckFiles();
    }

    private void CompleteWrite()
    {
        snapshotStore = pendingWrite.Fold(snapshotStore, (store, change) => store.Apply(change));
        DurableState  = pendingWrite.Fold(DurableState, (durable, change) => durable.Apply(change));
        pendingWrite  = None;
        if (damagedSnapshot is not null && !IsSnapshotDamaged) RemoveSnapshotDamage();
    }
}
