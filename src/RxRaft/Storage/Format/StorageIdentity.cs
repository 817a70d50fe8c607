using System.Text;

namespace RxRaft.Storage;

/// <summary>The identity file: the cluster and node to which a storage belongs. It is created before anything is written.</summary>
/// <remarks>Its layout is the same in all formats, so that every program can tell a newer format from damage.</remarks>
/// <param name="Format">The version of the format of the whole directory. Each library level has its own.</param>
internal sealed record StorageIdentity(string Cluster, NodeId Node, uint Format)
{
    /// <summary>The format of the first library level.</summary>
    public const uint FirstFormat = 6;

    public const uint MaxFormat = FirstFormat + ClusterMetadata.MaxLibraryLevel - LibraryLevels.First;

    private const ulong Magic = 0x6B73694474666152;     // "RaftDisk"

    /// <summary>The highest library level that the log may have.</summary>
    public int LibraryLevel => (int)(Format - FirstFormat) + LibraryLevels.First;

    public static void Write(ByteWriter buffer, ClusterName cluster, NodeId self, int libraryLevel = LibraryLevels.First)
    {
        buffer.WriteUInt64(Magic);
        buffer.WriteUInt32(FirstFormat + (uint)(libraryLevel - LibraryLevels.First));
        buffer.WriteUInt32((uint)cluster.Name.Length);
        buffer.WriteUInt64(self.Value);
        buffer.WriteBytes(Encoding.ASCII.GetBytes(cluster.Name));
        buffer.WriteUInt32(Checksum.Compute(buffer.Written));
    }

    /// <exception cref="StorageCorruptionException">The file is damaged.</exception>
    public static StorageIdentity Read(ReadOnlyMemory<byte> content, string path)
    {
        var bytes = new StorageByteReader(content, path, 0);
        if (bytes.ReadUInt64() is var magic and not Magic)
            throw new StorageCorruptionException(
                path, 0, $"an identity file begins with 0x{Magic:x16}, but this one with 0x{magic:x16}");

        var (version, length, node) = (bytes.ReadUInt32(), bytes.ReadUInt32(), new NodeId(bytes.ReadUInt64()));
        if (length != (uint)(bytes.Remaining - 4) || length is 0 or > ClusterName.MaxLength)
            throw new StorageCorruptionException(
                path, 12,
                $"a cluster name of {length} characters, but there are {bytes.Remaining - 4}; "
                + $"a name has 1 to {ClusterName.MaxLength}");
        var name = Encoding.ASCII.GetString(bytes.ReadBytes((int)length).Span);
        if ((bytes.ReadUInt32(), Checksum.Compute(content.Span[..^4])) is var (expected, found) && found != expected)
            throw new StorageCorruptionException(path, 0, Checksum.DescribeMismatch("the bytes before it", found, expected));

        return new(name, node, version);
    }
}
