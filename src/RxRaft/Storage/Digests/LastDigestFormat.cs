using System.Buffers.Binary;
using System.IO.Hashing;
using Google.Protobuf;

namespace RxRaft.Storage;

/// <summary>The digest of the states that a node has stored when it stopped, at the start of the area for digests.</summary>
/// <remarks>It is not in the log, because the node computes it when it has left the cluster. formats.md describes the bytes.</remarks>
internal static class LastDigestFormat
{
    public const int AreaBytes = 2_048;

    private const int HeaderBytes = sizeof(ulong) + sizeof(int);

    /// <param name="startId">That of the run that has ended. The digest is valid only until the next start.</param>
    public static byte[] Encode(StateDigest digest, ulong startId)
    {
        var message = MetadataEncoding.ToProto(digest).ToByteArray();
        var bytes = new byte[HeaderBytes + message.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, XxHash3.HashToUInt64(message, (long)startId));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(sizeof(ulong)), message.Length);
        message.CopyTo(bytes, HeaderBytes);
        return bytes;
    }

    /// <summary>Returns a recovered state with that digest, if it is later than the one in the log.</summary>
    /// <param name="read">Reads like <see cref="IStorage.ReadDigests"/>.</param>
    public static PersistentState AddTo(PersistentState state, Func<long, Span<byte>, int> read)
    {
        if (state.Metadata is not { } metadata) return state;

        var area = new byte[AreaBytes];
        read(0, area);
        var known = GetLastCovered(state.Log.Snapshot, metadata.ReplayDigest);
        return Decode(area, metadata.Info.StartId) is { } digest && digest.LastApplied.Index > known
            ? state with { Metadata = metadata with { ReplayDigest = digest } }
            : state;
    }

    /// <summary>Returns the last index that a snapshot or the digest in the log covers. Only a later digest adds anything.</summary>
    public static LogIndex GetLastCovered(Snapshot snapshot, StateDigest? inLog) =>
        LogIndex.Max(snapshot.LastIncluded.Index, inLog?.LastApplied.Index ?? LogIndex.Zero);

    private static StateDigest? Decode(ReadOnlySpan<byte> area, ulong startId)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(area[sizeof(ulong)..]);
        if (length is <= 0 or > AreaBytes - HeaderBytes - ApplyMarker.Length) return null;

        var message = area.Slice(HeaderBytes, length);
        var isValid = BinaryPrimitives.ReadUInt64LittleEndian(area) == XxHash3.HashToUInt64(message, (long)startId);
        return isValid ? MetadataEncoding.FromProto(Proto.StateDigest.Parser.ParseFrom(message)) : null;
    }
}
