using System.Buffers;
using Kind = RxRaft.Proto.Payloads.Types.Kind;

namespace RxRaft.Transport;

/// <summary>Decodes payloads from columns, and their commands from the attachment.</summary>
internal ref struct PayloadReader
{
    private const int MaxSharedBufferSize = 32 << 10;

    private const Kind LastKind = Kind.ClaimStream;

    private readonly Proto.Payloads columns;
    private DeltaReader sessions;
    private DeltaReader sequences;
    private DeltaReader firstUnanswered;
    private ColumnReader<uint> commandLengths;
    private ColumnReader<uint> maxSessions;
    private KeyReader keys;
    private ReadOnlySequence<byte> attachment;
    private byte[] commandBuffer = [];
    private int commandBufferOffset;
    private int commandsLeft;
    private int nextConfiguration;
    private int nextTime;
    private int nextWallClock;
    private int nextLifetime;
    private int nextClaim;

    /// <summary>Checks and counts the runs of payloads.</summary>
    /// <param name="columns">The columns. Must not change while this reader is in use.</param>
    /// <param name="attachment">The commands. Copied when they are read.</param>
    /// <param name="maxPayloads">Maximum number of payloads.</param>
    /// <param name="withTerms">Whether the payloads have terms: those of entries do, those of proposals do not.</param>
    /// <exception cref="InvalidFrameException">There are too many payloads, or the runs are inconsistent.</exception>
    public PayloadReader(Proto.Payloads columns, in ReadOnlySequence<byte> attachment, int maxPayloads, bool withTerms)
    {
        this.columns    = columns;
        this.attachment = attachment;
        sessions        = new(columns.Session);
        sequences       = new(columns.Sequence);
        firstUnanswered = new(columns.FirstUnanswered);
        commandLengths  = new(columns.CommandLength);
        maxSessions     = new(columns.MaxSessions);
        keys            = new(columns);
        Count           = CountPayloads(maxPayloads, withTerms);
    }

    /// <summary>Number of payloads in the columns.</summary>
    public int Count { get; }

    /// <summary>Whether this version knows the kinds of all payloads.</summary>
    public readonly bool HasOnlyKnownKinds
    {
        get
        {
            for (var run = 0; run < columns.RunKind.Count; run++)
                if (columns.RunKind[run] > (uint)LastKind) return false;
            return true;
        }
    }

    /// <summary>Reads the next payload.</summary>
    /// <param name="kind">The kind of the current run.</param>
    /// <exception cref="InvalidFrameException">The kind is unknown, or the columns are inconsistent.</exception>
    public Payload ReadNext(uint kind) => (Kind)kind switch
    {
        Kind.Command => ReadCommand(TimeSpan.Zero, wallClock: 0, key: null),
        Kind.TimedCommand => ReadCommand(ReadTime(), ReadWallClock(), key: null),
        Kind.KeyedCommand => ReadCommand(ReadTime(), ReadWallClock(), keys.Next()),
        Kind.Noop => Payload.Noop.Instance,
        Kind.CheckState => Payload.CheckState.Instance,
        Kind.ClockTick => new Payload.ClockTick(ReadTime()),
        Kind.OpenSession => ReadOpenSession(),
        Kind.OpenOrderedSession => ReadOpenSession() with { IsOrdered = true },
        Kind.ClaimStream => ReadClaim(),
        Kind.Configure => new Payload.Configure(ReadConfiguration()),
        _ => throw new InvalidFrameException($"Payload kind {kind} is unknown: the last known kind is {(uint)LastKind}"),
    };

    /// <summary>Reads all payloads as log entries.</summary>
    /// <param name="after">
    /// The index before the first entry. Adding <see cref="Count"/> to it must not exceed the last possible index.
    /// </param>
    /// <exception cref="InvalidFrameException">The columns are inconsistent.</exception>
    public LogEntries ReadEntries(LogIndex after)
    {
        if (Count == 0) return [];

        var (entries, read) = (Seq<EntryRun>(), 0);
        for (var run = 0; run < columns.RunKind.Count; run++)
        {
            var (kind, term) = (columns.RunKind[run], new Term(columns.RunTerm[run]));
            for (var end = read + (int)columns.RunLength[run]; read < end;)
            {
                read++;
                var first = new LogEntry(new(term, after + read), ReadNext(kind));
                var canPack = (Kind)kind is Kind.Command or Kind.KeyedCommand;
                var packed = canPack ? ReadPacked((Payload.Command)first.Payload, end - read) : null;
                entries = entries.AddCompact(new(first, packed));
                read += packed?.Count ?? 0;
            }
        }

        return new(entries, read);
    }

    /// <summary>Checks that all columns and the attachment were read to their ends.</summary>
    /// <exception cref="InvalidFrameException">Values or bytes are left.</exception>
    public readonly void RequireFullyRead()
    {
        if (!attachment.IsEmpty)
            throw new InvalidFrameException($"The attachment has {attachment.Length} bytes after the last command");

        RequireColumnFullyRead("session", sessions.ReadCount, columns.Session.Count);
        RequireColumnFullyRead("sequence", sequences.ReadCount, columns.Sequence.Count);
        RequireColumnFullyRead("first_unanswered", firstUnanswered.ReadCount, columns.FirstUnanswered.Count);
        RequireColumnFullyRead("command_length", commandLengths.ReadCount, columns.CommandLength.Count);
        RequireColumnFullyRead("max_sessions", maxSessions.ReadCount, columns.MaxSessions.Count);
        RequireColumnFullyRead("configurations", nextConfiguration, columns.Configurations.Count);
        RequireColumnFullyRead("time_since_previous", nextTime, columns.TimeSincePrevious.Count);
        RequireColumnFullyRead("wall_clock", nextWallClock, columns.WallClock.Count);
        RequireColumnFullyRead("session_lifetime", nextLifetime, columns.SessionLifetime.Count);
        RequireColumnFullyRead("stream_claims", nextClaim, columns.StreamClaims.Count);
        keys.RequireFullyRead();
    }

    public static void RequireColumnFullyRead(string column, int readCount, int valueCount)
    {
        if (readCount != valueCount)
            throw new InvalidFrameException($"Column {column} has {valueCount} values, but the payloads use only {readCount}");
    }

    private int CountPayloads(int maxPayloads, bool withTerms)
    {
        var runs          = columns.RunKind.Count;
        var expectedTerms = withTerms ? runs : 0;
        if (columns.RunLength.Count != runs || columns.RunTerm.Count != expectedTerms)
            throw new InvalidFrameException(
                $"run_kind has {runs} values, run_length {columns.RunLength.Count} and run_term {columns.RunTerm.Count}: "
                + $"run_length must have {runs} and run_term {expectedTerms}");

        var count = 0L;
        for (var run = 0; run < runs; run++)
        {
            var length = columns.RunLength[run];
            if (length == 0) throw new InvalidFrameException($"Run {run} of {runs} has 0 payloads: it must have at least 1");
            count += length;
            if ((Kind)columns.RunKind[run] is Kind.Command or Kind.TimedCommand or Kind.KeyedCommand)
                commandsLeft += (int)Math.Min(length, maxPayloads);
            if (count > maxPayloads)
                throw new InvalidFrameException($"There are at least {count} payloads: the maximum is {maxPayloads}");
        }

        return (int)count;
    }

    private Payload.Command ReadCommand(TimeSpan time, long wallClock, IdempotencyKey? key)
    {
        commandsLeft--;
        var length  = commandLengths.Next();
        var request = new RequestId(new SessionId(sessions.Next()), sequences.Next());
        return new(request, firstUnanswered.Next(), ReadCommandBytes(length))
        {
            TimeSincePrevious = time,
            WallClock = wallClock,
            Key = key,
        };
    }

    /// <summary>Reads the next commands as long as they can be packed behind the first one; null if none can.</summary>
    private PackedCommands? ReadPacked(Payload.Command first, int maxCount)
    {
        var lengths = commandLengths;           // a copy, because the lengths are read again below
        var free = (uint)(commandBuffer.Length - commandBufferOffset);
        var count = 0;
        while (count < maxCount && lengths.Peek() <= free && firstUnanswered.Peek() == first.FirstUnanswered
            && new RequestId(new(sessions.Peek()), sequences.Peek()) == PackedCommands.GetRequest(first, count)
            && (first.Key is null || HasNoTime(count)))
        {
            free -= lengths.Next();
            sessions.Next();
            sequences.Next();
            firstUnanswered.Next();
            count++;
        }

        if (count == 0) return null;

        var boundaries = new int[count + 1];
        boundaries[0] = commandBufferOffset;
        for (var i = 1; i <= count; i++) boundaries[i] = boundaries[i - 1] + (int)commandLengths.Next();
        commandBufferOffset = boundaries[count];
        commandsLeft -= count;
        return new(commandBuffer, boundaries, first.Key is null ? default : ReadKeysWithoutTimes(count));
    }

    /// <summary>Whether both times are 0 for one of the next commands with a key, counted from 0.</summary>
    private readonly bool HasNoTime(int number) =>
        nextTime + number < columns.TimeSincePrevious.Count && columns.TimeSincePrevious[nextTime + number] == 0
        && nextWallClock + number < columns.WallClock.Count && columns.WallClock[nextWallClock + number] == 0;

    private IdempotencyKey[] ReadKeysWithoutTimes(int count)
    {
        var read = new IdempotencyKey[count];
        for (var i = 0; i < count; i++) read[i] = keys.Next();
        nextTime += count;
        nextWallClock += count;
        return read;
    }

    private TimeSpan ReadTime() => nextTime < columns.TimeSincePrevious.Count && columns.TimeSincePrevious[nextTime] >= 0
        ? new(columns.TimeSincePrevious[nextTime++])
        : throw new InvalidFrameException($"Value {nextTime} of column time_since_previous is missing or negative");

    private long ReadWallClock() => nextWallClock < columns.WallClock.Count
        ? ControlMessageReader.ReadWallClock(columns.WallClock[nextWallClock++])
        : throw new InvalidFrameException($"Column wall_clock has only {nextWallClock} values, but the commands need more");

    /// <summary>
    /// Returns the bytes of the next command. Commands share an array of limited size, so that a command that is kept for
    /// long does not keep much other memory alive.
    /// </summary>
    private ReadOnlyMemory<byte> ReadCommandBytes(uint length)
    {
        if (length > (uint)(commandBuffer.Length - commandBufferOffset)) RefillBuffer(length);
        var command = new ReadOnlyMemory<byte>(commandBuffer, commandBufferOffset, (int)length);
        commandBufferOffset += (int)length;
        return command;
    }

    /// <summary>Copies the current command, and as many of the next ones as fit, to a new array.</summary>
    private void RefillBuffer(uint length)
    {
        var nextLengths = commandLengths;               // a copy of the struct: does not move the column reader itself
        var size        = (long)length;
        for (var left = commandsLeft; left > 0; left--)
        {
            var nextLength = nextLengths.Next();
            if (size + nextLength > MaxSharedBufferSize) break;
            size += nextLength;
        }

        if (size > attachment.Length)
            throw new InvalidFrameException($"The commands need {size} bytes, but the attachment has only {attachment.Length} left");

        (commandBuffer, commandBufferOffset) = (GC.AllocateUninitializedArray<byte>((int)size), 0);
        attachment.Slice(0, size).CopyTo(commandBuffer);
        attachment = attachment.Slice(size);
    }

    private Payload.OpenSession ReadOpenSession()
    {
        var request = new RequestId(new SessionId(sessions.Next()), sequences.Next());
        var maximum = maxSessions.Next();
        return maximum is 0 or > int.MaxValue
            ? throw new InvalidFrameException($"max_sessions is {maximum}: it must be 1 to {int.MaxValue}")
            : new(request, (int)maximum) { Lifetime = ReadLifetime() };
    }

    private TimeSpan ReadLifetime() =>
        nextLifetime < columns.SessionLifetime.Count && columns.SessionLifetime[nextLifetime] is > 0 and <= TimeSpan.TicksPerDay
            ? new(columns.SessionLifetime[nextLifetime++])
            : throw new InvalidFrameException($"Value {nextLifetime} of column session_lifetime is missing, not above 0, or above one day");

    private Payload.ClaimStream ReadClaim() => nextClaim < columns.StreamClaims.Count
        ? StreamClaimEncoding.FromProto(columns.StreamClaims[nextClaim++])
        : throw new InvalidFrameException($"Column stream_claims has only {nextClaim} values, but the payloads need more");

    private ClusterConfiguration ReadConfiguration() => nextConfiguration < columns.Configurations.Count
        ? ConfigurationEncoding.FromProto(columns.Configurations[nextConfiguration++])
        : throw new InvalidFrameException($"Column configurations has only {nextConfiguration} values, but the payloads need more");
}
