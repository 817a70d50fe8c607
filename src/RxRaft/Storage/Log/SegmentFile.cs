namespace RxRaft.Storage;

/// <summary>The bytes of a segment, read through a small buffer. Parts that were never written are zeros. Not thread-safe.</summary>
internal sealed class SegmentFile : IDisposable
{
    private const int WindowBytes = 64 << 10;       // below the large object heap, which only a full collection frees

    private readonly IFile file;
    private readonly byte[] oldFingerprints = [];
    private byte[] window = [];
    private long windowStart, windowEnd;

    /// <param name="file">It is closed with this object, or if that cannot be created.</param>
    /// <param name="checkHeader">Throws if the segment is not the expected one.</param>
    /// <exception cref="StorageCorruptionException">The header, the length or the table of a recycled file is wrong.</exception>
    public SegmentFile(IFile file, string path, string directory, Action<SegmentHeader> checkHeader)
    {
        (this.file, Path) = (file, path);
        try
        {
            Length = file.Length;
            var sector = new byte[Math.Min(Length, SegmentHeader.SectorSize)];
            ReadExactly(sector, offset: 0);
            Header = SegmentHeader.Read(sector, Path, directory);
            checkHeader(Header);
            CheckLength();
            IsMarkedComplete = SegmentHeader.IsMarkedComplete(sector);
            if (Header.RecycledTableChecksum.Case is uint checksum) oldFingerprints = ReadRecycledTable(checksum);
        }
        catch (Exception)
        {
            file.Dispose();
            throw;
        }
    }

    public string Path { get; }

    public SegmentHeader Header { get; }

    /// <summary>Whether the next segment has a durable frame.</summary>
    public bool IsMarkedComplete { get; }

    /// <summary>The length of the file. Lower it to leave out a part that is being written.</summary>
    public long Length { get; set; }

    /// <summary>Returns bytes at or after <see cref="SegmentHeader.FirstFrameOffset"/>. They are valid until the next call.</summary>
    public ReadOnlySpan<byte> Read(long offset, int length)
    {
        if (offset < windowStart || offset + length > windowEnd) MoveWindow(offset, length);
        return window.AsSpan((int)(offset - windowStart), length);
    }

    /// <summary>Returns the distance from an offset to the end of the last byte that is not 0; 0 if there is none.</summary>
    public long MeasureWritten(long start)
    {
        var end = start;
        for (var offset = start; offset < Length; offset += WindowBytes)
        {
            var bytes = Read(offset, (int)Math.Min(WindowBytes, Length - offset));
            if (bytes.LastIndexOfAnyExcept((byte)0) is >= 0 and var last) end = offset + last + 1;
        }

        return end - start;
    }

    public void Dispose() => file.Dispose();

    private void CheckLength()
    {
        if (Header.Size != Length)
            throw new StorageCorruptionException(Path, Math.Min(Header.Size, Length), $"it has {Length} bytes, not {Header.Size}");
    }

    private byte[] ReadRecycledTable(uint checksum)
    {
        var table = new byte[Header.FirstFrameOffset - SegmentHeader.SectorSize];
        ReadExactly(table, SegmentHeader.SectorSize);
        if (Checksum.Compute(table) is var found && found != checksum)
            throw new StorageCorruptionException(
                Path, SegmentHeader.SectorSize, Checksum.DescribeMismatch("the table of old fingerprints", found, checksum));

        return table;
    }

    /// <remarks>The window has whole sectors, because each has a fingerprint.</remarks>
    private void MoveWindow(long offset, int length)
    {
        var start = offset / SegmentHeader.SectorSize * SegmentHeader.SectorSize;
        var end = Math.Min(Header.Size, Math.Max(start + WindowBytes, SegmentHeader.RoundUpToSector(offset + length)));
        if (window.Length < end - start) window = new byte[end - start];

        windowEnd = 0;      // in case the read fails
        var sectors = window.AsSpan(0, (int)(end - start));
        ReadExactly(sectors, start);
        if (oldFingerprints.Length > 0) RecycledSegmentTable.ClearUnwrittenSectors(sectors, start, oldFingerprints);
        (windowStart, windowEnd) = (start, end);
    }

    private void ReadExactly(Span<byte> destination, long offset)
    {
        var end = offset + file.Read(destination, offset);
        if (end < offset + destination.Length) throw new StorageCorruptionException(Path, end, $"only {end} of {Length} bytes can be read");
    }
}
