using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>An entry of one cluster. A restored or re-created cluster uses the same indexes for other entries.</summary>
internal readonly record struct ClusterPosition(ClusterIdentity Cluster, LogPosition Entry);

/// <summary>Committed entries, as a node sends them and a continuous backup stores them. formats.md describes the bytes.</summary>
/// <param name="Start">The entry before the first one.</param>
/// <param name="Last">The last entry; that of <paramref name="Start"/> if there is none.</param>
/// <param name="ConfirmedAt">Only in a block without entries: no later entry was acknowledged before this time.</param>
/// <param name="Body">The encoded entries. A backup does not decode them.</param>
internal sealed record EntryBlock(ClusterPosition Start, LogPosition Last, DateTimeOffset? ConfirmedAt, ReadOnlyMemory<byte> Body)
{
    public const int HeaderLength = 68;

    /// <summary>The first bytes of each block. The last one is the format.</summary>
    public static ReadOnlySpan<byte> Magic => "RaftEnt1"u8;

    public ClusterPosition End => Start with { Entry = Last };

    public static EntryBlock CreateConfirmation(ClusterPosition position, DateTimeOffset time) =>
        new(position, position.Entry, BackupTimes.Truncate(time), Body: default);

    /// <param name="entries">At least one.</param>
    public static EntryBlock Create(ClusterPosition start, LogEntries entries)
    {
        var body = new ByteWriter();
        body.WriteEntries(entries);
        return new(start, entries[entries.Count - 1].Position, ConfirmedAt: null, body.WrittenMemory);
    }

    /// <summary>Returns the length of the body that follows a header; null if the bytes do not begin with an intact header.</summary>
    public static int? FindBodyLength(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderLength || !bytes.Span.StartsWith(Magic)) return null;

        var fields = new ByteReader(bytes[(HeaderLength - 3 * sizeof(uint))..]);
        var (length, _, checksum) = (fields.ReadUInt32(), fields.ReadUInt32(), fields.ReadUInt32());
        var isIntact = checksum == Checksum.Compute(bytes.Span[..(HeaderLength - sizeof(uint))]);
        return isIntact && length <= System.Array.MaxLength ? (int)length : null;
    }

    /// <param name="header">An intact one.</param>
    /// <returns>Null if the body is damaged.</returns>
    public static EntryBlock? TryDecode(ReadOnlyMemory<byte> header, ReadOnlyMemory<byte> body)
    {
        var fields = new ByteReader(header[Magic.Length..]);
        var start = new ClusterPosition(new(fields.ReadUInt64()), ReadPosition());
        var (last, time) = (ReadPosition(), fields.ReadUInt64());
        var (_, checksum) = (fields.ReadUInt32(), fields.ReadUInt32());
        if (checksum != Checksum.Compute(body.Span) || time > Payload.Command.MaxWallClock) return null;

        return new(start, last, time == 0 ? null : BackupTimes.FromMilliseconds((long)time), body);

        LogPosition ReadPosition() => new(new Term(fields.ReadUInt64()), new LogIndex(fields.ReadUInt64()));
    }

    /// <summary>Reads the next block that a node sends.</summary>
    /// <exception cref="IOException">The stream has ended, or has other content.</exception>
    public static async Task<EntryBlock> ReadAsync(Stream source, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderLength];
        await source.ReadExactlyAsync(header, cancellationToken).ConfigureAwait(false);
        var body = new byte[FindBodyLength(header) ?? throw new IOException("The answer is no block of entries")];
        await source.ReadExactlyAsync(body, cancellationToken).ConfigureAwait(false);
        return TryDecode(header, body) ?? throw new IOException("A block of entries is damaged");
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var buffer = new ByteWriter();
        buffer.WriteBytes(Magic);
        var time = ConfirmedAt is { } confirmed ? (ulong)BackupTimes.ToMilliseconds(confirmed) : 0;
        ReadOnlySpan<ulong> numbers =
            [Start.Cluster.Value, Start.Entry.Term.Value, Start.Entry.Index.Value, Last.Term.Value, Last.Index.Value, time];
        foreach (var number in numbers) buffer.WriteUInt64(number);
        buffer.WriteUInt32((uint)Body.Length);
        buffer.WriteUInt32(Checksum.Compute(Body.Span));
        buffer.WriteUInt32(Checksum.Compute(buffer.Written));
        buffer.WriteBytes(Body.Span);
        return buffer.WrittenMemory;
    }

    /// <param name="path">Names the file in messages.</param>
    /// <exception cref="InvalidBackupException">A newer release has written the entries.</exception>
    public LogEntries DecodeEntries(string path)
    {
        try
        {
            var reader = new StorageByteReader(Body, path, offset: 0);
            var entries = Body.IsEmpty ? default : reader.ReadEntries(Start.Entry.Index);
            return LibraryLevels.GetHighest(entries) <= ClusterMetadata.MaxLibraryLevel
                ? entries
                : throw reader.CreateException("a higher library level");
        }
        catch (StorageCorruptionException failure)
        {
            throw BackupFile.CreateUnreadable(path, failure);
        }
    }
}
