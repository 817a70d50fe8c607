using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>The storage in a directory, without its threads.</summary>
internal sealed class StorageEngine : IDisposable
{
    private readonly Lock gate = new();
    private readonly IFileSystem files;
    private readonly IDisposable directoryLock;
    private readonly Action<Action> runInBackground;
    private readonly Func<PersistentState> readState;
    private readonly Action<int> raiseFormat;
    private readonly SegmentAllocator segmentAllocator;
    private readonly ObsoleteFiles obsoleteFiles;
    private readonly LogWriter logWriter;
    private readonly SnapshotStore snapshotStore;
    private volatile StorageFailureException? failure;
    private int libraryLevel;                               // the highest that the format of the directory allows
    private int completedCount;                             // completed items of the current batch

    private StorageEngine(
        IFileSystem files, IDisposable directoryLock, ClusterName cluster, NodeId self, FileStorageOptions options,
        Action<Action> runInBackground, Func<ulong> createSalt)
    {
        (this.files, this.directoryLock) = (files, directoryLock);
        this.runInBackground = work => runInBackground(() => RunAndRecordFailure(work));
        readState = () =>
            new StorageReader(files, cluster, self, logWriter!.DurableExtent.FirstSegment) { Tolerates = ToleratedDamage.Snapshot }
                .Read().State;
        segmentAllocator = new SegmentAllocator(
            files, StorageReader.GetClusterChecksum(cluster), self, options.SegmentBytes, this.runInBackground, createSalt);

        obsoleteFiles = new ObsoleteFiles(files, problem => OnProblem(problem));
        var initializer = new StorageInitializer(files, cluster, self, segmentAllocator, obsoleteFiles.Delete);
        var (contents, activeSegment) = initializer.OpenOrCreate(options.AllowOldCopy);
        libraryLevel = contents.LibraryLevel;
        raiseFormat = level => StorageVersion.Raise(files, StorageFileNames.Identity, cluster, self, level);
        (RecoveryReport, RecoveredState) = (contents.RecoveryReport, contents.State);
        logWriter = new LogWriter(contents, activeSegment, segmentAllocator, options.MaxBatchBytes);
        snapshotStore = new SnapshotStore(files, obsoleteFiles, contents.Summary.SnapshotFile, contents.Damage, this.runInBackground);
        DamageMonitor = new DamageMonitor(files, cluster, self, logWriter, snapshotStore, this.runInBackground);
        snapshotStore.OnDamageChanged = DamageMonitor.Report;
        SpaceMonitor = new DiskSpaceMonitor(files, logWriter, segmentAllocator, snapshotStore, options.ReservedBytes);
        SpaceMonitor.Measure();
        segmentAllocator.OnPrepared = SpaceMonitor.Measure;
        Erasure = new(files, obsoleteFiles, snapshotStore, this.runInBackground);
        if (logWriter.ErasureIndex > LogIndex.Zero) RemoveObsoleteSegments();       // a crash may have interrupted the erasure
    }

    /// <summary>Called in the background with a message about a file that cannot be deleted.</summary>
    public Action<string> OnProblem { get; set; } = _ => { };

    /// <summary>Reports how much space is left.</summary>
    public DiskSpaceMonitor SpaceMonitor { get; }

    /// <summary>Checks the files, and reports damage.</summary>
    public DamageMonitor DamageMonitor { get; }

    /// <summary>Reports which erasure has left nothing in the files.</summary>
    public ErasureMonitor Erasure { get; }

    /// <summary>The name of the directory in messages.</summary>
    public string Directory => files.Directory;

    /// <summary>What was found when the storage was opened.</summary>
    public StorageRecoveryReport RecoveryReport { get; }

    /// <summary>The durable state when the storage was opened.</summary>
    public PersistentState RecoveredState { get; set; }

    /// <summary>The first failure, after which the storage accepts no more work; null if none has happened.</summary>
    public StorageFailureException? Failure => failure;

    /// <summary>Locks a directory and opens the storage in it, or creates it.</summary>
    /// <param name="runInBackground">Runs actions soon, one after the other.</param>
    /// <param name="createSalt">Returns a new, unpredictable number on each call.</param>
    /// <exception cref="StorageUnusableException">The directory cannot be used as the storage of this node.</exception>
    /// <exception cref="StorageCorruptionException">A file is damaged.</exception>
    /// <exception cref="StorageFailureException">A file cannot be read or written.</exception>
    public static StorageEngine Open(
        IFileSystem files, ClusterName cluster, NodeId self, FileStorageOptions options, Action<Action> runInBackground,
        Func<ulong> createSalt)
    {
        IDisposable? directoryLock = null;
        try
        {
            directoryLock = files.TryLock(StorageFileNames.Lock) ?? throw new StorageUnusableException(
                files.Directory,
                "it is already open in this process or in another one. Stop that node, or give each node its own directory");
            return new(files, directoryLock, cluster, self, options, runInBackground, createSalt);
        }
        catch (Exception exception)
        {
            directoryLock?.Dispose();
            if (exception is UnauthorizedAccessException)
                throw new StorageUnusableException(
                    files.Directory, $"it is not writable ({exception.Message}); all files must belong to the node's user", exception);
            if (exception is IOException) throw new StorageFailureException(files.Directory, exception);
            throw;
        }
    }

    /// <summary>Executes operations in order, with as few fsyncs as possible, and completes each one.</summary>
    public void ProcessBatch(IReadOnlyList<StorageWorkItem> workItems)
    {
        completedCount = 0;
        try
        {
            if (failure is not null) throw failure;

            var newSnapshot = Option<SnapshotFile>.None;    // the last one in changes that are not durable yet
            for (var i = 0; i < workItems.Count; i++)
            {
                if (workItems[i] is StorageWorkItem.PersistChange persist)
                {
                    newSnapshot = SelectLatest(newSnapshot, AddChange(persist.Change));
                }
                else
                {
                    SyncAndComplete(workItems, i, newSnapshot);
                    if (workItems[i] is StorageWorkItem.WriteSnapshotChunk write && snapshotStore.WriteChunk(write.Chunk) is { } full)
                        workItems[completedCount++].Fail(full);
                    newSnapshot = None;
                }
            }

            SyncAndComplete(workItems, workItems.Count, newSnapshot);
        }
        catch (Exception exception)
        {
            var cause = RecordFailure(exception);
            while (completedCount < workItems.Count) workItems[completedCount++].Fail(cause);
        }
    }

    /// <summary>Writes a snapshot that the node took itself, on the calling thread.</summary>
    public Snapshot SaveSnapshot(LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write)
    {
        if (failure is not null) throw failure;
        try
        {
            return snapshotStore.Save(last, configuration, write);
        }
        catch (StorageFailureException exception)
        {
            throw RecordFailure(exception);
        }
    }

    /// <inheritdoc cref="IStorage.OpenSnapshot"/>
    public Option<Stream> OpenSnapshot(Snapshot snapshot) => failure is null ? snapshotStore.Open(snapshot) : throw failure;

    /// <summary>Deletes remaining obsolete files and checks the free space soon, in the background.</summary>
    public void PollDiskSpace() => runInBackground(() =>
    {
        obsoleteFiles.Retry();
        Erasure.Check();
        segmentAllocator.TrimSpares(obsoleteFiles);
        SpaceMonitor.Poll();
    });

    /// <summary>Closes all files. No operation may be running.</summary>
    public void Dispose()
    {
        logWriter.Close();
        segmentAllocator.Close();
        snapshotStore.Dispose();
        directoryLock.Dispose();
    }

    private Option<SnapshotFile> AddChange(Effect.Persist change)
    {
        if (StorageVersion.GetLibraryLevel(change) is var level && level > libraryLevel)
        {
            raiseFormat(level);
            libraryLevel = level;
        }

        var file = change.Snapshot.IsNone ? None : change.Snapshot.Map(snapshotStore.FindFile);
        var erases = change.Snapshot.Case is Snapshot snapshot && snapshot.ErasureIndex > logWriter.ErasureIndex;
        logWriter.Add(change, file, startsSegment: erases && segmentAllocator.TryPrepareBlank(obsoleteFiles));
        return file;
    }

    private static Option<SnapshotFile> SelectLatest(Option<SnapshotFile> earlier, Option<SnapshotFile> later) =>
        later.IsSome ? later : earlier;

    /// <summary>
    /// Makes the added changes durable, removes what a new snapshot replaces, and completes the items before an index.
    /// </summary>
    private void SyncAndComplete(IReadOnlyList<StorageWorkItem> workItems, int end, Option<SnapshotFile> newSnapshot)
    {
        logWriter.Sync();
        if (segmentAllocator.IsDiskFull) PollDiskSpace();
        if (newSnapshot.Case is SnapshotFile snapshot)
        {
            snapshotStore.SetCurrent(snapshot);
            RemoveObsoleteSegments();
        }

        while (completedCount < end) workItems[completedCount++].Complete(readState);
    }

    private void RemoveObsoleteSegments()
    {
        var mayRecycle = !logWriter.HasErasedEntries;
        foreach (var segment in logWriter.TakeObsoleteSegments())
        {
            if (mayRecycle) segmentAllocator.RecycleOrDelete(segment, obsoleteFiles);
            else runInBackground(() => obsoleteFiles.Delete(StorageFileNames.ForSegment(segment)));
        }

        if (!logWriter.HasErasedEntries) Erasure.OnDeletionsQueued(logWriter.ErasureIndex);
    }

    private void RunAndRecordFailure(Action work)
    {
        try
        {
            work();
        }
        catch (Exception exception)
        {
            RecordFailure(exception);
        }
    }

    /// <summary>Keeps the first failure; every later operation fails with it.</summary>
    private StorageFailureException RecordFailure(Exception exception)
    {
        lock (gate)
            return failure ??= exception as StorageFailureException ?? new StorageFailureException(files.Directory, exception);
    }
}
