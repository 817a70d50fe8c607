using System.Buffers;
using System.Buffers.Binary;

namespace RxRaft.Protocol;

/// <summary>Writes the replicated state as the bytes of a snapshot, and reads it.</summary>
/// <remarks>
/// Format version 1. All numbers have 8 bytes, little-endian:
/// <code>
/// version, last applied index, number of sessions
/// for each session:  id, last used index, first unanswered sequence number, number of results
///   for each result: sequence number, length, bytes
/// length and bytes of the state machine's state
/// </code>
/// </remarks>
internal static class ReplicatedStateFormat
{
    private const ulong Version = 1;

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
        WriteNumber(writer, (ulong)replica.Sessions.ById.Count);
        foreach (var (id, session) in replica.Sessions.ById)
        {
            WriteNumber(writer, id.Value);
            WriteNumber(writer, session.LastUsedIndex.Value);
            WriteNumber(writer, session.Results.FirstUnanswered);
            var results = session.Results.ToSortedArray();
            WriteNumber(writer, (ulong)results.Length);
            foreach (var (sequence, outcome) in results)
            {
                WriteNumber(writer, sequence);
                WriteBlock(writer, buffer, stateMachine.ResultSerializer, outcome.Result, verifyResult);
            }
        }

        WriteBlock(writer, buffer, stateMachine.StateSerializer, replica.State, verifyState);
    }

    /// <exception cref="InvariantViolationException">The bytes are not a complete snapshot of this format version.</exception>
    public static ReplicatedState<TState, TResult> Read<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReadOnlyMemory<byte> bytes)
    {
        var version = ReadNumber(ref bytes);
        Require(version == Version, $"the format version of a snapshot is {Version}");
        var lastApplied = new LogIndex(ReadNumber(ref bytes));
        var sessions = Map<SessionId, Session<TResult>>();
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var id = new SessionId(ReadNumber(ref bytes));
            sessions = sessions.Add(id, ReadSession(stateMachine.ResultSerializer, ref bytes));
        }

        var state = stateMachine.StateSerializer.Deserialize(ReadBlock(ref bytes));
        Require(bytes.IsEmpty, "a snapshot has no bytes after the state");
        return new(lastApplied, state, new(sessions));
    }

    private static Session<TResult> ReadSession<TResult>(
        ISerializer<TResult> serializer, ref ReadOnlyMemory<byte> bytes)
    {
        var lastUsedIndex = new LogIndex(ReadNumber(ref bytes));
        var results = SessionResults<TResult>.Empty.RemoveBelow(below: ReadNumber(ref bytes));
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var sequence = ReadNumber(ref bytes);
            Require(
                sequence >= results.FirstUnanswered && results.Find(sequence).IsNone,
                "a session has one result per sequence number, and none that the client has received");
            results = results.Add(sequence, new(serializer.Deserialize(ReadBlock(ref bytes))));
        }

        return new(lastUsedIndex, results);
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
