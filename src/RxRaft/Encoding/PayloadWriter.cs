using Kind = RxRaft.Proto.Payloads.Types.Kind;

namespace RxRaft.Transport;

/// <summary>Encodes the payloads of entries and proposals as columns. The caller can reuse the columns.</summary>
internal ref struct PayloadWriter
{
    private readonly Proto.Payloads columns;
    private DeltaWriter sessions;
    private DeltaWriter sequences;
    private DeltaWriter firstUnanswered;
    private ColumnWriter<uint> commandLengths;
    private ColumnWriter<uint> maxSessions;
    private KeyWriter keys;
    private Kind kind;
    private ulong term;
    private uint runLength;

    private PayloadWriter(Proto.Payloads columns)
    {
        Clear(columns);
        this.columns    = columns;
        sessions        = new(columns.Session);
        sequences       = new(columns.Sequence);
        firstUnanswered = new(columns.FirstUnanswered);
        commandLengths  = new(columns.CommandLength);
        maxSessions     = new(columns.MaxSessions);
        keys            = new(columns);
    }

    /// <summary>Total length of the commands, in bytes.</summary>
    private long AttachmentLength { get; set; }

    /// <summary>Replaces the contents of the columns by the payloads and terms of some entries.</summary>
    /// <returns>Length of the attachment that <see cref="AppendCommandBytes(LogEntries, SendBuffer)"/> writes.</returns>
    public static long WritePayloads(Proto.Payloads columns, LogEntries entries)
    {
        var writer = new PayloadWriter(columns);
        for (var i = 0; i < entries.RunCount; i++)
        {
            var (first, packed) = entries.GetRun(i);
            writer.Add(first.Payload, packed, first.Term.Value, withTerm: true);
        }
        writer.EndRun(withTerm: true);
        return writer.AttachmentLength;
    }

    /// <summary>Replaces the contents of the columns by the payloads of some proposals.</summary>
    /// <returns>Length of the attachment that <see cref="AppendCommandBytes(Seq{Proposal}, SendBuffer)"/> writes.</returns>
    public static long WritePayloads(Proto.Payloads columns, Seq<Proposal> proposals)
    {
        var writer = new PayloadWriter(columns);
        for (var i = 0; i < proposals.Count; i++) writer.Add(proposals[i].Payload, proposals[i].Packed, payloadTerm: 0, withTerm: false);
        writer.EndRun(withTerm: false);
        return writer.AttachmentLength;
    }

    /// <summary>Appends the commands of some entries to a buffer.</summary>
    public static void AppendCommandBytes(LogEntries entries, SendBuffer buffer)
    {
        for (var i = 0; i < entries.RunCount; i++) AppendCommandBytes(entries.GetRun(i).First.Payload, entries.GetRun(i).Packed, buffer);
    }

    /// <summary>Appends the commands of some proposals to a buffer.</summary>
    public static void AppendCommandBytes(Seq<Proposal> proposals, SendBuffer buffer)
    {
        for (var i = 0; i < proposals.Count; i++) AppendCommandBytes(proposals[i].Payload, proposals[i].Packed, buffer);
    }

    /// <summary>Removes all values from the columns, but keeps their capacity.</summary>
    public static void Clear(Proto.Payloads columns)
    {
        columns.RunKind.Clear();
        columns.RunLength.Clear();
        columns.RunTerm.Clear();
        columns.Session.Clear();
        columns.Sequence.Clear();
        columns.FirstUnanswered.Clear();
        columns.CommandLength.Clear();
        columns.MaxSessions.Clear();
        columns.Configurations.Clear();
        columns.TimeSincePrevious.Clear();
        columns.WallClock.Clear();
        columns.SessionLifetime.Clear();
        columns.StreamClaims.Clear();
        KeyWriter.Clear(columns);
    }

    private void EndRun(bool withTerm)
    {
        if (runLength == 0) return;

        columns.RunKind.Add((uint)kind);
        columns.RunLength.Add(runLength);
        if (withTerm) columns.RunTerm.Add(term);
        runLength = 0;
    }

    private static void AppendCommandBytes(Payload payload, PackedCommands? packed, SendBuffer buffer)
    {
        if (payload is Payload.Command command) buffer.Append(command.Bytes);
        if (packed is not null) buffer.Append(packed.Bytes);
    }

    private void AddToRun(Kind payloadKind, int count, ulong payloadTerm, bool withTerm)
    {
        if (payloadKind != kind || payloadTerm != term)
        {
            EndRun(withTerm);
            (kind, term) = (payloadKind, payloadTerm);
        }
        runLength += (uint)count;
    }

    private void Add(Payload payload, PackedCommands? packed, ulong payloadTerm, bool withTerm)
    {
        AddToRun(GetKind(payload), 1, payloadTerm, withTerm);
        if (payload is Payload.Command command) Add(command);
        else if (payload is Payload.OpenSession openSession) Add(openSession);
        else if (payload is Payload.ClaimStream claim) columns.StreamClaims.Add(StreamClaimEncoding.ToProto(claim));
        else if (payload is Payload.Configure configure) columns.Configurations.Add(ConfigurationEncoding.ToProto(configure.Configuration));
        else if (payload is Payload.ClockTick tick) columns.TimeSincePrevious.Add(tick.TimeSincePrevious.Ticks);
        if (packed is null) return;

        var first = (Payload.Command)payload;
        AddToRun(packed.HasKeys ? Kind.KeyedCommand : Kind.Command, packed.Count, payloadTerm, withTerm);
        for (var i = 0; i < packed.Count; i++)
        {
            AddCommand(PackedCommands.GetRequest(first, i), first.FirstUnanswered, packed[i].Length);
            if (packed.HasKeys) AddTimesAndKey(TimeSpan.Zero, wallClock: 0, packed.GetKey(i));
        }
    }

    private static Kind GetKind(Payload payload) => payload switch
    {
        Payload.Command { Key: not null } => Kind.KeyedCommand,
        Payload.Command { TimeSincePrevious.Ticks: not 0 } or Payload.Command { WallClock: not 0 } => Kind.TimedCommand,
        Payload.Command => Kind.Command,
        Payload.Noop => Kind.Noop,
        Payload.CheckState => Kind.CheckState,
        Payload.ClockTick => Kind.ClockTick,
        Payload.OpenSession { IsOrdered: true } => Kind.OpenOrderedSession,
        Payload.OpenSession => Kind.OpenSession,
        Payload.ClaimStream => Kind.ClaimStream,
        Payload.Configure => Kind.Configure,
        _ => throw Unreachable.Case(payload),
    };

    private void AddCommand(RequestId request, ulong firstUnansweredSequence, int length)
    {
        sessions.Add(request.Session.Value);
        sequences.Add(request.Sequence);
        firstUnanswered.Add(firstUnansweredSequence);
        commandLengths.Add((uint)length);
        AttachmentLength += length;
    }

    private void Add(Payload.Command command)
    {
        AddCommand(command.Request, command.FirstUnanswered, command.Bytes.Length);
        if (kind != Kind.Command) AddTimesAndKey(command.TimeSincePrevious, command.WallClock, command.Key);
    }

    private void AddTimesAndKey(TimeSpan sincePrevious, long wallClock, IdempotencyKey? key)
    {
        columns.TimeSincePrevious.Add(sincePrevious.Ticks);
        columns.WallClock.Add(wallClock);
        if (key is not null) keys.Add(key.Value);
    }

    private void Add(Payload.OpenSession openSession)
    {
        sessions.Add(openSession.Request.Session.Value);
        sequences.Add(openSession.Request.Sequence);
        maxSessions.Add((uint)openSession.MaxSessions);
        columns.SessionLifetime.Add(openSession.Lifetime.Ticks);
    }
}
