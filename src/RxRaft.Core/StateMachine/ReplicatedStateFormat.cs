using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace RxRaft.Protocol;

/// <summary>Writes the replicated state as the bytes of a snapshot, and reads it.</summary>
/// <remarks>
/// All numbers have 8 bytes, little-endian; times are in units of 100 ns; a block is a length and as many bytes.
/// <code>
/// version, last applied index
/// feature level, elapsed time, number of idempotency keys
/// for each key:      upper and lower half of the hash, expiration time, outcome
/// number of sessions
/// for each session:  id, last used index, next sequence number (0 unless it is ordered), first unanswered one, number of outcomes
///   for each of these: sequence number, outcome
/// a block with the state machine's state
/// </code>
/// An outcome is a block with the result; or -1 and blocks with the type and message of an exception; or -2, the cause of a rejection
/// and a block with its reason. Texts are in UTF-8.
/// </remarks>
internal static class ReplicatedStateFormat
{
    private const ulong Version = 4;
    private const ulong FailedMarker = ulong.MaxValue, RejectedMarker = ulong.MaxValue - 1;

    /// <summary>Writes a snapshot.</summary>
    /// <param name="verifyState">Receives the state with its bytes, before they are written. They never change.</param>
    /// <param name="verifyResult">Receives each result with its bytes, which are valid only during the call.</param>
    public static void Write<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> replica, IBufferWriter<byte> writer,
        Action<TState, ReadOnlyMemory<byte>>? verifyState = null, Action<TResult, ReadOnlyMemory<byte>>? verifyResult = null)
    {
        var buffer = new ArrayBufferWriter<byte>();
        WriteNumber(writer, Version);
        WriteNumber(writer, replica.LastApplied.Value);
        WriteNumber(writer, (ulong)replica.FeatureLevel);
        WriteNumber(writer, (ulong)replica.ElapsedTime.Ticks);

        WriteNumber(writer, (ulong)replica.KeyedResults.ByKey.Count);
        foreach (var (expiresAt, key) in replica.KeyedResults.Expirations)
        {
            WriteNumber(writer, (ulong)(key >> 64));
            WriteNumber(writer, unchecked((ulong)key));
            WriteNumber(writer, (ulong)expiresAt.Ticks);
            WriteOutcome(writer, buffer, stateMachine.ResultSerializer, replica.KeyedResults.ByKey[key], verifyResult);
        }

        WriteNumber(writer, (ulong)replica.Sessions.ById.Count);
        foreach (var (id, session) in replica.Sessions.ById)
        {
            WriteNumber(writer, id.Value);
            WriteNumber(writer, session.LastUsedIndex.Value);
            WriteNumber(writer, session.NextSequence.IfNone(0));
            WriteNumber(writer, session.Results.FirstUnanswered);
            var results = session.Results.ToSortedArray();
            WriteNumber(writer, (ulong)results.Length);
            foreach (var (sequence, outcome) in results)
            {
                WriteNumber(writer, sequence);
                WriteOutcome(writer, buffer, stateMachine.ResultSerializer, outcome, verifyResult);
            }
        }

        WriteBlock(writer, buffer, stateMachine.StateSerializer, replica.State, verifyState);
    }

    /// <exception cref="InvariantViolationException">The bytes are not a complete snapshot of a known version.</exception>
    /// <exception cref="NotSupportedException">The state machine does not support the snapshot's feature level.</exception>
    public static ReplicatedState<TState, TResult> Read<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReadOnlyMemory<byte> bytes)
    {
        var version = ReadNumber(ref bytes);
        Require(version == Version, $"a snapshot has format {Version}; this one has {version}, and needs another version of RxRaft");
        var lastApplied = new LogIndex(ReadNumber(ref bytes));
        var level = (int)ReadNumber(ref bytes);
        var elapsed = new TimeSpan((long)ReadNumber(ref bytes));
        stateMachine.RequireFeatureLevel(level);

        var keyed = KeyedResults<TResult>.Empty;
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var key = new UInt128(ReadNumber(ref bytes), ReadNumber(ref bytes));
            keyed = keyed.Add(key, new((long)ReadNumber(ref bytes)), ReadOutcome(stateMachine.ResultSerializer, ref bytes));
        }

        var sessions = Map<SessionId, Session<TResult>>();
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var id = new SessionId(ReadNumber(ref bytes));
            sessions = sessions.Add(id, ReadSession(stateMachine.ResultSerializer, ref bytes));
        }

        var state = stateMachine.StateSerializer.Deserialize(ReadBlock(ref bytes));
        Require(bytes.IsEmpty, "a snapshot has no bytes after the state");
        return new(lastApplied, state, new(sessions)) { FeatureLevel = level, ElapsedTime = elapsed, KeyedResults = keyed };
    }

    private static void WriteOutcome<TResult>(
        IBufferWriter<byte> writer, ArrayBufferWriter<byte> buffer, ISerializer<TResult> serializer, RequestOutcome<TResult> outcome,
        Action<TResult, ReadOnlyMemory<byte>>? verify)
    {
        if (outcome is RequestOutcome<TResult>.Applied(var result))
        {
            WriteBlock(writer, buffer, serializer, result, verify);
        }
        else if (outcome is RequestOutcome<TResult>.Failed(var type, var message))
        {
            WriteNumber(writer, FailedMarker);
            WriteText(writer, type);
            WriteText(writer, message);
        }
        else
        {
            var (cause, reason) = (RequestOutcome<TResult>.Rejected)outcome;
            WriteNumber(writer, RejectedMarker);
            WriteNumber(writer, (ulong)cause);
            WriteText(writer, reason);
        }
    }

    private static void WriteText(IBufferWriter<byte> writer, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        WriteNumber(writer, (ulong)bytes.Length);
        writer.Write(bytes);
    }

    private static RequestOutcome<TResult> ReadOutcome<TResult>(ISerializer<TResult> serializer, ref ReadOnlyMemory<byte> bytes)
    {
        var afterMarker = bytes;
        var marker = ReadNumber(ref afterMarker);
        if (marker < RejectedMarker) return new RequestOutcome<TResult>.Applied(serializer.Deserialize(ReadBlock(ref bytes)));

        bytes = afterMarker;
        return marker == FailedMarker
            ? new RequestOutcome<TResult>.Failed(ReadText(ref bytes), ReadText(ref bytes))
            : new RequestOutcome<TResult>.Rejected((RejectionCause)ReadNumber(ref bytes), ReadText(ref bytes));
    }

    private static string ReadText(ref ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(ReadBlock(ref bytes).Span);

    private static Session<TResult> ReadSession<TResult>(
        ISerializer<TResult> serializer, ref ReadOnlyMemory<byte> bytes)
    {
        var lastUsedIndex = new LogIndex(ReadNumber(ref bytes));
        var nextSequence = ReadNumber(ref bytes);
        var results = SessionResults<TResult>.Empty.RemoveBelow(below: ReadNumber(ref bytes));
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var sequence = ReadNumber(ref bytes);
            Require(
                sequence >= results.FirstUnanswered && results.Find(sequence).IsNone,
                "a session has one result per sequence number, and none that the client has received");
            results = results.Add(sequence, ReadOutcome(serializer, ref bytes));
        }

        return new(lastUsedIndex, results) { NextSequence = nextSequence == 0 ? None : Some(nextSequence) };
    }

    private static void WriteNumber(IBufferWriter<byte> writer, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(writer.GetSpan(sizeof(ulong)), value);
        writer.Advance(sizeof(ulong));
    }

    /// <summary>Writes the length of a serialized value, then its bytes.</summary>
    /// <param name="buffer">Holds the bytes until their length is known. It is reused for all values.</param>
    private static void WriteBlock<T>(
        IBufferWriter<byte> writer, ArrayBufferWriter<byte> buffer, ISerializer<T> serializer, T value,
        Action<T, ReadOnlyMemory<byte>>? verify)
    {
        buffer.Clear();
        serializer.Serialize(value, buffer);
        verify?.Invoke(value, buffer.WrittenMemory);
        WriteNumber(writer, (ulong)buffer.WrittenCount);
        writer.Write(buffer.WrittenSpan);
    }

    private static ulong ReadNumber(ref ReadOnlyMemory<byte> bytes)
    {
        Require(bytes.Length >= sizeof(ulong), "a snapshot is complete");
        var value = BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span);
        bytes = bytes[sizeof(ulong)..];
        return value;
    }

    private static ReadOnlyMemory<byte> ReadBlock(ref ReadOnlyMemory<byte> bytes)
    {
        var length = ReadNumber(ref bytes);
        Require(length <= (ulong)bytes.Length, "a snapshot is complete");
        var block = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return block;
    }
}
