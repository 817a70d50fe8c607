namespace RxRaft.Storage;

/// <summary>The end of the frames in a segment.</summary>
/// <param name="Offset">The offset after the last frame.</param>
/// <param name="TornLength">The number of bytes from there to the last byte that is not 0.</param>
/// <param name="LastFrameLength">The length of the last frame in bytes; 0 if there are no frames.</param>
/// <param name="NextSequence">The sequence number of the next frame; 0 if it is unknown.</param>
internal readonly record struct SegmentEnd(long Offset, long TornLength, int LastFrameLength, ulong NextSequence);

/// <summary>
/// Reads the frames of a segment. Storage/README.md explains how torn writes are distinguished from damage.
/// </summary>
/// <param name="header">The header of the segment.</param>
/// <param name="path">The path of the file, for messages.</param>
/// <param name="mayBeTorn">Whether this is the last segment with any frames.</param>
internal sealed class SegmentReader(SegmentHeader header, string path, bool mayBeTorn)
{
    /// <summary>Reads all frames.</summary>
    /// <param name="content">The whole file, after <see cref="RecycledSegmentTable.ClearUnwrittenSectors"/>.</param>
    /// <param name="sequence">The sequence number of the first frame; 0 if it is unknown.</param>
    /// <param name="onRecord">Called for each record, with the offset of its frame. Null to check only the checksums.</param>
    /// <param name="onDamage">Called instead of an exception. Reading then continues at the next frame with a valid header.</param>
    /// <exception cref="StorageCorruptionException">The segment is damaged.</exception>
    public SegmentEnd Read(
        ReadOnlyMemory<byte> content, ulong sequence, Action<LogRecord, long>? onRecord,
        Action<StorageCorruptionException>? onDamage = null)
    {
        var start = header.FirstFrameOffset;
        while (true)
        {
            try
            {
                return ReadFrom(start, content, sequence, onRecord);
            }
            catch (StorageCorruptionException damage) when (onDamage is not null)
            {
                onDamage(damage);
                var damagedBlock = Math.Max(start, damage.Offset / LogFrame.BlockSize * LogFrame.BlockSize);
                if (FindFrameAfter(content.Span, damagedBlock) is not { } next) return default;
                (start, sequence) = (next.Offset, next.Frame.Sequence);
            }
        }
    }

    private SegmentEnd ReadFrom(long start, ReadOnlyMemory<byte> content, ulong sequence, Action<LogRecord, long>? onRecord)
    {
        var bytes = content.Span;
        if (bytes.Length < SegmentHeader.SectorSize)
            throw CreateException(
                bytes.Length, $"it has {bytes.Length} bytes; a segment has at least {SegmentHeader.SectorSize}");

        var (offset, lastLength) = (start, 0);
        while (offset + LogFrame.BlockSize <= bytes.Length && !IsBlank(Slice(bytes, offset, LogFrame.BlockSize)))
        {
            var frame = ReadFrameHeader(bytes, offset, sequence);
            var found = Checksum.Compute(Slice(bytes, offset + LogFrame.BlockSize, frame.BodyLength));
            if (found != frame.BodyChecksum)
            {
                if (mayBeTorn && HasBlankSector(bytes, offset, frame.Length)) break;
                throw CreateException(
                    offset,
                    Checksum.DescribeMismatch($"the {frame.BodyLength} bytes of the frame", found, frame.BodyChecksum)
                    + (mayBeTorn ? ", and no part of it is blank" : ""));
            }

            if (onRecord is not null)
                ReadRecords(content.Slice((int)offset + LogFrame.BlockSize, frame.BodyLength), offset, frame.RecordCount, onRecord);
            (offset, lastLength, sequence) = (offset + frame.Length, frame.Length, frame.Sequence + 1);
        }

        return new(offset, mayBeTorn ? MeasureTornTail(bytes, offset) : 0, lastLength, sequence);
    }

    /// <summary>Returns whether a segment has no frames.</summary>
    /// <param name="content">The whole file, after <see cref="RecycledSegmentTable.ClearUnwrittenSectors"/>.</param>
    /// <param name="firstFrameOffset">The offset of the first frame, if there was one.</param>
    public static bool IsUnused(ReadOnlySpan<byte> content, long firstFrameOffset) =>
        content.Length >= firstFrameOffset && IsBlank(content[(int)firstFrameOffset..]);

    private LogFrame ReadFrameHeader(ReadOnlySpan<byte> bytes, long offset, ulong sequence)
    {
        var frameHeader = Slice(bytes, offset, LogFrame.BlockSize);
        if (LogFrame.TryRead(frameHeader, header, offset) is not { } frame)
            throw CreateException(offset, LogFrame.DescribeError(frameHeader, header, offset));
        if (frame.BodyLength > bytes.Length - offset - LogFrame.BlockSize)
            throw CreateException(offset, $"a frame of {frame.Length} bytes, but only {bytes.Length - offset} bytes are left");
        return sequence == 0 || frame.Sequence == sequence
            ? frame
            : throw CreateException(offset, $"frame {frame.Sequence} instead of frame {sequence}");
    }

    private void ReadRecords(ReadOnlyMemory<byte> whitened, long frameOffset, int count, Action<LogRecord, long> onRecord)
    {
        var body = whitened.ToArray();                      // a copy: entries refer to it, and must not keep the whole file alive
        Whitening.Apply(body, header.Salt, frameOffset + LogFrame.BlockSize);
        var bytes = new StorageByteReader(body, path, frameOffset + LogFrame.BlockSize);
        for (var remaining = count; remaining > 0; remaining--) onRecord(bytes.ReadRecord(), frameOffset);
        if (bytes.Remaining >= LogFrame.BlockSize)
            throw bytes.CreateException(
                $"{bytes.Remaining} bytes follow the last of {count} records; there must be less than {LogFrame.BlockSize}");
    }

    /// <summary>Returns the distance from the last frame to the last byte that was written after it.</summary>
    /// <exception cref="StorageCorruptionException">A valid frame header follows, so the bytes before it are damaged, not torn.</exception>
    private long MeasureTornTail(ReadOnlySpan<byte> bytes, long end) => FindFrameAfter(bytes, end) is { } later
        ? throw CreateException(end, $"there is no frame here, but frame {later.Frame.Sequence} follows at byte {later.Offset}")
        : bytes[(int)end..].LastIndexOfAnyExcept((byte)0) + 1;

    private (long Offset, LogFrame Frame)? FindFrameAfter(ReadOnlySpan<byte> bytes, long block)
    {
        for (var offset = block + LogFrame.BlockSize; offset + LogFrame.BlockSize <= bytes.Length; offset += LogFrame.BlockSize)
            if (LogFrame.TryRead(Slice(bytes, offset, LogFrame.BlockSize), header, offset) is { } frame) return (offset, frame);

        return null;
    }

    /// <summary>Returns whether a frame's part of some sector is blank (all zeros): this sector was never written.</summary>
    private static bool HasBlankSector(ReadOnlySpan<byte> bytes, long offset, int length)
    {
        for (var (start, end) = (offset, offset + length); start < end;)
        {
            var next = Math.Min(end, (start / SegmentHeader.SectorSize + 1) * SegmentHeader.SectorSize);
            if (IsBlank(Slice(bytes, start, (int)(next - start)))) return true;
            start = next;
        }

        return false;
    }

    private static ReadOnlySpan<byte> Slice(ReadOnlySpan<byte> bytes, long offset, int length) =>
        bytes.Slice((int)offset, length);

    private static bool IsBlank(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);

    private StorageCorruptionException CreateException(long offset, string problem) => new(path, offset, problem);
}
