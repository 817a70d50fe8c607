using System.Buffers.Binary;
using System.IO;
using System.Numerics;

namespace RxRaft.Storage;

/// <summary>The fingerprints of the old content of a recycled segment file, which make it unnecessary to clear the file.</summary>
/// <remarks>
/// The table follows the header of the segment and has a fingerprint for each sector of the file. A sector that still has its old
/// content was not written since, and counts as blank. New content is whitened with a new salt, so it has the fingerprint of the
/// old content only once in 2^64 sectors.
/// </remarks>
internal static class RecycledSegmentTable
{
    private const int FingerprintLength = 2 * sizeof(uint);
    private const int ReadBufferBytes = 1 << 16;            // below the large object heap, which only a full collection frees

    /// <summary>Returns the length of the table in bytes, in whole sectors.</summary>
    /// <param name="fileSize">The size of the segment file, in bytes.</param>
    public static long GetTableLength(long fileSize) =>
        SegmentHeader.RoundUpToSector(fileSize / SegmentHeader.SectorSize * FingerprintLength);

    /// <summary>Appends the table for the current content of a file to a buffer.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static void WriteTable(IFile file, ByteWriter destination)
    {
        var table  = destination.Reserve((int)GetTableLength(file.Length));
        var buffer = new byte[ReadBufferBytes];
        table.Clear();                                      // the loop does not write the padding at the end
        for (var offset = 0L; offset < file.Length;)
        {
            var count = file.Read(buffer, offset);
            if (count == 0) throw new EndOfStreamException($"only {offset} of {file.Length} bytes can be read");
            for (var sector = 0; sector < count; sector += SegmentHeader.SectorSize, offset += SegmentHeader.SectorSize)
                BinaryPrimitives.WriteUInt64LittleEndian(
                    table[GetEntryOffset(offset)..], ComputeFingerprint(buffer.AsSpan(sector)));
        }
    }

    /// <summary>Replaces each sector that still has its old content with zeros.</summary>
    /// <param name="sectors">Whole sectors, after the table.</param>
    /// <param name="start">Their offset in the file.</param>
    /// <param name="table">The file's old fingerprints.</param>
    public static void ClearUnwrittenSectors(Span<byte> sectors, long start, ReadOnlySpan<byte> table)
    {
        for (var offset = 0; offset < sectors.Length; offset += SegmentHeader.SectorSize)
        {
            var oldFingerprint = BinaryPrimitives.ReadUInt64LittleEndian(table[GetEntryOffset(start + offset)..]);
            if (ComputeFingerprint(sectors[offset..]) == oldFingerprint) sectors.Slice(offset, SegmentHeader.SectorSize).Clear();
        }
    }

    private static int GetEntryOffset(long sectorOffset) => (int)(sectorOffset / SegmentHeader.SectorSize * FingerprintLength);

    /// <summary>Computes two CRC-32C checksums, of the 8-byte values 0, 2, 4... of a sector and of the values 1, 3, 5...</summary>
    /// <remarks>Even the shortest frame changes both.</remarks>
    private static ulong ComputeFingerprint(ReadOnlySpan<byte> sector)
    {
        var (even, odd) = (~0u, ~0u);
        for (var offset = 0; offset < SegmentHeader.SectorSize; offset += 16)
        {
            even = BitOperations.Crc32C(even, BinaryPrimitives.ReadUInt64LittleEndian(sector[offset..]));
            odd  = BitOperations.Crc32C(odd, BinaryPrimitives.ReadUInt64LittleEndian(sector[(offset + 8)..]));
        }

        return (ulong)~odd << 32 | ~even;
    }
}
