using System.Buffers;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft.Protocol;

/// <summary>Writes the replicated state as the bytes of a snapshot, and reads it.</summary>
/// <remarks>
/// Numbers are varints unless they are fixed; times are in units of 100 ns; a block is a length and as many bytes.
/// <code>
/// version, last applied index
/// feature level, elapsed time, wall clock
/// in version 12:     the build that has written it, and the version of the rest (9 to 11)
/// in version 11:     the version of the rest (9 or 10); then build, contract, schema, value, data and content of the digest (fixed)
/// the idempotency keys
/// number of sessions
/// for each session:  id, last used index, lifetime, last used time (-1 if its lifetime has not begun),
///                    next sequence number (0 unless it is ordered), first unanswered one, number of outcomes
///   for each of these: sequence number, outcome
/// number of named streams
/// for each stream:   a block with its name in UTF-8, id of its latest session, number of applied commands,
///                    and if the highest bit of that number is set (from library level 2), the last one's fingerprint (fixed)
/// the state machine's state, and then its length (fixed), which is not known before
/// in version 12:     the pages of the state, and then their length (fixed)
/// </code>
/// <see cref="KeyedResultsFormat"/> describes the keys, and <see cref="StoredOutcomeFormat"/> an outcome.
/// </remarks>
internal static class ReplicatedStateFormat
{
    private const ulong Version = 9;

    /// <summary>The version with <see cref="KeyStarts"/>, which only library level 2 creates.</summary>
    private const ulong VersionWithStarts = 10;

    /// <summary>The version with a <see cref="SnapshotDigest"/>, which only library level 2 creates.</summary>
    private const ulong VersionWithDigest = 11;

    /// <summary>The version with the pages of an <see cref="IPagedSerializer{T}"/>, which only library level 2 creates.</summary>
    private const ulong VersionWithPages = 12;

    private const ulong NoTime = ulong.MaxValue;
    private const ulong FingerprintFollows = 1UL << 63;

    /// <summary>Writes a snapshot. It leaves out results that cannot be written.</summary>
    /// <param name="verifyResult">Receives each result with its bytes, which are valid only during the call. Throws to drop it.</param>
    /// <param name="build">The one that will be able to read the pages of the state; 0 to write none.</param>
    /// <returns>The results that were left out.</returns>
    public static Option<DroppedResults> Write<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedState<TState> replica, IBufferWriter<byte> writer,
        Action<RaftResult, ReadOnlyMemory<byte>>? verifyResult = null, uint build = 0)
    {
        var outcomes = new StoredOutcomeFormat(stateMachine.ResultSerializer, stateMachine.MinFeatureLevel, verifyResult);
        var version = replica.KeyedResults.Starts is null ? Version : VersionWithStarts;
        var outerVersion = replica.Digest is null ? version : VersionWithDigest;
        var paged = build != 0 && stateMachine.StateSerializer is IPagedSerializer<TState> { HasPages: true } own ? own : null;
        WriteNumber(writer, paged is null ? outerVersion : VersionWithPages);
        WriteNumber(writer, replica.LastApplied.Value);
        WriteNumber(writer, (ulong)replica.FeatureLevel);
        WriteNumber(writer, (ulong)replica.ElapsedTime.Ticks);
        WriteNumber(writer, (ulong)replica.WallClock.UtcTicks);
        if (paged is not null)
        {
            WriteNumber(writer, build);
            WriteNumber(writer, outerVersion);
        }

        if (replica.Digest is { } digest)
        {
            WriteNumber(writer, version);
            WriteDigest(writer, digest);
        }

        KeyedResultsFormat.Write(writer, outcomes, replica.KeyedResults);

        WriteNumber(writer, (ulong)replica.Sessions.ById.Count);
        foreach (var (id, session) in replica.Sessions.ById)
        {
            WriteNumber(writer, id.Value);
            WriteSession(writer, outcomes, session);
        }

        WriteStreams(writer, replica.Sessions);
        Action<IBufferWriter<byte>>? writePages = null;
        WriteLastBlock(writer, state =>
        {
            if (paged is null) stateMachine.StateSerializer.Serialize(replica.State, state);
            else writePages = paged.SerializeWithPages(replica.State, state);
        });
        if (writePages is not null) WriteLastBlock(writer, writePages);
        return outcomes.Dropped;
    }

    /// <summary>Returns the part of a snapshot that the state serializer has written, and its pages if there are any.</summary>
    /// <exception cref="InvariantViolationException">The bytes are not a complete snapshot.</exception>
    public static (ReadOnlySequence<byte> State, ReadOnlySequence<byte>? Pages) GetStateBytes(ReadOnlySequence<byte> snapshot)
    {
        var start = new SequenceReader<byte>(snapshot);
        var last = GetLastBlock(snapshot);
        return ReadNumber(ref start) == VersionWithPages ? (GetLastBlock(snapshot.Slice(0, last.Start)), last) : (last, null);
    }

    /// <summary>Reads a snapshot. It drops results that cannot be read.</summary>
    /// <exception cref="InvariantViolationException">The bytes are not a complete snapshot of a known version.</exception>
    /// <exception cref="NotSupportedException">The state machine does not support the snapshot's feature level.</exception>
    public static ReplicatedState<TState> Read<TState>(
        IReplicatedMachine<TState> stateMachine, ReadOnlyMemory<byte> bytes) => Read(stateMachine, new(bytes), out _);

    /// <summary>The same as the other overload, and says which results it has dropped.</summary>
    /// <param name="build">That of this program. The pages of another one are ignored.</param>
    public static ReplicatedState<TState> Read<TState>(
        IReplicatedMachine<TState> stateMachine, ReadOnlySequence<byte> snapshot, out Option<DroppedResults> dropped, uint build = 0)
    {
        var bytes = new SequenceReader<byte>(snapshot);
        var header = ReadHeader(ref bytes, out var version);
        stateMachine.RequireFeatureLevel(header.FeatureLevel);

        var arePagesOwn = false;
        if (version == VersionWithPages)
        {
            arePagesOwn = ReadNumber(ref bytes) == build;
            version = ReadNumber(ref bytes);
        }

        SnapshotDigest? digest = null;
        if (version == VersionWithDigest)
        {
            version = ReadNumber(ref bytes);
            digest = ReadDigest(ref bytes);
        }

        var outcomes = new StoredOutcomeFormat(stateMachine.ResultSerializer, stateMachine.MinFeatureLevel);
        var keyed = KeyedResultsFormat.Read(outcomes, ref bytes, hasStarts: version == VersionWithStarts);

        var sessions = SessionTable.Empty.ById;
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var id = new SessionId(ReadNumber(ref bytes));
            sessions = sessions.Add(id, ReadSession(outcomes, ref bytes));
        }

        var table = ReadStreams(new SessionTable(sessions), ref bytes);
        var (stateBytes, pages) = GetStateBytes(snapshot);
        var restLength = stateBytes.Length + sizeof(ulong) + (pages?.Length + sizeof(ulong) ?? 0);
        Require(restLength == bytes.Remaining, "a snapshot has its state directly after its sessions");
        var state = arePagesOwn && stateMachine.StateSerializer is IPagedSerializer<TState> paged
            ? paged.DeserializeWithPages(stateBytes, pages!.Value)
            : stateMachine.StateSerializer.DeserializeSequence(stateBytes);
        dropped = outcomes.Dropped;
        return new(header.Index, state, table)
        {
            FeatureLevel = header.FeatureLevel,
            ElapsedTime = header.ElapsedTime,
            WallClock = header.WallClock,
            KeyedResults = keyed,
            Digest = digest,
        };
    }

    /// <summary>Reads the index, the level and the clocks at the start of a snapshot, for which no state machine is needed.</summary>
    public static ApplyContext ReadHeader(ref SequenceReader<byte> bytes) => ReadHeader(ref bytes, out _);

    private static ApplyContext ReadHeader(ref SequenceReader<byte> bytes, out ulong version)
    {
        version = ReadNumber(ref bytes);
        Require(version is >= Version and <= VersionWithPages,
            $"a snapshot has format {Version} to {VersionWithPages}; this one has {version}, and needs another version of RxRaft");
        var lastApplied = new LogIndex(ReadNumber(ref bytes));
        var level = (int)ReadNumber(ref bytes);
        var elapsed = new TimeSpan((long)ReadNumber(ref bytes));
        var wallClock = ReadNumber(ref bytes);
        Require(wallClock <= (ulong)DateTimeOffset.MaxValue.UtcTicks, "the wall clock of a snapshot is a date");
        return new(level, elapsed, lastApplied) { WallClock = new((long)wallClock, TimeSpan.Zero) };
    }

    private static void WriteDigest(IBufferWriter<byte> writer, SnapshotDigest digest)
    {
        var state = digest.State;
        ReadOnlySpan<ulong> numbers = [digest.Build, state.Contract, state.Schema, state.Value, state.Data, state.Content];
        foreach (var number in numbers) WriteFixed(writer, number);
    }

    private static SnapshotDigest ReadDigest(ref SequenceReader<byte> bytes)
    {
        var build = (uint)ReadFixed(ref bytes);
        var (contract, schema) = (ReadFixed(ref bytes), ReadFixed(ref bytes));
        var (value, data, content) = (ReadFixed(ref bytes), ReadFixed(ref bytes), ReadFixed(ref bytes));
        return new(build, new(StateMachineLevel.Main, contract, schema, value, data) { Content = content });
    }

    private static void WriteStreams(IBufferWriter<byte> writer, SessionTable table)
    {
        WriteNumber(writer, (ulong)table.Streams.Count);
        foreach (var (name, stream) in table.Streams)
        {
            WriteText(writer, name.Text);
            WriteNumber(writer, stream.Session.Value);
            WriteNumber(writer, (ulong)stream.AppliedCount | (stream.LastCommand == 0 ? 0 : FingerprintFollows));
            if (stream.LastCommand != 0) WriteFixed(writer, stream.LastCommand);
        }
    }

    private static SessionTable ReadStreams(SessionTable table, ref SequenceReader<byte> bytes)
    {
        var (sessions, streams) = (table.ById, table.Streams);
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var name = new StreamName(ReadText(ref bytes));
            var id = new SessionId(ReadNumber(ref bytes));
            var applied = ReadNumber(ref bytes);
            var lastCommand = (applied & FingerprintFollows) == 0 ? 0 : ReadFixed(ref bytes);
            streams = streams.AddOrUpdate(name, new NamedStream(id, (long)(applied & ~FingerprintFollows)) { LastCommand = lastCommand });
            if (sessions.ContainsKey(id)) sessions = sessions.SetItem(id, sessions[id] with { Stream = name });
        }

        return new(sessions) { Streams = streams };
    }

    private static void WriteSession(IBufferWriter<byte> writer, StoredOutcomeFormat outcomes, StoredSession session)
    {
        WriteNumber(writer, session.LastUsedIndex.Value);
        WriteNumber(writer, (ulong)session.Lifetime.Ticks);
        WriteNumber(writer, session.LastUsedTime.Match(time => (ulong)time.Ticks, NoTime));
        WriteNumber(writer, session.NextSequence.IfNone(0));
        WriteNumber(writer, session.Results.FirstUnanswered);
        var results = session.Results.ToSortedArray();
        WriteNumber(writer, (ulong)results.Length);
        foreach (var (sequence, outcome) in results)
        {
            WriteNumber(writer, sequence);
            outcomes.Write(writer, outcome);
        }
    }

    private static StoredSession ReadSession(StoredOutcomeFormat outcomes, ref SequenceReader<byte> bytes)
    {
        var lastUsedIndex = new LogIndex(ReadNumber(ref bytes));
        var lifetime = new TimeSpan((long)ReadNumber(ref bytes));
        var lastUsedTime = ReadNumber(ref bytes);
        var nextSequence = ReadNumber(ref bytes);
        var results = SessionResults.Empty.RemoveBelow(below: ReadNumber(ref bytes));
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var sequence = ReadNumber(ref bytes);
            Require(
                sequence >= results.FirstUnanswered && results.Find(sequence).IsNone,
                "a session has one result per sequence number, and none that the client has received");
            results = results.Add(sequence, outcomes.Read(ref bytes));
        }

        return new(lastUsedIndex, results)
        {
            Lifetime = lifetime,
            LastUsedTime = lastUsedTime == NoTime ? None : Some(new TimeSpan((long)lastUsedTime)),
            NextSequence = nextSequence == 0 ? None : Some(nextSequence),
        };
    }
}
