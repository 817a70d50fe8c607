using System.Security.Cryptography;

namespace RxRaft.Storage;

/// <summary>The header of a log segment file.</summary>
/// <param name="ClusterChecksum">CRC-32C of the cluster's name.</param>
/// <param name="Self">The node to which the segment belongs.</param>
/// <param name="Number">The number of the segment: 1 for the first one, then increasing by 1.</param>
/// <param name="Size">The size of the file in bytes; a multiple of <see cref="SectorSize"/>.</param>
/// <param name="Salt">An unpredictable number for <see cref="Whitening"/>.</param>
/// <param name="RecycledTableChecksum">
/// CRC-32C of the <see cref="RecycledSegmentTable"/>; none if the file was filled with zeros.
/// </param>
internal sealed record SegmentHeader(
    uint ClusterChecksum, NodeId Self, ulong Number, long Size, ulong Salt, Option<uint> RecycledTableChecksum = default)
{
    /// <summary>
    /// The number of bytes that a disk writes atomically. The first sector of a segment belongs to the header.
    /// </summary>
    public const int SectorSize = 512;

    /// <summary>The length of the header in bytes. Its layout is the same in all versions.</summary>
    public const int Length = 64;

    /// <summary>The format version of a file that was filled with zeros.</summary>
    private const uint ZeroFilledVersion = 1;

    /// <summary>The format version of a recycled file, which has a <see cref="RecycledSegmentTable"/>.</summary>
    private const uint RecycledVersion = 2;

    private const ulong Magic = 0x676F4C7466615278;     // "xRaftLog"

    /// <summary>
    /// Written after the header when the next segment is in use. If the next segment is missing then, the storage is damaged.
    /// </summary>
    public static readonly byte[] CompleteMarker = "followed"u8.ToArray();

    /// <summary>The offset of the first frame in the file.</summary>
    public long FirstFrameOffset =>
        SectorSize + (RecycledTableChecksum.IsSome ? RecycledSegmentTable.GetTableLength(Size) : 0);

    /// <summary>Rounds a number of bytes up to whole sectors.</summary>
    public static long RoundUpToSector(long bytes) => (bytes + SectorSize - 1) / SectorSize * SectorSize;

    /// <summary>Returns an unpredictable number.</summary>
    public static ulong NewSalt() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8));

    public void Write(ByteWriter buffer)
    {
        var start = buffer.Length;
        buffer.WriteUInt64(Magic);
        buffer.WriteUInt32(RecycledTableChecksum.IsSome ? RecycledVersion : ZeroFilledVersion);
        buffer.WriteUInt32(ClusterChecksum);
        buffer.WriteUInt64(Self.Value);
        buffer.WriteUInt64(Number);
        buffer.WriteUInt64((ulong)Size);
        buffer.WriteUInt64(Salt);
        buffer.WriteUInt32(RecycledTableChecksum.IfNone(0));
        buffer.Reserve(Length - 4 - (buffer.Length - start)).Clear();
        buffer.WriteUInt32(Checksum.Compute(buffer.Written[start..]));
    }

    /// <summary>Returns whether the segment has the <see cref="CompleteMarker"/>, even a damaged one.</summary>
    /// <param name="content">The whole file.</param>
    public static bool IsMarkedComplete(ReadOnlySpan<byte> content) =>
        content.Slice(Length, CompleteMarker.Length).ContainsAnyExcept((byte)0);

    /// <summary>Reads and checks a header.</summary>
    /// <param name="content">The whole file, or at least the header.</param>
    /// <param name="path">The path of the file, for messages.</param>
    /// <param name="directory">The storage directory, for messages.</param>
    /// <exception cref="StorageCorruptionException">The header is damaged.</exception>
    /// <exception cref="StorageUnusableException">The header has an unknown version.</exception>
    public static SegmentHeader Read(ReadOnlyMemory<byte> content, string path, string directory)
    {
        var bytes = new StorageByteReader(content[..Math.Min(content.Length, Length)], path, 0);
        if (bytes.Remaining < Length)
            throw bytes.CreateException($"it has {bytes.Remaining} bytes, but the header alone has {Length}");
        if (bytes.ReadUInt64() is var magic and not Magic)
            throw new StorageCorruptionException(
                path, 0, $"a segment begins with 0x{Magic:x16}, but this one with 0x{magic:x16}");

        var version = bytes.ReadUInt32();
        var header  = new SegmentHeader(
            bytes.ReadUInt32(), new NodeId(bytes.ReadUInt64()), bytes.ReadUInt64(), (long)bytes.ReadUInt64(), bytes.ReadUInt64(),
            (version, bytes.ReadUInt32()) is (RecycledVersion, var tableChecksum) ? Some(tableChecksum) : None);
        bytes.ReadBytes(bytes.Remaining - 4);
        if ((bytes.ReadUInt32(), Checksum.Compute(content.Span[..(Length - 4)])) is var (expected, found) && found != expected)
            throw new StorageCorruptionException(path, 0, Checksum.DescribeMismatch("the header", found, expected));
        if (version is not (ZeroFilledVersion or RecycledVersion))
            throw StorageUnusableException.Create(directory, LibraryRelease.DescribeNewerData(
                release: null, $"segment format {version} in {path}", $"segment format {RecycledVersion}"));
        return header.Size % SectorSize == 0 && header.Size >= header.FirstFrameOffset
            ? header
            : throw new StorageCorruptionException(
                path, 0,
                $"a segment of {(ulong)header.Size} bytes; the size must be a multiple of {SectorSize}, "
                + $"and at least {header.FirstFrameOffset}");
    }
}
