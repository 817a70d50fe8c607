using System.Buffers;
using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>
/// Storage of a node in a directory: a write-ahead log and snapshots that survive process crashes and power loss.
/// </summary>
/// <remarks>
/// <para>
/// A write completes after an fsync; waiting writes share one. A write that a crash interrupted is removed at the next
/// start. Any other damage prevents the start, except in a snapshot that another member can replace. The files of a running node are
/// checked in the background. Only one process at a time can open the directory. The file src/RxRaft/Storage/formats.md in the repository
/// describes the file format.
/// </para>
/// <para>
/// On Windows, use a local NTFS volume. Where a directory cannot be flushed, as on a network share, a power loss can remove the name of a
/// new file, and with it acknowledged writes.
/// </para>
/// <para>
/// Observers of <see cref="Persist"/> and <see cref="WriteSnapshotChunk"/> are called on a thread of this storage, those
/// of <see cref="SaveSnapshot"/> on the subscribing thread.
/// </para>
/// </remarks>
public sealed class FileStorage : IStorage, IDisposable
{
    private static readonly TimeSpan SpacePollInterval = TimeSpan.FromSeconds(1);

    private readonly StorageEngine engine;
    private readonly DigestFile digests;
    private readonly TimeSpan checkInterval;
    private readonly BatchWorker<StorageWorkItem> worker;
    private readonly BatchWorker<Action> backgroundWorker;
    private readonly ReaderWriterLockSlim usageLock = new();
    private readonly ReplaySubject<string> problems = new(bufferSize: 16);
    private PersistentState? recoveredState;
    private int disposed;

    private FileStorage(IFileSystem files, ClusterName cluster, NodeId self, FileStorageOptions options)
    {
        backgroundWorker = new($"raft storage {self}, background", workItems =>
        {
            foreach (var work in workItems) work();
        });
        try
        {
            engine = StorageEngine.Open(files, cluster, self, options, work => backgroundWorker.Post(work), SegmentHeader.NewSalt);
        }
        catch (Exception)
        {
            backgroundWorker.Dispose();
            throw;
        }

        engine.OnProblem = problems.OnNext;
        digests = new(files);
        checkInterval = options.CheckInterval;
        worker = new($"raft storage {self}", engine.ProcessBatch);
        (Owner, RecoveryReport, recoveredState) = (self, engine.RecoveryReport, engine.RecoveredState);
        if (recoveredState is { Log.Configuration.IsEmpty: false, Metadata: { } metadata }) RecoveredIdentity = metadata.Info.Cluster;
        engine.RecoveredState = PersistentState.Empty;          // otherwise the log of the start would stay in memory
    }

    /// <summary>What was found when the storage was opened.</summary>
    [Experimental("RXRAFT001")]
    public StorageRecoveryReport RecoveryReport { get; }

    /// <summary>A message for each obsolete file that cannot be deleted. A running node tries again every second.</summary>
    /// <remarks>
    /// Begins with the last 16 messages, and completes when the storage is disposed. Observers run on a thread of the storage and must
    /// not block. One that throws is unsubscribed.
    /// </remarks>
    public IObservable<string> Problems => problems.Guard($"{nameof(FileStorage)}.{nameof(Problems)}");

    /// <summary>The cluster to which the storage belonged when it was opened; none if it had not joined one.</summary>
    internal ClusterIdentity RecoveredIdentity { get; }

    /// <inheritdoc cref="ErasureMonitor.ErasedIndex"/>
    internal LogIndex ErasedIndex => engine.Erasure.ErasedIndex;

    /// <summary>Opens the storage of a node. Creates it if the directory is empty or does not exist.</summary>
    /// <param name="directory">The directory of this node. It must not contain other files.</param>
    /// <param name="cluster">The cluster of the node. It must be the same at each start.</param>
    /// <param name="self">The id of the node. It must be the same at each start.</param>
    /// <param name="options">File and batch sizes; by default <see cref="FileStorageOptions.Default"/>.</param>
    /// <exception cref="StorageUnusableException">The directory cannot be used as the storage of this node.</exception>
    /// <exception cref="StorageCorruptionException">A file is damaged.</exception>
    /// <exception cref="StorageFailureException">The files could not be read, or not be prepared for writing.</exception>
    /// <exception cref="ArgumentException">
    /// An option is out of range, and the message names each such option and its value; or the cluster, node or
    /// directory is missing.
    /// </exception>
    public static FileStorage Open(string directory, ClusterName cluster, NodeId self, FileStorageOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        if (cluster == default) throw new ArgumentException("The cluster has no name", nameof(cluster));
        if (self == default) throw new ArgumentException($"Self is {self}: {NodeIdRules.StartAtOne}", nameof(self));

        var validOptions = (options ?? FileStorageOptions.Default).Validate();
        return new(RealFileSystem.OpenOrCreate(directory), cluster, self, validOptions);
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public Option<NodeId> Owner { get; }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<DiskSpace> DiskSpace => Observable.Using(
        () => new EventLoop("raft disk space").Repeat(SpacePollInterval, () => engine.PollDiskSpace()),
        _ => engine.SpaceMonitor.Reports);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<DamagedFiles> Damage => Observable.Using(StartChecks, _ => engine.DamageMonitor.Reports);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public PersistentState Recover()
    {
        // Returned once and then released, because it holds every entry. Later calls read the files again.
        if (Interlocked.Exchange(ref recoveredState, null) is { } firstState) return firstState;

        var completion = new TaskCompletionSource<PersistentState>();
        if (!worker.Post(new StorageWorkItem.RecoverState(completion))) throw CreateDisposedException();
        return completion.Task.GetAwaiter().GetResult();
    }

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Unit> Persist(Effect.Persist change) =>
        EnqueueWork(observer => new StorageWorkItem.PersistChange(change, observer));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) =>
        EnqueueWork(observer => new StorageWorkItem.WriteSnapshotChunk(chunk, observer));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Snapshot> SaveSnapshot(
        LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
        Observable.Defer(() => Observable.Return(RunWhileOpen(() => engine.SaveSnapshot(last, configuration, write))));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public Option<Stream> OpenSnapshot(Snapshot snapshot) => RunWhileOpen(() => engine.OpenSnapshot(snapshot));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void WriteDigests(long offset, ReadOnlySpan<byte> bytes) => digests.Write(offset, bytes);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public int ReadDigests(long offset, Span<byte> destination) => digests.Read(offset, destination);

    /// <summary>Completes the requested writes, closes all files and unlocks the directory.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 1) return;

        worker.Dispose();
        backgroundWorker.Dispose();
        digests.Dispose();
        usageLock.EnterWriteLock();         // waits until no snapshot is being saved or read
        engine.Dispose();
        usageLock.ExitWriteLock();
        problems.OnCompleted();
    }

    private IDisposable StartChecks()
    {
        const double BytesPerInterval = 64 << 20;
        if (checkInterval == TimeSpan.Zero) return Disposable.Empty;

        var scheduler = new EventLoop("raft file check");
        scheduler.Schedule(checkInterval, again => again(checkInterval * Math.Max(1, TryCheckFiles() / BytesPerInterval)));
        return scheduler;
    }

    /// <returns>The number of bytes that were checked.</returns>
    private long TryCheckFiles()
    {
        try
        {
            return RunWhileOpen(engine.DamageMonitor.CheckFiles);
        }
        catch (Exception failure)
            when (failure is ObjectDisposedException or IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            return 0;       // says nothing about the content of the files, and the next check may succeed
        }
    }

    private T RunWhileOpen<T>(Func<T> work)
    {
        usageLock.EnterReadLock();
        try
        {
            return Volatile.Read(ref disposed) == 1 ? throw CreateDisposedException() : work();
        }
        finally
        {
            usageLock.ExitReadLock();
        }
    }

    private IObservable<Unit> EnqueueWork(Func<IObserver<Unit>, StorageWorkItem> createItem) => Observable.Create<Unit>(observer =>
    {
        if (!worker.Post(createItem(observer))) observer.OnError(CreateDisposedException());
        return Disposable.Empty;
    });

    private ObjectDisposedException CreateDisposedException() =>
        new(nameof(FileStorage), $"The storage in {engine.Directory} is closed");
}
