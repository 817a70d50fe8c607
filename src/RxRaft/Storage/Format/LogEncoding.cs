namespace RxRaft.Storage;

/// <summary>Writes the records of the log. formats.md describes the format.</summary>
internal static class LogEncoding
{
    /// <summary>The first byte of a record: its kind.</summary>
    public const byte Checkpoint = 1, Change = 2, CheckpointWithMetadata = 3, ChangeWithMetadata = 4;

    public static void WriteCheckpoint(this ByteWriter buffer, LogSummary summary)
    {
        buffer.WriteByte(summary.Metadata is null ? Checkpoint : CheckpointWithMetadata);
        if (summary.Metadata is not null) buffer.WriteMessage(MetadataEncoding.ToProto(summary.Metadata));
        buffer.Write(summary.CurrentTerm, summary.VotedFor);
        buffer.Write(summary.SnapshotFile);
        buffer.Write(summary.Base);
        buffer.Write(summary.Last);
    }

    public static void WriteChange(this ByteWriter buffer, Effect.Persist change, Option<SnapshotFile> file)
    {
        buffer.WriteByte(change.Metadata is null ? Change : ChangeWithMetadata);
        if (change.Metadata is not null) buffer.WriteMessage(MetadataEncoding.ToProto(change.Metadata));
        buffer.Write(change.CurrentTerm, change.VotedFor);
        buffer.WriteByte(file.IsSome ? (byte)1 : (byte)0);
        if (file.Case is SnapshotFile snapshotFile)
        {
            buffer.Write(snapshotFile);
            buffer.Write(change.Base);
        }

        buffer.WriteVarint(change.LastKeptIndex.Value);
        buffer.WriteVarint(change.LastLog.Term.Value);
        buffer.WriteEntries(change.Entries);
    }

    private static void Write(this ByteWriter buffer, Term term, Option<NodeId> vote)
    {
        buffer.WriteVarint(term.Value);
        buffer.WriteByte(vote.IsSome ? (byte)1 : (byte)0);
        if (vote.IsSome) buffer.WriteVarint(vote.IfNone(default(NodeId)).Value);
    }

    private static void Write(this ByteWriter buffer, LogPosition position)
    {
        buffer.WriteVarint(position.Term.Value);
        buffer.WriteVarint(position.Index.Value);
    }

    private static void Write(this ByteWriter buffer, SnapshotFile file)
    {
        buffer.Write(file.Snapshot.LastIncluded);
        buffer.WriteMessage(ConfigurationEncoding.ToProto(file.Snapshot.Configuration));
        buffer.WriteVarint((ulong)file.Snapshot.Size);
        buffer.WriteVarint(file.Number);
        buffer.WriteUInt32(file.Checksum);
    }
}
