using System.Buffers;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft.Protocol;

/// <summary>Writes the replicated state as the bytes of a snapshot, and reads it.</summary>
/// <remarks>
/// All numbers have 8 bytes, little-endian; times are in units of 100 ns; a block is a length and as many bytes.
/// <code>
/// version, last applied index
/// feature level, elapsed time, wall clock, end of the repetitions of forgotten idempotency keys, number of keys
/// for each key:      upper and lower half of the hash, expiration time, end of its repetitions, outcome
/// number of sessions
/// for each session:  id, last used index, lifetime, last used time (-1 if its lifetime has not begun),
///                    next sequence number (0 unless it is ordered), first unanswered one, number of outcomes
///   for each of these: sequence number, outcome
/// a block with the state machine's state
/// </code>
/// <see cref="StoredOutcomeFormat{TResult}"/> describes an outcome.
/// </remarks>
internal static class ReplicatedStateFormat
{
    private const ulong Version = 5;
    private const ulong NoTime = ulong.MaxValue;

    /// <summary>Writes a snapshot. It leaves out results that cannot be written.</summary>
    /// <param name="verifyState">Receives the state with its bytes, before they are written. They never change.</param>
    /// <param name="verifyResult">Receives each result with its bytes, which are valid only during the call. Throws to drop it.</param>
    /// <returns>The results that were left out.</returns>
    public static Option<DroppedResults> Write<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> replica, IBufferWriter<byte> writer,
        Action<TState, ReadOnlyMemory<byte>>? verifyState = null, Action<TResult, ReadOnlyMemory<byte>>? verifyResult = null)
    {
        var state = new ArrayBufferWriter<byte>();
        stateMachine.StateSerializer.Serialize(replica.State, state);
        verifyState?.Invoke(replica.State, state.WrittenMemory);

        // A snapshot is read into one array. Results get half of what the state leaves; the keys and sessions themselves need room, too.
        var outcomes = new StoredOutcomeFormat<TResult>(stateMachine.ResultSerializer, stateMachine.MinFeatureLevel, verifyResult)
        {
            FreeBytes = (System.Array.MaxLength - state.WrittenCount) / 2,
        };
        WriteNumber(writer, Version);
        WriteNumber(writer, replica.LastApplied.Value);
        WriteNumber(writer, (ulong)replica.FeatureLevel);
        WriteNumber(writer, (ulong)replica.ElapsedTime.Ticks);
        WriteNumber(writer, (ulong)replica.WallClock.UtcTicks);

        WriteNumber(writer, (ulong)replica.KeyedResults.ForgottenUntil.Ticks);
        WriteNumber(writer, (ulong)replica.KeyedResults.ByKey.Count);
        foreach (var (expiresAt, key, repeatsEnd) in replica.KeyedResults.Expirations)
        {
            WriteNumber(writer, (ulong)(key >> 64));
            WriteNumber(writer, unchecked((ulong)key));
            WriteNumber(writer, (ulong)expiresAt.Ticks);
            WriteNumber(writer, (ulong)repeatsEnd.Ticks);
            outcomes.Write(writer, replica.KeyedResults.ByKey[key]);
        }

        WriteNumber(writer, (ulong)replica.Sessions.ById.Count);
        foreach (var (id, session) in replica.Sessions.ById)
        {
            WriteNumber(writer, id.Value);
            WriteSession(writer, outcomes, session);
        }

        WriteBlock(writer, state.WrittenSpan);
        return outcomes.Dropped;
    }

    /// <summary>Reads a snapshot. It drops results that cannot be read.</summary>
    /// <exception cref="InvariantViolationException">The bytes are not a complete snapshot of a known version.</exception>
    /// <exception cref="NotSupportedException">The state machine does not support the snapshot's feature level.</exception>
    public static ReplicatedState<TState, TResult> Read<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReadOnlyMemory<byte> bytes) => Read(stateMachine, bytes, out _);

    /// <summary>The same as the other overload, and says which results it has dropped.</summary>
    public static ReplicatedState<TState, TResult> Read<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReadOnlyMemory<byte> bytes, out Option<DroppedResults> dropped)
    {
        var version = ReadNumber(ref bytes);
        Require(version == Version, $"a snapshot has format {Version}; this one has {version}, and needs another version of RxRaft");
        var lastApplied = new LogIndex(ReadNumber(ref bytes));
        var level = (int)ReadNumber(ref bytes);
        var elapsed = new TimeSpan((long)ReadNumber(ref bytes));
        var wallClock = ReadNumber(ref bytes);
        Require(wallClock <= (ulong)DateTimeOffset.MaxValue.UtcTicks, "the wall clock of a snapshot is a date");
        stateMachine.RequireFeatureLevel(level);

        var outcomes = new StoredOutcomeFormat<TResult>(stateMachine.ResultSerializer, stateMachine.MinFeatureLevel);
        var keyed = KeyedResults<TResult>.Empty with { ForgottenUntil = new((long)ReadNumber(ref bytes)) };
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var key = new UInt128(ReadNumber(ref bytes), ReadNumber(ref bytes));
            var expiration = new KeyExpiration(new((long)ReadNumber(ref bytes)), key, RepeatsEnd: new((long)ReadNumber(ref bytes)));
            keyed = keyed.Add(expiration, outcomes.Read(ref bytes));
        }

        var sessions = Map<SessionId, Session<TResult>>();
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var id = new SessionId(ReadNumber(ref bytes));
            sessions = sessions.Add(id, ReadSession(outcomes, ref bytes));
        }

        var state = stateMachine.StateSerializer.Deserialize(ReadBlock(ref bytes));
        Require(bytes.IsEmpty, "a snapshot has no bytes after the state");
        dropped = outcomes.Dropped;
        return new(lastApplied, state, new(sessions))
        {
            FeatureLevel = level,
            ElapsedTime = elapsed,
            WallClock = new((long)wallClock, TimeSpan.Zero),
            KeyedResults = keyed,
        };
    }

    private static void WriteSession<TResult>(IBufferWriter<byte> writer, StoredOutcomeFormat<TResult> outcomes, Session<TResult> session)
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

    private static Session<TResult> ReadSession<TResult>(StoredOutcomeFormat<TResult> outcomes, ref ReadOnlyMemory<byte> bytes)
    {
        var lastUsedIndex = new LogIndex(ReadNumber(ref bytes));
        var lifetime = new TimeSpan((long)ReadNumber(ref bytes));
        var lastUsedTime = ReadNumber(ref bytes);
        var nextSequence = ReadNumber(ref bytes);
        var results = SessionResults<TResult>.Empty.RemoveBelow(below: ReadNumber(ref bytes));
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
