using System.Threading;

namespace RxRaft.Storage;

/// <summary>Appends changes to the log. Not thread-safe; it must not be used again after an exception.</summary>
internal sealed class LogWriter
{
    private const int MaxChangeBytes = 1 << 30;
    private const int MaxRetainedBytes = 8 << 20;
    private const int PageSize = 4096;
    private const int MaxSmallWriteBytes = 8 * PageSize;

    private readonly SegmentAllocator segmentAllocator;
    private readonly int maxBatchBytes;
    private readonly ByteWriter recordBuffer = new(MaxRetainedBytes);
    private readonly ByteWriter frameBuffer = new(MaxRetainedBytes);
    private readonly Lock extentGate = new();
    private LogExtent durableExtent;
    private LogSegment activeSegment;
    private IFile? previousFile;            // the previous segment, until the active one has its first frame
    private LogSegments segments;
    private LogSummary durableSummary;
    private LogSummary summary;             // with the changes in the frame buffer
    private ulong segmentWithSmallWrites;
    private long endOffset;
    private ulong nextSequence;
    private int recordCount;                // changes in the frame buffer

    /// <param name="contents">The contents of the storage, all of them durable.</param>
    /// <param name="activeSegment">The last segment in use.</param>
    /// <param name="segmentAllocator">Creates the next segments.</param>
    /// <param name="maxBatchBytes">The maximum length of a frame with more than one change, in bytes.</param>
    public LogWriter(StorageContents contents, LogSegment activeSegment, SegmentAllocator segmentAllocator, int maxBatchBytes)
    {
        (this.segmentAllocator, this.activeSegment, this.maxBatchBytes) = (segmentAllocator, activeSegment, maxBatchBytes);
        (segments, durableSummary, summary) = (contents.Segments, contents.Summary, contents.Summary);
        (endOffset, nextSequence) = (contents.ActiveEnd.Offset, Math.Max(1, contents.ActiveEnd.NextSequence));
        IsSegmentHalfFull = endOffset > activeSegment.Header.Size / 2;
        PublishExtent();
        segmentAllocator.Prepare(activeSegment.Header.Number + 1);
        BeginFrame(IsAtSegmentStart);
    }

    /// <summary>Where the durable log is. May be read on any thread. A segment is deleted only after this has left it.</summary>
    public LogExtent DurableExtent
    {
        get
        {
            lock (extentGate) return durableExtent;
        }
    }

    /// <summary>Whether more than half of the active segment is used. May be read on any thread.</summary>
    public bool IsSegmentHalfFull { get; private set; }

    /// <summary>The latest erasure in the snapshot, including that of added changes.</summary>
    public LogIndex ErasureIndex => summary.SnapshotFile.Snapshot.ErasureIndex;

    /// <summary>Whether a segment in use may have an entry from before that erasure.</summary>
    public bool HasErasedEntries => segments.All[0].IndexBefore < ErasureIndex;

    /// <summary>
    /// Adds a change to the next frame. First makes earlier changes durable if the frame or the segment has no space for it.
    /// </summary>
    /// <param name="startsSegment">Whether the change goes into a new segment although the active one has space.</param>
    /// <exception cref="InvalidOperationException">
    /// The change does not follow the stored state, or is too large. It could not be read back.
    /// </exception>
    public void Add(Effect.Persist change, Option<SnapshotFile> file, bool startsSegment = false)
    {
        if (summary.FindError(change) is { } error)
            throw new InvalidOperationException($"The change does not follow the stored state: {error}");

        recordBuffer.Clear();
        recordBuffer.WriteChange(change, file);
        if (recordBuffer.Length > MaxChangeBytes)
            throw new InvalidOperationException($"The change has {recordBuffer.Length} bytes; the maximum is {MaxChangeBytes}");
        if (recordCount > 0 && FrameLengthWithRecord > maxBatchBytes) Sync();
        if (startsSegment || FrameLengthWithRecord > activeSegment.Header.Size - endOffset) RollToNextSegment();
        if (IsAtSegmentStart && recordCount == 0) segments = segments.BeginLastAfter(change.LastKeptIndex);
        frameBuffer.WriteBytes(recordBuffer.Written);
        recordCount++;

        (summary, segments) = (summary.Apply(change, file), segments.KeepThrough(change.LastKeptIndex));
    }

    /// <summary>Makes the added changes durable.</summary>
    public void Sync()
    {
        if (recordCount == 0) return;

        frameBuffer.PadToMultiple(LogFrame.BlockSize);
        var recordCountWithCheckpoint = recordCount + (IsAtSegmentStart ? 1 : 0);
        LogFrame.Seal(frameBuffer.Written, activeSegment.Header, endOffset, nextSequence, recordCountWithCheckpoint);
        var frameEnd = endOffset + frameBuffer.Length;

        frameBuffer.Reserve((int)(GetPaddedEnd(frameEnd) - frameEnd)).Clear();
        if (frameBuffer.Length <= MaxSmallWriteBytes) PrepareSmallWrites();
        activeSegment.File.Write(frameBuffer.Written, endOffset);
        activeSegment.File.Sync();
        (endOffset, nextSequence, durableSummary, recordCount) = (frameEnd, nextSequence + 1, summary, 0);
        IsSegmentHalfFull = endOffset > activeSegment.Header.Size / 2;
        PublishExtent();
        BeginFrame(isFirst: false);
        MarkPreviousSegmentComplete();
    }

    /// <summary>Returns the segments that the log no longer needs, and forgets them.</summary>
    public Seq<ulong> TakeObsoleteSegments()
    {
        var (needed, obsolete) = segments.SplitAt(durableSummary.Base.Index);
        segments = needed;
        PublishExtent();
        return obsolete;
    }

    public void Close()
    {
        activeSegment.File.Dispose();
        previousFile?.Dispose();
    }

    private bool IsAtSegmentStart => endOffset == activeSegment.Header.FirstFrameOffset;

    /// <summary>The length of the frame with the record that is to be added, in bytes.</summary>
    private long FrameLengthWithRecord =>
        ((long)frameBuffer.Length + recordBuffer.Length + LogFrame.BlockSize - 1) / LogFrame.BlockSize * LogFrame.BlockSize;

    /// <remarks>
    /// After large reads or writes, Linux 7.3 with ext4 caches a file in large pieces (folios), and /proc/PID/io counts a whole piece for
    /// each write. Operators would see 256 KB for each command, although the disk gets 4 KB.
    /// </remarks>
    private void PrepareSmallWrites()
    {
        if (segmentWithSmallWrites != activeSegment.Header.Number) activeSegment.File.DropCache();
        segmentWithSmallWrites = activeSegment.Header.Number;
    }

    /// <summary>Returns the end of the zeros that are written after a frame.</summary>
    /// <remarks>
    /// They fill its sector, where the old content of a recycled file would look like damage. They fill a page that the frame begins, which
    /// the system would otherwise read from the disk first.
    /// </remarks>
    private long GetPaddedEnd(long frameEnd)
    {
        var lastPage = (frameEnd - 1) / PageSize * PageSize;
        return lastPage >= endOffset ? Math.Min(lastPage + PageSize, activeSegment.Header.Size) : SegmentHeader.RoundUpToSector(frameEnd);
    }

    private void PublishExtent()
    {
        lock (extentGate) durableExtent = new(segments.All[0].Number, activeSegment.Header.Number, endOffset);
    }

    /// <summary>Begins a frame. The first frame of a segment begins with a checkpoint.</summary>
    private void BeginFrame(bool isFirst)
    {
        frameBuffer.Clear();
        frameBuffer.Reserve(LogFrame.BlockSize).Clear();
        if (isFirst) frameBuffer.WriteCheckpoint(durableSummary);
    }

    /// <summary>Marks the previous segment as complete, because the active one now has a durable frame.</summary>
    /// <remarks>Without an fsync: the mark is lost only if the power fails soon after.</remarks>
    private void MarkPreviousSegmentComplete()
    {
        if (previousFile is null) return;

        previousFile.Write(SegmentHeader.CompleteMarker, SegmentHeader.Length);
        previousFile.Dispose();
        previousFile = null;
    }

    /// <summary>Makes all added changes durable and continues in the next segment.</summary>
    private void RollToNextSegment()
    {
        Sync();
        var number = activeSegment.Header.Number + 1;
        BeginFrame(isFirst: true);
        var next = segmentAllocator.TakePrepared(number, FrameLengthWithRecord);
        (previousFile, activeSegment, endOffset) = (activeSegment.File, next, next.Header.FirstFrameOffset);
        segments = segments.Add(number, durableSummary.Last.Index);
        IsSegmentHalfFull = false;
        segmentAllocator.Prepare(number + 1);
    }
}
