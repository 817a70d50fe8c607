using System.Buffers;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft.Protocol;

/// <summary>Writes and reads all that a snapshot stores about idempotency keys.</summary>
/// <remarks>
/// <code>
/// end of the repetitions of forgotten keys
/// with starts:      bound of the forgotten keys, latest bound, number of steps; for each step: elapsed time, bound
/// number of queues
/// for each queue:   with starts: 1 if it has fingerprints, otherwise 0
///                   the queue
/// </code>
/// The version of the snapshot says whether it has <see cref="KeyStarts"/>. <see cref="KeyQueueFormat"/> describes a queue.
/// </remarks>
internal static class KeyedResultsFormat
{
    public static void Write(IBufferWriter<byte> writer, StoredOutcomeFormat outcomes, KeyedResults keys)
    {
        WriteNumber(writer, (ulong)keys.ForgottenUntil.Ticks);
        if (keys.Starts is { } starts) WriteStarts(writer, starts);
        WriteNumber(writer, (ulong)keys.Queues.Count);
        foreach (var queue in keys.Queues)
        {
            if (keys.Starts is not null) WriteNumber(writer, queue.HasFingerprints ? 1UL : 0);
            KeyQueueFormat.Write(writer, outcomes, queue);
        }
    }

    public static KeyedResults Read(StoredOutcomeFormat outcomes, ref SequenceReader<byte> bytes, bool hasStarts)
    {
        var keys = KeyedResults.Empty with { ForgottenUntil = new((long)ReadNumber(ref bytes)) };
        if (hasStarts) keys = keys with { Starts = ReadStarts(ref bytes) };
        for (var count = ReadNumber(ref bytes); count > 0; count--)
        {
            var hasFingerprints = hasStarts && ReadNumber(ref bytes) != 0;
            keys = keys with { Queues = keys.Queues.Add(KeyQueueFormat.Read(outcomes, ref bytes, hasFingerprints)) };
        }

        return keys;
    }

    private static void WriteStarts(IBufferWriter<byte> writer, KeyStarts starts)
    {
        WriteNumber(writer, (ulong)starts.Forgotten);
        WriteNumber(writer, (ulong)starts.Latest);
        WriteNumber(writer, (ulong)starts.Steps.Count);
        foreach (var step in starts.Steps)
        {
            WriteNumber(writer, (ulong)step.From.Ticks);
            WriteNumber(writer, (ulong)step.Bound);
        }
    }

    private static KeyStarts ReadStarts(ref SequenceReader<byte> bytes)
    {
        var (forgotten, latest) = ((long)ReadNumber(ref bytes), (long)ReadNumber(ref bytes));
        var steps = Lst<KeyStarts.Step>.Empty;
        for (var count = ReadNumber(ref bytes); count > 0; count--)
            steps = steps.Add(new(From: new((long)ReadNumber(ref bytes)), Bound: (long)ReadNumber(ref bytes)));
        return new(forgotten, latest, steps);
    }
}
