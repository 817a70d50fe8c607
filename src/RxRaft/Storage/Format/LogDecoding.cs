namespace RxRaft.Storage;

/// <summary>Reads the records that <see cref="LogEncoding"/> writes.</summary>
internal static class LogDecoding
{
    /// <summary>Reads the next record.</summary>
    /// <exception cref="StorageCorruptionException">The bytes are not a valid record.</exception>
    public static LogRecord ReadRecord(this StorageByteReader bytes) => bytes.ReadByte() switch
    {
        LogEncoding.Checkpoint => bytes.ReadCheckpoint(metadata: null),
        LogEncoding.Change => bytes.ReadChange(metadata: null),
        LogEncoding.CheckpointWithMetadata => bytes.ReadCheckpoint(bytes.ReadNodeMetadata()),
        LogEncoding.ChangeWithMetadata => bytes.ReadChange(bytes.ReadNodeMetadata()),
        var kind => throw bytes.CreateException(
            $"a record of kind {kind}, not {LogEncoding.Checkpoint} to {LogEncoding.ChangeWithMetadata}"),
    };

    private static LogRecord.Checkpoint ReadCheckpoint(this StorageByteReader bytes, NodeMetadata? metadata) =>
        new(bytes.ReadSummary() with { Metadata = metadata });

    private static NodeMetadata ReadNodeMetadata(this StorageByteReader bytes) =>
        bytes.ReadMessage(Proto.NodeMetadata.Parser, MetadataEncoding.FromProto);

    private static LogSummary ReadSummary(this StorageByteReader bytes) =>
        new(new Term(bytes.ReadVarint()), bytes.ReadVote(), bytes.ReadSnapshotFile(), bytes.ReadPosition(), bytes.ReadPosition());

    private static LogRecord.Change ReadChange(this StorageByteReader bytes, NodeMetadata? metadata)
    {
        var (term, vote) = (new Term(bytes.ReadVarint()), bytes.ReadVote());
        var file     = bytes.ReadFlag() ? Some(bytes.ReadSnapshotFile()) : None;
        var start    = file.IsSome ? bytes.ReadPosition() : LogPosition.Zero;
        var lastKept = new LogIndex(bytes.ReadVarint());
        var lastTerm = new Term(bytes.ReadVarint());
        var entries  = bytes.ReadEntries(after: lastKept);
        var snapshot = file.Map(snapshotFile => snapshotFile.Snapshot);
        var lastLog  = new LogPosition(lastTerm, lastKept + entries.Count);
        return new(new(term, vote, snapshot, start, lastKept, entries, lastLog) { Metadata = metadata }, file);
    }

    private static ClusterConfiguration ReadConfiguration(this StorageByteReader bytes) =>
        bytes.ReadMessage(Proto.Configuration.Parser, ConfigurationEncoding.FromProto);

    private static SnapshotFile ReadSnapshotFile(this StorageByteReader bytes)
    {
        var (last, configuration, size) = (bytes.ReadPosition(), bytes.ReadConfiguration(), bytes.ReadVarint());
        if (size > long.MaxValue) throw bytes.CreateException($"a snapshot of {size} bytes; the maximum is {long.MaxValue}");

        var file = new SnapshotFile(new(last, configuration, (long)size), bytes.ReadVarint(), bytes.ReadUInt32());
        var (isEmpty, hasNoFile) = (size == 0, file.Number == 0);
        return isEmpty == hasNoFile
            ? file
            : throw bytes.CreateException(
                $"a snapshot of {size} bytes in file {file.Number}; the number must be 0 if there are no bytes, and only then");
    }

    private static LogPosition ReadPosition(this StorageByteReader bytes) =>
        new(new Term(bytes.ReadVarint()), new LogIndex(bytes.ReadVarint()));

    private static Option<NodeId> ReadVote(this StorageByteReader bytes) =>
        bytes.ReadFlag() ? new NodeId(bytes.ReadVarint()) : Option<NodeId>.None;

    private static bool ReadFlag(this StorageByteReader bytes)
    {
        var flag = bytes.ReadByte();
        return flag <= 1 ? flag == 1 : throw bytes.CreateException($"{flag} where 0 or 1 should be");
    }
}
