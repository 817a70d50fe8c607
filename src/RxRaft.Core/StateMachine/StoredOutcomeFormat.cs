using System.Buffers;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft.Protocol;

/// <summary>Writes or reads the stored outcomes of one snapshot, and drops each result that fails. Not thread-safe.</summary>
/// <param name="serializer">Converts the results.</param>
/// <param name="minFeatureLevel">The lowest level whose results the program knows.</param>
/// <param name="verify">Throws unless a result is read back from its bytes. They are valid only during the call.</param>
/// <remarks>
/// <para>
/// §6.3. A result only answers a repeated request, so it must never cost a snapshot or a start. What matters is the record that its
/// command was applied. That stays, as <see cref="RequestOutcome{TResult}.ResultLost"/>, so nodes that drop different results still apply
/// the same commands.
/// </para>
/// <para>
/// An outcome is 0, for a lost result; or 1 and blocks with the type and message of an exception; or 2, the cause of a rejection and a
/// block with its reason; or 2 plus the feature level, and a block with the result. Texts are in UTF-8.
/// </para>
/// </remarks>
internal sealed class StoredOutcomeFormat(
    ISerializer<RaftResult> serializer, int minFeatureLevel, Action<RaftResult, ReadOnlyMemory<byte>>? verify = null)
{
    /// <summary>The largest result that is kept. The limit also ends a lazy result that never ends.</summary>
    public const int MaxResultBytes = 16 << 20;

    private const ulong LostMarker = 0, FailedMarker = 1, RejectedMarker = 2;

    private static readonly RequestOutcome<RaftResult> Lost = new RequestOutcome<RaftResult>.ResultLost(
        "an operator has erased it, or it did not survive a snapshot or an upgrade, and a warning in the log of a node says why");

    private readonly LimitedBuffer buffer = new();

    /// <summary>The results that were dropped so far.</summary>
    public Option<DroppedResults> Dropped { get; private set; }

    /// <summary>Returns an outcome without the application's data. It still says whether the command was applied.</summary>
    public static RequestOutcome<RaftResult> Erase(RequestOutcome<RaftResult> outcome) =>
        outcome.IsApplied ? Lost
        : outcome is RequestOutcome<RaftResult>.Failed failed ? failed with { Message = "An operator has erased the message" }
        : outcome;

    public void Write(IBufferWriter<byte> writer, RequestOutcome<RaftResult> outcome) => Write(writer, results: writer, outcome);

    /// <summary>Writes an outcome in two parts: the bytes of its result, and a header with everything else.</summary>
    public void Write(IBufferWriter<byte> writer, IBufferWriter<byte> results, RequestOutcome<RaftResult> outcome)
    {
        if (outcome is RequestOutcome<RaftResult>.Failed(var type, var message))
        {
            WriteNumber(writer, FailedMarker);
            WriteText(writer, type);
            WriteText(writer, message);
        }
        else if (outcome is RequestOutcome<RaftResult>.Rejected(var cause, var reason))
        {
            WriteNumber(writer, RejectedMarker);
            WriteNumber(writer, (ulong)cause);
            WriteText(writer, reason);
        }
        else if (outcome is RequestOutcome<RaftResult>.Applied applied && TrySerialize(applied.Result))
        {
            WriteNumber(writer, RejectedMarker + (ulong)applied.FeatureLevel);
            WriteNumber(writer, (ulong)buffer.Written.Length);
            results.Write(buffer.Written.Span);
        }
        else
        {
            WriteNumber(writer, LostMarker);
        }
    }

    public RequestOutcome<RaftResult> Read(ref SequenceReader<byte> bytes) => Read(ref bytes, results: ref bytes);

    /// <summary>Reads an outcome whose result was written separately.</summary>
    public RequestOutcome<RaftResult> Read(ref SequenceReader<byte> bytes, ref SequenceReader<byte> results)
    {
        var first = ReadNumber(ref bytes);
        if (first == LostMarker) return Lost;
        if (first == FailedMarker) return new RequestOutcome<RaftResult>.Failed(ReadText(ref bytes), ReadText(ref bytes));
        if (first == RejectedMarker)
            return new RequestOutcome<RaftResult>.Rejected((RejectionCause)ReadNumber(ref bytes), ReadText(ref bytes));

        var length = ReadNumber(ref bytes);
        return Deserialize(level: (int)(first - RejectedMarker), ReadBytes(ref results, length));
    }

    private bool TrySerialize(RaftResult result)
    {
        try
        {
            Serialize(result);
            verify?.Invoke(result, buffer.Written);
            return true;
        }
        catch (Exception failure)
        {
            CountDropped(failure);
            return false;
        }
    }

    private RequestOutcome<RaftResult> Deserialize(int level, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var result = serializer.Deserialize(bytes);

            // The program no longer knows the results of this level, and may read one as something else without an error.
            if (level < minFeatureLevel && !Serialize(result).Span.SequenceEqual(bytes.Span))
                throw LoggableMessages.Mark(new NotSupportedException(TextFormat.Invariant(
                    $"it is of feature level {level}, below MinFeatureLevel, and this version reads it as another value")));

            return new RequestOutcome<RaftResult>.Applied(result) { FeatureLevel = level };
        }
        catch (Exception failure)
        {
            CountDropped(failure);
            return Lost;
        }
    }

    private ReadOnlyMemory<byte> Serialize(RaftResult result)
    {
        buffer.Clear();
        serializer.Serialize(result, buffer);
        return buffer.Written;
    }

    private void CountDropped(Exception failure) =>
        Dropped = Dropped.Match(earlier => earlier with { Count = earlier.Count + 1 }, () => new DroppedResults(1, failure));

    private sealed class LimitedBuffer : IBufferWriter<byte>
    {
        private readonly ArrayBufferWriter<byte> bytes = new();

        public ReadOnlyMemory<byte> Written => bytes.WrittenMemory;

        public void Clear() => bytes.ResetWrittenCount();

        public void Advance(int count)
        {
            if ((long)bytes.WrittenCount + count > MaxResultBytes)
                throw LoggableMessages.Mark(
                    new InvalidOperationException(TextFormat.Invariant($"it has more than {MaxResultBytes} bytes: return less")));
            bytes.Advance(count);
        }

        public Memory<byte> GetMemory(int sizeHint = 0) => bytes.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => bytes.GetSpan(sizeHint);
    }
}

/// <summary>The results that one snapshot has lost when it was written or read.</summary>
/// <param name="Count">Their number, above 0.</param>
/// <param name="FirstFailure">Why the first one was dropped.</param>
internal sealed record DroppedResults(int Count, Exception FirstFailure);
