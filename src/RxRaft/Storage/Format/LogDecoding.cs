using Google.Protobuf;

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

    public static T ReadMessage<TMessage, T>(this StorageByteReader bytes, MessageParser<TMessage> parser, Func<TMessage, T> convert)
        where TMessage : IMessage<TMessage>
    {
        try
        {
            return convert(parser.ParseFrom(bytes.ReadBlock().Span));
        }
        catch (Exception failure) when (failure is InvalidProtocolBufferException or InvalidFrameException)
        {
            throw bytes.CreateException($"a {typeof(TMessage).Name}: {failure.Message}");
        }
    }

    private static LogSummary ReadSummary(this StorageByteReader bytes) =>
        new(new Term(bytes.ReadVarint()), bytes.ReadVote(), bytes.ReadSnapshotFile(), bytes.ReadPosition(), bytes.ReadPosition());

    private static LogRecord.Change ReadChange(this StorageByteReader bytes, NodeMetadata? metadata)
    {
        var (term, vote) = (new Term(bytes.ReadVarint()), bytes.ReadVote());
        var file     = bytes.ReadFlag() ? Some(bytes.ReadSnapshotFile()) : None;
        var start    = file.IsSome ? bytes.ReadPosition() : LogPosition.Zero;
        var lastKept = new LogIndex(bytes.ReadVarint());
        var lastTerm = new Term(bytes.ReadVarint());
        var count    = bytes.ReadCount(minItemLength: 2);
        if (lastKept.Value > ulong.MaxValue - (ulong)count) throw bytes.CreateException($"{count} entries after {lastKept}");

        var entries = new LogEntry[count];
        for (var i = 0; i < count; i++) entries[i] = bytes.ReadEntry(lastKept + (i + 1));
        var snapshot = file.Map(snapshotFile => snapshotFile.Snapshot);
        var lastLog  = new LogPosition(lastTerm, lastKept + count);
        return new(new(term, vote, snapshot, start, lastKept, entries.AsSeq(), lastLog) { Metadata = metadata }, file);
    }

    private static LogEntry ReadEntry(this StorageByteReader bytes, LogIndex index)
    {
        var payload = bytes.ReadPayload(kind: bytes.ReadByte());
        return new(new(new Term(bytes.ReadVarint()), index), payload);
    }

    private static Payload ReadPayload(this StorageByteReader bytes, byte kind) => kind switch
    {
        LogEncoding.Noop => Payload.Noop.Instance,
        LogEncoding.CheckState => Payload.CheckState.Instance,
        LogEncoding.ClockTick => new Payload.ClockTick(bytes.ReadTime()),
        LogEncoding.Command => bytes.ReadCommand(TimeSpan.Zero, wallClock: 0, key: null),
        LogEncoding.TimedCommand => bytes.ReadCommand(bytes.ReadTime(), bytes.ReadWallClock(), key: null),
        LogEncoding.KeyedCommand => bytes.ReadCommand(bytes.ReadTime(), bytes.ReadWallClock(), bytes.ReadKey()),
        LogEncoding.ClaimStream => bytes.ReadMessage(Proto.StreamClaim.Parser, StreamClaimEncoding.FromProto),
        LogEncoding.OpenSession => bytes.ReadOpenSession(),
        LogEncoding.OpenOrderedSession => bytes.ReadOpenSession() with { IsOrdered = true },
        LogEncoding.Configure => new Payload.Configure(bytes.ReadConfiguration()),
        _ => throw bytes.CreateException($"an entry of kind {kind}, not {LogEncoding.Noop} to {LogEncoding.ClaimStream}"),
    };

    private static Payload.Command ReadCommand(this StorageByteReader bytes, TimeSpan time, long wallClock, IdempotencyKey? key) =>
        new(bytes.ReadRequestId(), bytes.ReadVarint(), bytes.ReadBlock())
        {
            TimeSincePrevious = time,
            WallClock = wallClock,
            Key = key,
        };

    private static IdempotencyKey ReadKey(this StorageByteReader bytes)
    {
        var hash = new UInt128(upper: bytes.ReadUInt64(), lower: bytes.ReadUInt64());
        var maxKeys = bytes.ReadVarint();
        var key = new IdempotencyKey(hash, bytes.ReadTime(), unchecked((int)maxKeys))
        {
            KnownTime = bytes.ReadTime(),
            CallAge = bytes.ReadTime(),
        };
        return maxKeys <= int.MaxValue && key.IsValid
            ? key
            : throw bytes.CreateException($"a key with the lifetime {key.Lifetime}, of at most {maxKeys} keys");
    }

    private static ReadOnlyMemory<byte> ReadBlock(this StorageByteReader bytes) => bytes.ReadBytes(bytes.ReadCount(minItemLength: 1));

    private static TimeSpan ReadTime(this StorageByteReader bytes) =>
        bytes.ReadVarint() is <= long.MaxValue and var ticks ? new((long)ticks) : throw bytes.CreateException("a negative time");

    private static long ReadWallClock(this StorageByteReader bytes) =>
        bytes.ReadVarint() is <= Payload.Command.MaxWallClock and var milliseconds
            ? (long)milliseconds
            : throw bytes.CreateException("a wall clock after the year 9999");

    private static RequestId ReadRequestId(this StorageByteReader bytes) => new(new SessionId(bytes.ReadVarint()), bytes.ReadVarint());

    private static Payload.OpenSession ReadOpenSession(this StorageByteReader bytes) =>
        new(bytes.ReadRequestId(), bytes.ReadMaxSessions())
        {
            Lifetime = bytes.ReadVarint() is > 0 and <= TimeSpan.TicksPerDay and var ticks
                ? new((long)ticks)
                : throw bytes.CreateException("a session whose lifetime is 0 or above one day"),
        };

    private static int ReadMaxSessions(this StorageByteReader bytes)
    {
        var sessions = bytes.ReadVarint();
        return sessions <= int.MaxValue ? (int)sessions
            : throw bytes.CreateException($"a limit of {sessions} sessions; the maximum is {int.MaxValue}");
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
