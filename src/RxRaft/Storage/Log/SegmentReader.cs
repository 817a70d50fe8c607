namespace RxRaft.Storage;

/// <summary>The end of the frames in a segment.</summary>
/// <param name="Offset">The offset after the last frame.</param>
/// <param name="TornLength">The number of bytes from there to the last byte that is not 0.</param>
/// <param name="LastFrameLength">The length of the last frame in bytes; 0 if there are no frames.</param>
/// <param name="NextSequence">The sequence number of the next frame; 0 if it is unknown.</param>
internal readonly record struct SegmentEnd(long Offset, long TornLength, int LastFrameLength, ulong NextSequence);

/// <summary>
/// Reads the frames of a segment. formats.md explains how torn writes are distinguished from damage.
/// </summary>
/// <param name="mayBeTorn">Whether this is the last segment with any frames.</param>
internal sealed class SegmentReader(SegmentFile file, bool mayBeTorn)
{
    private readonly SegmentHeader header = file.Header;

    /// <summary>Reads all frames.</summary>
    /// <param name="sequence">The sequence number of the first frame; 0 if it is unknown.</param>
    /// <param name="onRecord">Called for each record, with the offset of its frame. Null to check only the checksums.</param>
    /// <param name="onDamage">Called instead of an exception. Reading then continues at the next frame with a valid header.</param>
    /// <exception cref="StorageCorruptionException">The segment is damaged.</exception>
    public SegmentEnd Read(ulong sequence, Action<LogRecord, long>? onRecord, Action<StorageCorruptionException>? onDamage = null)
    {
        var start = header.FirstFrameOffset;
        while (true)
        {
            try
            {
                return ReadFrom(start, sequence, onRecord);
            }
            catch (StorageCorruptionException damage) when (onDamage is not null)
            {
                onDamage(damage);
                var damagedBlock = Math.Max(start, damage.Offset / LogFrame.BlockSize * LogFrame.BlockSize);
                if (FindFrameAfter(damagedBlock, file.Length) is not { } next) return default;
                (start, sequence) = (next.Offset, next.Frame.Sequence);
            }
        }
    }

    private SegmentEnd ReadFrom(long start, ulong sequence, Action<LogRecord, long>? onRecord)
    {
        var (offset, lastLength) = (start, 0);
        while (offset + LogFrame.BlockSize <= file.Length && !IsBlank(file.Read(offset, LogFrame.BlockSize)))
        {
            var frame = ReadFrameHeader(offset, sequence);
            var found = Checksum.Compute(file.Read(offset + LogFrame.BlockSize, frame.BodyLength));
            if (found != frame.BodyChecksum)
            {
                if (mayBeTorn && HasBlankSector(offset, frame.Length)) break;
                throw CreateException(
                    offset,
                    Checksum.DescribeMismatch($"the {frame.BodyLength} bytes of the frame", found, frame.BodyChecksum)
                    + (mayBeTorn ? ", and no part of it is blank" : ""));
            }

            if (onRecord is not null)
                ReadRecords(file.Read(offset + LogFrame.BlockSize, frame.BodyLength), offset, frame.RecordCount, onRecord);
            (offset, lastLength, sequence) = (offset + frame.Length, frame.Length, frame.Sequence + 1);
        }

        return new(offset, mayBeTorn ? MeasureTornTail(offset) : 0, lastLength, sequence);
    }

    private LogFrame ReadFrameHeader(long offset, ulong sequence)
    {
        var frameHeader = file.Read(offset, LogFrame.BlockSize);
        if (LogFrame.TryRead(frameHeader, header, offset) is not { } frame)
            throw CreateException(offset, LogFrame.DescribeError(frameHeader, header, offset));
        if (frame.BodyLength > file.Length - offset - LogFrame.BlockSize)
            throw CreateException(offset, $"a frame of {frame.Length} bytes, but only {file.Length - offset} bytes are left");
        return sequence == 0 || frame.Sequence == sequence
            ? frame
            : throw CreateException(offset, $"frame {frame.Sequence} instead of frame {sequence}");
    }

    private void ReadRecords(ReadOnlySpan<byte> whitened, long frameOffset, int count, Action<LogRecord, long> onRecord)
    {
        var body = whitened.ToArray();                      // a copy: entries refer to it
        Whitening.Apply(body, header.Salt, frameOffset + LogFrame.BlockSize);
        var bytes = new StorageByteReader(body, file.Path, frameOffset + LogFrame.BlockSize);
        for (var remaining = count; remaining > 0; remaining--) onRecord(bytes.ReadRecord(), frameOffset);
        if (bytes.Remaining >= LogFrame.BlockSize)
            throw bytes.CreateException(
                $"{bytes.Remaining} bytes follow the last of {count} records; there must be less than {LogFrame.BlockSize}");
    }

    /// <summary>Returns the distance from the last frame to the last byte that was written after it.</summary>
    /// <exception cref="StorageCorruptionException">A valid frame header follows, so the bytes before it are damaged, not torn.</exception>
    private long MeasureTornTail(long end)
    {
        var length = file.MeasureWritten(end);
        return FindFrameAfter(end, limit: end + length) is { } later
            ? throw CreateException(end, $"there is no frame here, but frame {later.Frame.Sequence} follows at byte {later.Offset}")
            : length;
    }

    /// <summary>Finds the first frame that begins after a block, and before a limit.</summary>
    private (long Offset, LogFrame Frame)? FindFrameAfter(long block, long limit)
    {
        var lastOffset = Math.Min(limit - 1, file.Length - LogFrame.BlockSize);
        for (var offset = block + LogFrame.BlockSize; offset <= lastOffset; offset += LogFrame.BlockSize)
            if (LogFrame.TryRead(file.Read(offset, LogFrame.BlockSize), header, offset) is { } frame) return (offset, frame);

        return null;
    }

    /// <summary>Returns whether a frame's part of some sector is blank (all zeros): this sector was never written.</summary>
    private bool HasBlankSector(long offset, int length)
    {
        for (var (start, end) = (offset, offset + length); start < end;)
        {
            var next = Math.Min(end, (start / SegmentHeader.SectorSize + 1) * SegmentHeader.SectorSize);
            if (IsBlank(file.Read(start, (int)(next - start)))) return true;
            start = next;
        }

        return false;
    }

    private static bool IsBlank(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);

    private StorageCorruptionException CreateException(long offset, string problem) => new(file.Path, offset, problem);
}
