using Google.Protobuf;

namespace RxRaft.Storage;

/// <summary>Writes the records of the log. formats.md describes the format.</summary>
internal static class LogEncoding
{
    /// <summary>The first byte of a record: its kind.</summary>
    public const byte Checkpoint = 1, Change = 2, CheckpointWithMetadata = 3, ChangeWithMetadata = 4;

    /// <summary>The first byte of an entry: its kind.</summary>
    public const byte Noop = 0, Command = 1, OpenSession = 2, Configure = 3, CheckState = 4, TimedCommand = 5, KeyedCommand = 6,
        OpenOrderedSession = 7, ClockTick = 8, ClaimStream = 9;

    private const int MaxStackBytes = 256;

    public static void WriteCheckpoint(this StorageByteWriter buffer, LogSummary summary)
    {
        if (summary.Metadata is null) buffer.WriteByte(Checkpoint);
        else buffer.WriteKind(CheckpointWithMetadata).WriteMessage(MetadataEncoding.ToProto(summary.Metadata));
        buffer.Write(summary.CurrentTerm, summary.VotedFor);
        buffer.Write(summary.SnapshotFile);
        buffer.Write(summary.Base);
        buffer.Write(summary.Last);
    }

    public static void WriteChange(this StorageByteWriter buffer, Effect.Persist change, Option<SnapshotFile> file)
    {
        if (change.Metadata is null) buffer.WriteByte(Change);
        else buffer.WriteKind(ChangeWithMetadata).WriteMessage(MetadataEncoding.ToProto(change.Metadata));
        buffer.Write(change.CurrentTerm, change.VotedFor);
        buffer.WriteByte(file.IsSome ? (byte)1 : (byte)0);
        if (file.Case is SnapshotFile snapshotFile)
        {
            buffer.Write(snapshotFile);
            buffer.Write(change.Base);
        }

        buffer.WriteVarint(change.LastKeptIndex.Value);
        buffer.WriteVarint(change.LastLog.Term.Value);
        buffer.WriteVarint((ulong)change.Entries.Count);
        for (var i = 0; i < change.Entries.RunCount; i++) buffer.Write(change.Entries.GetRun(i));
    }

    private static void Write(this StorageByteWriter buffer, Term term, Option<NodeId> vote)
    {
        buffer.WriteVarint(term.Value);
        buffer.WriteByte(vote.IsSome ? (byte)1 : (byte)0);
        if (vote.IsSome) buffer.WriteVarint(vote.IfNone(default(NodeId)).Value);
    }

    private static void Write(this StorageByteWriter buffer, LogPosition position)
    {
        buffer.WriteVarint(position.Term.Value);
        buffer.WriteVarint(position.Index.Value);
    }

    private static void Write(this StorageByteWriter buffer, SnapshotFile file)
    {
        buffer.Write(file.Snapshot.LastIncluded);
        buffer.Write(file.Snapshot.Configuration);
        buffer.WriteVarint((ulong)file.Snapshot.Size);
        buffer.WriteVarint(file.Number);
        buffer.WriteUInt32(file.Checksum);
    }

    private static void Write(this StorageByteWriter buffer, EntryRun run)
    {
        buffer.Write(run.First);
        if (run is not ({ Payload: Payload.Command first }, { } packed)) return;

        for (var i = 0; i < packed.Count; i++)
        {
            buffer.WriteCommandKind(TimeSpan.Zero, wallClock: 0, packed.GetKey(i))
                .Write(PackedCommands.GetRequest(first, i)).WriteNumber(first.FirstUnanswered).WriteBlock(packed[i].Span);
            buffer.WriteVarint(run.First.Term.Value);
        }
    }

    private static void Write(this StorageByteWriter buffer, LogEntry entry)
    {
        _ = entry.Payload switch
        {
            Payload.Noop => buffer.WriteKind(Noop),
            Payload.CheckState => buffer.WriteKind(CheckState),
            Payload.ClockTick(var time) => buffer.WriteKind(ClockTick).WriteNumber((ulong)time.Ticks),
            Payload.Command command => buffer.WriteCommandKind(command.TimeSincePrevious, command.WallClock, command.Key)
                .Write(command.Request).WriteNumber(command.FirstUnanswered).WriteBlock(command.Bytes.Span),
            Payload.OpenSession(var request, var maxSessions) open =>
                buffer.WriteKind(open.IsOrdered ? OpenOrderedSession : OpenSession).Write(request)
                    .WriteNumber((ulong)maxSessions).WriteNumber((ulong)open.Lifetime.Ticks),
            Payload.ClaimStream claim => buffer.WriteKind(ClaimStream).WriteMessage(StreamClaimEncoding.ToProto(claim)),
            Payload.Configure(var configuration) => buffer.WriteKind(Configure).Write(configuration),
            _ => throw Unreachable.Case(entry.Payload),
        };
        buffer.WriteVarint(entry.Term.Value);
    }

    /// <summary>Writes the kind of a command, and the fields that only this kind has.</summary>
    private static StorageByteWriter WriteCommandKind(this StorageByteWriter buffer, TimeSpan time, long wallClock, IdempotencyKey? key)
    {
        if (key is null && time == TimeSpan.Zero && wallClock == 0) return buffer.WriteKind(Command);

        buffer.WriteKind(key is null ? TimedCommand : KeyedCommand).WriteNumber((ulong)time.Ticks).WriteNumber((ulong)wallClock);
        return key is null ? buffer : buffer.Write(key.Value);
    }

    private static StorageByteWriter Write(this StorageByteWriter buffer, IdempotencyKey key)
    {
        buffer.WriteUInt64((ulong)(key.Hash >> 64));
        buffer.WriteUInt64(unchecked((ulong)key.Hash));
        return buffer.WriteNumber((ulong)key.MaxKeys).WriteNumber((ulong)key.Lifetime.Ticks)
            .WriteNumber((ulong)key.KnownTime.Ticks).WriteNumber((ulong)key.CallAge.Ticks);
    }

    private static StorageByteWriter WriteBlock(this StorageByteWriter buffer, ReadOnlySpan<byte> bytes)
    {
        buffer.WriteNumber((ulong)bytes.Length).WriteBytes(bytes);
        return buffer;
    }

    private static StorageByteWriter Write(this StorageByteWriter buffer, RequestId request) =>
        buffer.WriteNumber(request.Session.Value).WriteNumber(request.Sequence);

    private static StorageByteWriter Write(this StorageByteWriter buffer, ClusterConfiguration configuration) =>
        buffer.WriteMessage(ConfigurationEncoding.ToProto(configuration));

    private static StorageByteWriter WriteKind(this StorageByteWriter buffer, byte kind)
    {
        buffer.WriteByte(kind);
        return buffer;
    }

    private static StorageByteWriter WriteNumber(this StorageByteWriter buffer, ulong number)
    {
        buffer.WriteVarint(number);
        return buffer;
    }

    public static StorageByteWriter WriteMessage(this StorageByteWriter buffer, IMessage message)
    {
        var length = message.CalculateSize();
        var bytes = length <= MaxStackBytes ? stackalloc byte[length] : new byte[length];
        message.WriteTo(bytes);
        return buffer.WriteBlock(bytes);
    }
}
