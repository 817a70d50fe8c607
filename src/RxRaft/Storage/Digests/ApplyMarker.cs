using System.IO.Hashing;

namespace RxRaft.Storage;

/// <summary>Says that a process has begun to apply an entry. If the next start finds it, the process has ended there.</summary>
/// <param name="Attempts">How many processes in a row have begun it with this build.</param>
internal readonly record struct ApplyMarker(LogIndex Index, uint Build, uint Attempts)
{
    public const int Length = 24;

    private const int Offset = LastDigestFormat.AreaBytes - Length;

    /// <returns>The default value if there is none.</returns>
    public static ApplyMarker Read(IStorage storage, ClusterIdentity cluster)
    {
        var bytes = new byte[Length];
        storage.ReadDigests(Offset, bytes);
        var fields = new ByteReader(bytes);
        var marker = new ApplyMarker(new(fields.ReadUInt64()), fields.ReadUInt32(), fields.ReadUInt32());
        return fields.ReadUInt64() == GetChecksum(bytes, cluster) ? marker : default;
    }

    public void Write(IStorage storage, ClusterIdentity cluster)
    {
        var buffer = new ByteWriter();
        buffer.WriteUInt64(Index.Value);
        buffer.WriteUInt32(Build);
        buffer.WriteUInt32(Attempts);
        buffer.WriteUInt64(GetChecksum(buffer.Written, cluster));
        storage.WriteDigests(Offset, buffer.Written);
    }

    private static ulong GetChecksum(ReadOnlySpan<byte> bytes, ClusterIdentity cluster) =>
        XxHash3.HashToUInt64(bytes[..(Length - sizeof(ulong))], unchecked((long)cluster.Value));
}
