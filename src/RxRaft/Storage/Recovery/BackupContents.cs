using System.Collections.Generic;
using System.Text;

namespace RxRaft.Storage;

/// <summary>Everything in a backup except the bytes of its snapshot. formats.md describes the format.</summary>
/// <param name="Term">The current term of the node.</param>
/// <param name="Log">Has no entries that are also in its snapshot.</param>
internal sealed record BackupContents(ClusterName Cluster, NodeId Node, DateTimeOffset CreatedAt, bool MayBeStale, Term Term, RaftLog Log)
{
    private const int BatchBytes = 64 << 10;

    /// <summary>The node's digest of its states, with which a later release checks its replay; null if there is none.</summary>
    /// <remarks>It belongs to an entry after the snapshot, but not always to the last entry.</remarks>
    public StateDigest? ReplayDigest
    {
        get;
        init => field = value is { LastApplied: var last } && last.Index > Log.Base.Index && Log.Contains(last) ? value : null;
    }

    public BackupInfo Describe(long size) => new()
    {
        Cluster = Cluster.Name,
        ClusterIdentity = Log.Configuration.Metadata.Identity,
        Node = Node.Value,
        CreatedAt = CreatedAt,
        LastIndex = Log.LastIndex.Value,
        LastTerm = Log.Last.Term.Value,
        FileBytes = size,
        LibraryLevel = Log.Configuration.Metadata.LibraryLevel,
        FeatureLevel = Log.Configuration.Metadata.FeatureLevel,
        MayBeStale = MayBeStale,
    };

    /// <summary>Returns changes of limited size that append all entries of a log.</summary>
    public static IEnumerable<Effect.Persist> SplitIntoChanges(Term term, RaftLog log)
    {
        for (var after = log.Base.Index; after < log.LastIndex;)
        {
            var (last, _) = log.FindBatchEnd(after, BatchBytes);
            yield return new(term, None, None, log.Base, after, log.EntriesBetween(after, last), log.PositionAt(last));
            after = last;
        }
    }

    /// <summary>Encodes the blocks one at a time, so that the log is never in memory twice. The last block is empty.</summary>
    public IEnumerable<byte[]> EncodeBlocks()
    {
        if (Log.Configuration.Metadata.LibraryLevel is > LibraryLevels.First and var level)
            yield return Encoding.ASCII.GetBytes(LibraryLevels.FindRelease(level) ?? "");

        var buffer = new ByteWriter();
        buffer.WriteVarint((ulong)Cluster.Name.Length);
        buffer.WriteBytes(Encoding.ASCII.GetBytes(Cluster.Name));
        buffer.WriteVarint(Node.Value);
        buffer.WriteVarint((ulong)CreatedAt.UtcTicks);
        buffer.WriteByte(MayBeStale ? (byte)1 : (byte)0);
        buffer.WriteCheckpoint(new(Term, None, new(Log.Snapshot, Log.Snapshot.Size == 0 ? 0UL : 1UL, Checksum: 0), Log.Base, Log.Base));
        if (ReplayDigest is not null) buffer.WriteMessage(MetadataEncoding.ToProto(ReplayDigest));
        yield return buffer.Written.ToArray();

        foreach (var change in SplitIntoChanges(Term, Log))
        {
            buffer.Clear();
            buffer.WriteChange(change, None);
            yield return buffer.Written.ToArray();
        }

        yield return [];
    }

    /// <summary>Decodes the block that follows the name of the release.</summary>
    /// <returns>The contents without entries, and the digest, which belongs to one of the entries.</returns>
    /// <exception cref="StorageCorruptionException">The block does not begin a log.</exception>
    /// <exception cref="ArgumentException">The name or the time is invalid.</exception>
    public static (BackupContents Start, StateDigest? Digest) DecodeStart(StorageByteReader block)
    {
        var cluster = new ClusterName(Encoding.ASCII.GetString(block.ReadBytes(block.ReadCount(minItemLength: 1)).Span));
        var (node, ticks, mayBeStale) = (new NodeId(block.ReadVarint()), unchecked((long)block.ReadVarint()), block.ReadByte() != 0);
        if (block.ReadRecord() is not LogRecord.Checkpoint(var start) || start.Base != start.Last
            || start.Base != start.SnapshotFile.Snapshot.LastIncluded)
            throw block.CreateException("the snapshot is missing");

        var digest = block.Remaining > 0 ? block.ReadMessage(Proto.StateDigest.Parser, MetadataEncoding.FromProto) : null;
        var log = RaftLog.FromSnapshot(start.SnapshotFile.Snapshot);
        return (new(cluster, node, new(ticks, TimeSpan.Zero), mayBeStale, start.CurrentTerm, log), digest);
    }

    /// <summary>Decodes one of the later blocks.</summary>
    /// <param name="after">The last entry before it.</param>
    /// <exception cref="StorageCorruptionException">The block does not continue the log.</exception>
    public static LogEntries DecodeEntries(StorageByteReader block, LogPosition after)
    {
        if (block.ReadRecord() is not LogRecord.Change({ Entries.IsEmpty: false } change, { IsNone: true }))
            throw block.CreateException("a record that appends no entries");

        var before = LogSummary.Empty with { Base = after, Last = after };
        return before.FindError(change) is { } error ? throw block.CreateException(error) : change.Entries;
    }
}
