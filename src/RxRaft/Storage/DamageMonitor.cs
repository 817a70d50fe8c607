using System.IO;
using System.Reactive.Subjects;

namespace RxRaft.Storage;

/// <summary>Finds damage in the files of a running node, before a restart or another node needs them.</summary>
/// <param name="runInBackground">Runs actions soon, one after the other.</param>
internal sealed class DamageMonitor(
    IFileSystem files, ClusterName cluster, NodeId self, LogWriter log, SnapshotStore snapshots, Action<Action> runInBackground)
{
    private const int TooManyFilesInSystem = 23, TooManyFilesInProcess = 24;        // ENFILE and EMFILE

    private volatile string? logProblem;

    /// <summary>See <see cref="IStorage.Damage"/>.</summary>
    public BehaviorSubject<DamagedFiles> Reports { get; } = new(new(snapshots.Damage, Log: None));

    /// <summary>Reads and checks all files, on the calling thread, while the storage is in use.</summary>
    /// <returns>The number of bytes in them.</returns>
    public long CheckFiles()
    {
        var snapshotBytes = snapshots.Check();
        var logBytes = CheckLog();
        Report();
        return snapshotBytes + logBytes;
    }

    /// <summary>Reports soon if the damage has changed. Not on the calling thread, because the node may take a step there.</summary>
    public void Report() => runInBackground(() =>
    {
        var damage = new DamagedFiles(snapshots.Damage, Optional(logProblem));
        if (damage != Reports.Value) Reports.OnNext(damage);
    });

    private long CheckLog()
    {
        var extent = log.DurableExtent;
        try
        {
            var bytes = new StorageReader(files, cluster, self).Check(extent);
            logProblem = null;
            return bytes;
        }
        catch (IOException failure)
            when (failure.HResult is TooManyFilesInSystem or TooManyFilesInProcess || FileSharing.IsViolation(failure))
        {
            return 0;       // says nothing about the content of the files
        }
        catch (Exception failure) when (failure is StorageCorruptionException or StorageUnusableException or IOException)
        {
            // Otherwise the file may have become obsolete, and been deleted or reused while it was read.
            if (log.DurableExtent.FirstSegment == extent.FirstSegment) logProblem = failure.Message.TrimEnd('.');
            return 0;
        }
    }
}
