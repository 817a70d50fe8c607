using System.IO;
using System.Reactive.Subjects;

namespace RxRaft.Storage;

/// <summary>Compares the free space with the reserve: after each new log segment, and when it is polled.</summary>
/// <param name="reservedBytes">See <see cref="FileStorageOptions.ReservedBytes"/>.</param>
/// <remarks>Its methods run in the background of the storage, one at a time.</remarks>
internal sealed class DiskSpaceMonitor(
    IFileSystem files, LogWriter log, SegmentAllocator segments, SnapshotStore snapshots, long reservedBytes)
{
    private bool hasFailed;

    /// <summary>See <see cref="IStorage.DiskSpace"/>.</summary>
    public BehaviorSubject<DiskSpace> Reports { get; } = new(DiskSpace.Sufficient);

    /// <summary>Notices space that other programs have used or freed, and a directory that they have deleted.</summary>
    public void Poll()
    {
        // Writes and fsyncs of a deleted file succeed. The node would keep acknowledging entries that no restart can find.
        if (files.IsMissing(StorageFileNames.Identity))
        {
            hasFailed = true;
            Reports.OnError(new StorageFailureException(files.Directory, new FileNotFoundException(
                "its files were deleted or moved while the node was running; move them back, or replace the node")));
            return;
        }

        segments.RetryIfSpaceIsFree();
        Measure();
    }

    /// <summary>Reports a shortage, or its end.</summary>
    public void Measure()
    {
        if (hasFailed) return;

        var wasShort = Reports.Value != DiskSpace.Sufficient;
        var aboveReserve = files.GetFreeBytes() - reservedBytes;
        var (snapshotSize, hasSecondFile) = snapshots.Usage;

        // The log shrinks only after a new snapshot is written beside the current one, so that space is kept free, too.
        var needed = wasShort ? snapshotSize + reservedBytes / 8 : hasSecondFile ? 0 : snapshotSize;

        // The first half of the last segment is for commands in flight. Refusing them would block the configurations after them.
        var space = segments.IsDiskFull && log.IsSegmentHalfFull ? DiskSpace.Exhausted
            : segments.IsDiskFull ? DiskSpace.Critical
            : aboveReserve < needed ? DiskSpace.Low
            : DiskSpace.Sufficient;
        if (space != Reports.Value) Reports.OnNext(space);
    }
}
