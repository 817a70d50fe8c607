using System.Collections.Generic;
using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Creates log segments, each one before it is needed.</summary>
/// <param name="cluster">The checksum of the cluster's name.</param>
/// <param name="size">The standard size of a segment, in bytes.</param>
/// <param name="runInBackground">Runs actions soon, one after the other.</param>
/// <param name="createSalt">Returns a new, unpredictable number on each call.</param>
/// <remarks>
/// <para>
/// A new segment reuses the file of an obsolete one, if there is one. The old content may stay there, see
/// <see cref="RecycledSegmentTable"/>.
/// </para>
/// <para>
/// Otherwise a new file is filled with zeros, not only reserved. Then the fsync of a small write takes half as long, since
/// the file system has no metadata to write. And a full disk is found before anything depends on the space. The log waits
/// for the same disk meanwhile. So the zeros are written in blocks, each with its own fsync, unless the log already waits
/// for this segment.
/// </para>
/// </remarks>
internal sealed class SegmentAllocator(
    IFileSystem files, uint cluster, NodeId self, long size, Action<Action> runInBackground, Func<ulong> createSalt)
{
    /// <summary>With the defaults, a snapshot makes up to this many segments obsolete at once.</summary>
    private const int MaxSpares = 4;

    /// <summary>With less free space, only one spare file is kept.</summary>
    private const long PlentyOfBytes = 1 << 30;

    private static readonly byte[] Zeros = new byte[1 << 18];

    private readonly long segmentSize = SegmentHeader.RoundUpToSector(size);
    private readonly Lock gate = new();                     // the background may start another attempt to prepare a segment
    private ulong preparedNumber;
    private Task<LogSegment> preparedSegment = Task.FromResult<LogSegment>(null!);
    private volatile bool isNeededNow = true;               // false while a segment is created ahead
    private ulong firstCreatedNumber = ulong.MaxValue;      // the first segment that this process has created

    // Used in the background only.
    private readonly ByteWriter recycledTable = new(maxRetainedBytes: 8 << 20);       // kept, because it is large and often needed
    private readonly Queue<string> spareFileNames = new();

    /// <summary>Called in the background after each attempt to prepare a segment.</summary>
    public Action OnPrepared { get; set; } = () => { };

    /// <summary>Whether the last attempt to prepare a segment found the disk full.</summary>
    public bool IsDiskFull { get; private set; }

    private int SpareLimit => files.GetFreeBytes() >= PlentyOfBytes ? MaxSpares : 1;

    private bool HasEnoughSpares => spareFileNames.Count >= SpareLimit;

    /// <summary>Deletes the spare files for which the disk no longer has room. Call it in the background.</summary>
    public void TrimSpares(ObsoleteFiles obsoleteFiles)
    {
        while (spareFileNames.Count > 1 && spareFileNames.Count > SpareLimit) obsoleteFiles.Delete(spareFileNames.Dequeue());
    }

    /// <summary>Prepares the segment again if it did not fit, and may fit now. Call it in the background.</summary>
    public void RetryIfSpaceIsFree()
    {
        if (IsDiskFull && (spareFileNames.Count > 0 || files.GetFreeBytes() >= segmentSize)) _ = GetOrRetryPrepared();
    }

    /// <summary>Starts to create a segment in the background.</summary>
    /// <param name="hasLeftover">Whether an earlier attempt may have left its unfinished file.</param>
    public void Prepare(ulong number, bool hasLeftover = false)
    {
        var completion = new TaskCompletionSource<LogSegment>();
        lock (gate) (preparedNumber, preparedSegment, isNeededNow) = (number, completion.Task, false);
        runInBackground(() =>
        {
            try
            {
                if (hasLeftover) files.Delete(StorageFileNames.ForSegment(number) + StorageFileNames.UnfinishedSuffix);
                completion.SetResult(CreateSegment(number));
            }
            catch (Exception exception)
            {
                completion.SetException(exception);         // thrown by TakePrepared; until then the storage keeps working
            }
            IsDiskFull = completion.Task.Exception?.InnerException is DiskFullException;
            OnPrepared();
        });
    }

    /// <summary>Returns the prepared segment, or a larger one in its place if it is too small.</summary>
    /// <param name="number">The number of the prepared segment.</param>
    /// <param name="minCapacity">The length of the first frame, in bytes.</param>
    public LogSegment TakePrepared(ulong number, long minCapacity)
    {
        Requirements.Require(number == preparedNumber);
        var preparation = GetOrRetryPrepared();
        isNeededNow = true;
        var prepared = preparation.GetAwaiter().GetResult();
        if (prepared.Header.Size - prepared.Header.FirstFrameOffset >= minCapacity) return prepared;

        prepared.File.Dispose();
        var sufficientSize = SegmentHeader.RoundUpToSector(minCapacity + SegmentHeader.SectorSize);
        return CreateZeroFilled(number, Math.Max(segmentSize, sufficientSize));
    }

    /// <summary>Deletes all files that have the content of obsolete segments, and waits for a next segment without such content.</summary>
    /// <returns>False if that segment cannot be created, as on a full disk.</returns>
    public bool TryPrepareBlank(ObsoleteFiles obsoleteFiles)
    {
        runInBackground(() =>
        {
            while (spareFileNames.TryDequeue(out var spare)) obsoleteFiles.Delete(spare);
        });
        if (WaitForPrepared() is { Header.RecycledTableChecksum.IsSome: true } recycled)
        {
            recycled.File.Dispose();
            files.Delete(StorageFileNames.ForSegment(preparedNumber));
            Prepare(preparedNumber);
        }

        return WaitForPrepared() is not null;
    }

    /// <summary>Creates a segment of the standard size.</summary>
    public LogSegment CreateSegment(ulong number)
    {
        if (!spareFileNames.TryDequeue(out var spare)) return CreateZeroFilled(number, segmentSize);

        return TryCreateFromRecycled(number, spare) ?? CreateZeroFilled(number, segmentSize);
    }

    /// <summary>Keeps the file of an obsolete segment for reuse, or deletes it.</summary>
    /// <remarks>
    /// Files from an earlier process are not reused: if that process failed to write them, the content that is read may differ
    /// from the content on the disk.
    /// </remarks>
    public void RecycleOrDelete(ulong number, ObsoleteFiles obsoleteFiles) => runInBackground(() =>
    {
        var name = StorageFileNames.ForSegment(number);
        if (HasEnoughSpares || !files.CanSyncDirectory || number < firstCreatedNumber || !HasStandardSize(name))
        {
            obsoleteFiles.Delete(name);
            return;
        }

        files.Rename(name, name + StorageFileNames.UnfinishedSuffix);
        spareFileNames.Enqueue(name + StorageFileNames.UnfinishedSuffix);
    });

    /// <summary>Closes the prepared segment and deletes the spare files. No background action may be running.</summary>
    public void Close()
    {
        if (preparedSegment is { IsCompletedSuccessfully: true, Result: { } prepared }) prepared.File.Dispose();
        try
        {
            foreach (var name in spareFileNames) files.DeleteWithoutWaiting(name);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The next start deletes them.
        }
    }

    /// <returns>Null if the preparation has failed.</returns>
    private LogSegment? WaitForPrepared()
    {
        var preparation = GetOrRetryPrepared();
        isNeededNow = true;
        Task.WaitAny(preparation);
        return preparation.IsCompletedSuccessfully ? preparation.Result : null;
    }

    private Task<LogSegment> GetOrRetryPrepared()
    {
        lock (gate)
        {
            // The other program may have closed the file long ago.
            var wasInUse = preparedSegment.Exception?.InnerException is { } failure && FileSharing.IsViolation(failure);
            if (wasInUse || preparedSegment.Exception?.InnerException is DiskFullException) Prepare(preparedNumber, wasInUse);
            return preparedSegment;
        }
    }

    private bool HasStandardSize(string name)
    {
        using var file = files.Open(name);
        return file.Length == segmentSize;
    }

    private LogSegment CreateZeroFilled(ulong number, long fileSize)
    {
        var header = new SegmentHeader(cluster, self, number, fileSize, createSalt());
        var name   = StorageFileNames.ForSegment(number) + StorageFileNames.UnfinishedSuffix;
        try
        {
            using var file = files.Create(name);
            for (var offset = 0L; offset < fileSize; offset += Zeros.Length)
            {
                file.Write(Zeros.AsSpan(0, (int)Math.Min(Zeros.Length, fileSize - offset)), offset);
                if (!isNeededNow) file.Sync();
            }

            WriteHeader(file, header);
        }
        catch (IOException exception) when (DiskFullException.IsCause(exception))
        {
            files.Delete(name);
            throw new DiskFullException($"The next log segment does not fit on the disk ({exception.Message})", exception);
        }

        return RenameAndOpen(header);
    }

    /// <summary>Creates a segment from the file of an obsolete one. Deletes that file and returns null if it cannot be read.</summary>
    private LogSegment? TryCreateFromRecycled(ulong number, string spare)
    {
        var name = StorageFileNames.ForSegment(number) + StorageFileNames.UnfinishedSuffix;
        files.Rename(spare, name);
        files.SyncDirectory();                              // under the old segment name the new content would be damage
        if (!TryBuildRecycledTable(name))
        {
            files.Delete(name);
            return null;
        }

        var header = new SegmentHeader(cluster, self, number, segmentSize, createSalt(), Checksum.Compute(recycledTable.Written));
        using (var file = files.Open(name))
        {
            file.Write(recycledTable.Written, SegmentHeader.SectorSize);
            WriteHeader(file, header);
        }

        return RenameAndOpen(header);
    }

    private bool TryBuildRecycledTable(string name)
    {
        try
        {
            using var file = files.Open(name);
            recycledTable.Clear();
            RecycledSegmentTable.WriteTable(file, recycledTable);
            return true;
        }
        catch (IOException)
        {
            return false;                                   // the content of an obsolete segment is not needed
        }
    }

    private static void WriteHeader(IFile file, SegmentHeader header)
    {
        var sector = new ByteWriter();
        header.Write(sector);
        sector.PadToMultiple(SegmentHeader.SectorSize);
        file.Write(sector.Written, 0);
        file.Sync();
    }

    private LogSegment RenameAndOpen(SegmentHeader header)
    {
        var name = StorageFileNames.ForSegment(header.Number);
        firstCreatedNumber = Math.Min(firstCreatedNumber, header.Number);
        files.Rename(name + StorageFileNames.UnfinishedSuffix, name);
        files.SyncDirectory();
        return new(header, files.Open(name));
    }
}
