using System.Text;

namespace RxRaft.Transport;

/// <summary>Writes entries for the log, for messages and for journals. formats.md describes the format.</summary>
/// <remarks>Equal entries give equal bytes, whether they are packed or not.</remarks>
internal static class EntryEncoding
{
    /// <summary>Writes the count of the entries, and then each entry without its index.</summary>
    public static void WriteEntries(this ByteWriter buffer, LogEntries entries)
    {
        buffer.WriteVarint((ulong)entries.Count);
        var previous = default(CommandHeader?);
        for (var i = 0; i < entries.RunCount; i++)
        {
            var (first, packed) = entries.GetRun(i);
            previous = buffer.WriteRun(first.Term, first.Payload, packed, previous);
        }
    }

    /// <summary>Writes proposals as entries of the term 0.</summary>
    public static void WriteProposals(this ByteWriter buffer, Seq<Proposal> proposals)
    {
        buffer.WriteVarint((ulong)proposals.Fold(0, static (sum, proposal) => sum + proposal.Count));
        var previous = default(CommandHeader?);
        for (var i = 0; i < proposals.Count; i++)
            previous = buffer.WriteRun(Term.Zero, proposals[i].Payload, proposals[i].Packed, previous);
    }

    /// <summary>Returns the kind of a command that continues the entry before it.</summary>
    public static EntryKind GetNextKind(in IdempotencyKey? key) => key switch
    {
        null => EntryKind.NextCommand,
        { Room: 0 } => EntryKind.NextKeyedCommand,
        not null => EntryKind.NextRetainedKeyCommand,
    };

    /// <returns>The last entry of the run; null if it is not a command.</returns>
    private static CommandHeader? WriteRun(
        this ByteWriter buffer, Term term, Payload payload, PackedCommands? packed, CommandHeader? previous)
    {
        if (payload is not Payload.Command first)
        {
            buffer.WriteEntry(term, payload);
            return null;
        }

        var current = new CommandHeader(term, first.Request, first.FirstUnanswered);
        if (buffer.TryWriteCondition(first)) previous = null;       // only a whole command can follow a condition
        if (current == previous?.AdvanceSequence(1) && !HasTimes(first)) buffer.WriteNextCommand(first.Key, first.Bytes.Span);
        else buffer.WriteEntry(term, payload);
        if (packed is null) return current;

        for (var i = 0; i < packed.Count; i++) buffer.WriteNextCommand(packed.GetKey(i), packed[i].Span);
        return current.AdvanceSequence(packed.Count);
    }

    private static void WriteEntry(this ByteWriter buffer, Term term, Payload payload)
    {
        switch (payload)
        {
            case Payload.Noop:
                buffer.Write(EntryKind.Noop);
                break;
            case Payload.CheckState:
                buffer.Write(EntryKind.CheckState);
                break;
            case Payload.ClockTick(var time):
                buffer.Write(EntryKind.ClockTick);
                buffer.Write(time);
                break;
            case Payload.Command command:
                buffer.Write(command);
                break;
            case Payload.OpenSession open:
                if (open.Proposer != "") buffer.WriteProposer(open.Proposer);
                buffer.Write(open.IsOrdered ? EntryKind.OpenOrderedSession : EntryKind.OpenSession);
                buffer.Write(open.Request);
                buffer.WriteVarint((ulong)open.MaxSessions);
                buffer.Write(open.Lifetime);
                break;
            case Payload.ClaimStream claim:
                buffer.Write(EntryKind.ClaimStream);
                buffer.WriteMessage(StreamClaimEncoding.ToProto(claim));
                break;
            case Payload.Configure(var configuration):
                buffer.Write(EntryKind.Configure);
                buffer.WriteMessage(ConfigurationEncoding.ToProto(configuration));
                break;
            default: throw Unreachable.Case(payload);
        }

        buffer.WriteVarint(term.Value);
    }

    private static void Write(this ByteWriter buffer, Payload.Command command)
    {
        var kind = command.Key switch
        {
            null => HasTimes(command) ? EntryKind.TimedCommand : EntryKind.Command,
            { Room: 0 } => EntryKind.KeyedCommand,
            not null => EntryKind.RetainedKeyCommand,
        };
        buffer.Write(kind);
        if (kind != EntryKind.Command)
        {
            buffer.Write(command.TimeSincePrevious);
            buffer.WriteVarint((ulong)command.WallClock);
        }

        if (command.Key is { } key) buffer.Write(key);
        buffer.Write(command.Request);
        buffer.WriteVarint(command.FirstUnanswered);
        buffer.WriteBlock(command.Bytes.Span);
    }

    private static void WriteProposer(this ByteWriter buffer, string name)
    {
        buffer.Write(EntryKind.Proposer);
        buffer.WriteBlock(Encoding.UTF8.GetBytes(name));
    }

    private static void WriteNextCommand(this ByteWriter buffer, IdempotencyKey? key, ReadOnlySpan<byte> bytes)
    {
        buffer.Write(GetNextKind(key));
        if (key is not null) buffer.Write(key.Value);
        buffer.WriteBlock(bytes);
    }

    private static void Write(this ByteWriter buffer, IdempotencyKey key)
    {
        buffer.WriteUInt64((ulong)(key.Hash >> 64));
        buffer.WriteUInt64(unchecked((ulong)key.Hash));
        buffer.WriteVarint((ulong)key.MaxKeys);
        buffer.Write(key.Lifetime);
        buffer.Write(key.KnownTime);
        buffer.Write(key.CallAge);
        if (key.Room == 0) return;

        buffer.WriteVarint((ulong)key.Room);
        buffer.WriteUInt32(key.Fingerprint);
        buffer.WriteVarint((ulong)key.StartedAt);
    }

    public static void Write(this ByteWriter buffer, RequestId request)
    {
        buffer.WriteVarint(request.Session.Value);
        buffer.WriteVarint(request.Sequence);
    }

    private static void Write(this ByteWriter buffer, TimeSpan time) => buffer.WriteVarint((ulong)time.Ticks);

    private static void Write(this ByteWriter buffer, EntryKind kind) => buffer.WriteByte((byte)kind);

    private static bool HasTimes(Payload.Command command) => command.TimeSincePrevious != TimeSpan.Zero || command.WallClock != 0;

    /// <summary>What an <see cref="EntryKind.NextCommand"/> takes from the entry before it.</summary>
    private readonly record struct CommandHeader(Term Term, RequestId Request, ulong FirstUnanswered)
    {
        public CommandHeader AdvanceSequence(int count) =>
            this with { Request = new(Request.Session, unchecked(Request.Sequence + (ulong)count)) };
    }
}
