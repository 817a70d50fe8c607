using System.Text;

namespace RxRaft.Storage;

/// <summary>The identity file: the cluster and node to which a storage belongs. It is created before anything is written.</summary>
internal static class StorageIdentity
{
    public const uint Version = 6;

    private const ulong Magic = 0x6B73694474666152;     // "RaftDisk"

    public static void Write(ByteWriter buffer, ClusterName cluster, NodeId self)
    {
        buffer.WriteUInt64(Magic);
        buffer.WriteUInt32(Version);
        buffer.WriteUInt32((uint)cluster.Name.Length);
        buffer.WriteUInt64(self.Value);
        buffer.WriteBytes(Encoding.ASCII.GetBytes(cluster.Name));
        buffer.WriteUInt32(Checksum.Compute(buffer.Written));
    }

    /// <summary>Checks that a storage belongs to a node.</summary>
    /// <exception cref="StorageCorruptionException">The file is damaged.</exception>
    /// <exception cref="StorageUnusableException">The storage belongs to another node or cluster, or has another format.</exception>
    public static void Check(ReadOnlyMemory<byte> content, string path, string directory, ClusterName cluster, NodeId self)
    {
        var (name, node) = Read(content, path, directory);
        if (name != cluster.Name)
            throw new StorageUnusableException(directory, $"it belongs to the cluster {name}, not to {cluster}");
        if (node != self) throw new StorageUnusableException(directory, $"it belongs to {node}, not to {self}");
    }

    /// <exception cref="StorageCorruptionException">The file is damaged.</exception>
    /// <exception cref="StorageUnusableException">The storage has another format.</exception>
    public static (string Cluster, NodeId Node) Read(ReadOnlyMemory<byte> content, string path, string directory)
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

        if (version != Version)
            throw new StorageUnusableException(
                directory, $"it has format {version}, but this program reads format {Version}: use the version of RxRaft that wrote it");

        return (name, node);
    }
}
