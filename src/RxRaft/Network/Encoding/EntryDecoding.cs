using System.Text;

namespace RxRaft.Transport;

/// <summary>Reads what <see cref="EntryEncoding"/> writes. Accepts any bytes, and throws the exception of the reader.</summary>
/// <remarks>The results do not refer to the input. Consecutive commands of a session arrive packed.</remarks>
internal static class EntryDecoding
{
    /// <summary>Packed commands share an array. It is small, so that a command that is kept for long keeps little other memory.</summary>
    private const int MaxPackedBytes = 32 << 10;

    private const int MinEntryLength = 2;

    /// <param name="after">The index before the first entry.</param>
    /// <param name="maxCount">The most entries that are accepted.</param>
    public static LogEntries ReadEntries(this ByteReader bytes, LogIndex after, int maxCount = int.MaxValue)
    {
        var count = bytes.ReadCount(MinEntryLength);
        if (count > maxCount) throw bytes.CreateException($"{count} entries; the maximum is {maxCount}");
        if (after.Value > ulong.MaxValue - (ulong)count) throw bytes.CreateException($"{count} entries after {after}");

        var (runs, run) = (Seq<EntryRun>(), default(EntryRun));
        for (var read = 0; read < count; read += run.Count)
        {
            var first = bytes.ReadEntry(after + (read + 1), previous: run);
            run = new(first, first.Payload is Payload.Command command ? bytes.ReadPacked(command, count - read - 1) : null);
            runs = runs.AddCompact(run);
        }

        return new(runs, count);
    }

    /// <summary>Reads proposals, each by itself.</summary>
    /// <param name="maxCount">The most proposals that are accepted.</param>
    public static Seq<Proposal> ReadProposals(this ByteReader bytes, int maxCount = int.MaxValue)
    {
        var entries = bytes.ReadEntries(LogIndex.Zero, maxCount);
        var (proposals, count) = (new Proposal[entries.Count], 0);
        foreach (var entry in entries)
            proposals[count++] = entry.Payload.RequestId.IsSome
                ? new(entry.Payload)
                : throw bytes.CreateException($"a {entry.Payload.GetType().Name}, which no client can propose");
        return proposals.AsSeq();
    }

    /// <param name="previous">The run before the entry; the default value if there is none.</param>
    private static LogEntry ReadEntry(this ByteReader bytes, LogIndex index, EntryRun previous)
    {
        if (bytes.ReadCondition() is { } addCondition) return bytes.ReadConditionalEntry(index, addCondition);

        var kind = (EntryKind)bytes.ReadByte();
        if (kind is not (EntryKind.NextCommand or EntryKind.NextKeyedCommand or EntryKind.NextRetainedKeyCommand))
        {
            var payload = bytes.ReadPayload(kind);
            return new(new(new Term(bytes.ReadVarint()), index), payload);
        }

        if (previous.First?.Payload is not Payload.Command first) throw bytes.CreateException($"a {kind} that follows no command");

        var key = bytes.ReadKeyOf(kind);
        var request = PackedCommands.GetRequest(first, previous.Count - 1);
        return new(new(previous.First.Term, index), new Payload.Command(request, first.FirstUnanswered, bytes.CopyBlock()) { Key = key });
    }

    private static LogEntry ReadConditionalEntry(this ByteReader bytes, LogIndex index, Func<Payload.Command, Payload.Command> addCondition)
    {
        var kind = (EntryKind)bytes.ReadByte();
        var command = bytes.ReadPayload(kind) as Payload.Command ?? throw bytes.CreateException($"a condition before a {kind}");
        return new(new(new Term(bytes.ReadVarint()), index), addCondition(command));
    }

    /// <summary>Reads the next entries as long as they can be packed behind a command; null if none can.</summary>
    private static PackedCommands? ReadPacked(this ByteReader bytes, Payload.Command first, int maxCount)
    {
        var kind = EntryEncoding.GetNextKind(first.Key);
        var (count, length) = bytes.MeasurePacked(kind, maxCount);
        if (count == 0) return null;

        var (buffer, boundaries) = (GC.AllocateUninitializedArray<byte>(length), new int[count + 1]);
        var keys = first.Key is null ? [] : new IdempotencyKey[count];
        for (var i = 0; i < count; i++)
        {
            bytes.ReadByte();
            if (bytes.ReadKeyOf(kind) is { } key) keys[i] = key;
            var command = bytes.ReadBlock().Span;
            command.CopyTo(buffer.AsSpan(boundaries[i]));
            boundaries[i + 1] = boundaries[i] + command.Length;
        }

        return new(buffer, boundaries, keys);
    }

    /// <summary>Returns how many of the next entries have a kind and fit into one array, and the length of their commands.</summary>
    private static (int Count, int Length) MeasurePacked(this ByteReader bytes, EntryKind kind, int maxCount)
    {
        var (start, count, length) = (bytes.Position, 0, 0);
        for (; count < maxCount && bytes.TryReadByte((byte)kind); count++)
        {
            bytes.ReadKeyOf(kind);
            var next = bytes.ReadBlock().Length;
            if (next > MaxPackedBytes - length) break;
            length += next;
        }

        bytes.Position = start;
        return (count, length);
    }

    private static Payload ReadPayload(this ByteReader bytes, EntryKind kind) => kind switch
    {
        EntryKind.Noop => Payload.Noop.Instance,
        EntryKind.CheckState => Payload.CheckState.Instance,
        EntryKind.ClockTick => new Payload.ClockTick(bytes.ReadTime()),
        EntryKind.Command => bytes.ReadCommand(TimeSpan.Zero, wallClock: 0, key: null),
        EntryKind.TimedCommand => bytes.ReadCommand(bytes.ReadTime(), bytes.ReadWallClock(), key: null),
        EntryKind.KeyedCommand => bytes.ReadCommand(bytes.ReadTime(), bytes.ReadWallClock(), bytes.ReadKey()),
        EntryKind.RetainedKeyCommand => bytes.ReadCommand(bytes.ReadTime(), bytes.ReadWallClock(), bytes.ReadRetainedKey()),
        EntryKind.ClaimStream => bytes.ReadMessage(Proto.StreamClaim.Parser, StreamClaimEncoding.FromProto),
        EntryKind.OpenSession => bytes.ReadOpenSession(),
        EntryKind.OpenOrderedSession => bytes.ReadOpenSession() with { IsOrdered = true },
        EntryKind.Proposer => bytes.ReadSessionWithProposer(),
        EntryKind.Configure => new Payload.Configure(bytes.ReadMessage(Proto.Configuration.Parser, ConfigurationEncoding.FromProto)),
        _ => throw bytes.CreateException($"an entry of kind {(int)kind}, which is unknown here"),
    };

    private static Payload.Command ReadCommand(this ByteReader bytes, TimeSpan time, long wallClock, IdempotencyKey? key) =>
        new(bytes.ReadRequestId(), bytes.ReadVarint(), bytes.CopyBlock())
        {
            TimeSincePrevious = time,
            WallClock = wallClock,
            Key = key,
        };

    private static byte[] CopyBlock(this ByteReader bytes) => bytes.ReadBlock().ToArray();

    private static IdempotencyKey? ReadKeyOf(this ByteReader bytes, EntryKind kind) =>
        kind == EntryKind.NextCommand ? null : kind == EntryKind.NextKeyedCommand ? bytes.ReadKey() : bytes.ReadRetainedKey();

    private static IdempotencyKey ReadRetainedKey(this ByteReader bytes) => bytes.ReadKey() with
    {
        Room = bytes.ReadVarint() is > 0 and <= int.MaxValue and var room
            ? (int)room
            : throw bytes.CreateException($"a key whose room is not 1 to {int.MaxValue}"),
        Fingerprint = bytes.ReadUInt32(),
        StartedAt = bytes.ReadWallClock(),
    };

    private static IdempotencyKey ReadKey(this ByteReader bytes)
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

    private static TimeSpan ReadTime(this ByteReader bytes) =>
        bytes.ReadVarint() is <= long.MaxValue and var ticks ? new((long)ticks) : throw bytes.CreateException("a negative time");

    private static long ReadWallClock(this ByteReader bytes) =>
        bytes.ReadVarint() is <= Payload.Command.MaxWallClock and var milliseconds
            ? (long)milliseconds
            : throw bytes.CreateException("a wall clock after the year 9999");

    public static RequestId ReadRequestId(this ByteReader bytes) => new(new SessionId(bytes.ReadVarint()), bytes.ReadVarint());

    private static Payload.OpenSession ReadOpenSession(this ByteReader bytes) =>
        new(bytes.ReadRequestId(), bytes.ReadMaxSessions())
        {
            Lifetime = bytes.ReadVarint() is > 0 and <= TimeSpan.TicksPerDay and var ticks
                ? new((long)ticks)
                : throw bytes.CreateException("a session whose lifetime is 0 or above one day"),
        };

    private static Payload.OpenSession ReadSessionWithProposer(this ByteReader bytes)
    {
        var proposer = Encoding.UTF8.GetString(bytes.ReadBlock().Span);
        var kind = (EntryKind)bytes.ReadByte();
        return kind is EntryKind.OpenSession or EntryKind.OpenOrderedSession
            ? (Payload.OpenSession)bytes.ReadPayload(kind) with { Proposer = proposer }
            : throw bytes.CreateException($"a proposer before an entry of kind {(int)kind}");
    }

    private static int ReadMaxSessions(this ByteReader bytes)
    {
        var sessions = bytes.ReadVarint();
        return sessions is > 0 and <= int.MaxValue ? (int)sessions
            : throw bytes.CreateException($"a limit of {sessions} sessions, not 1 to {int.MaxValue}");
    }
}
