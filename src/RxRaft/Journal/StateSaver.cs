using System.Linq;
using System.Numerics;
using Google.Protobuf;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Recording;

/// <summary>Encodes the states of a node between the checkpoints of a journal, so that a viewer can jump to any step.</summary>
/// <param name="checkpointLog">The log in the last checkpoint.</param>
/// <remarks>
/// The cost does not grow with the log: each entry is encoded at most once, and without the bytes of its command. A state is saved
/// when the wall clock passes a multiple of a power of two. So all nodes save at the same moments, a busier node also between them,
/// and a viewer can show the whole cluster there without a replay.
/// </remarks>
internal sealed class StateSaver(RaftLog checkpointLog)
{
    private const int MinSteps = 700;
    private const int MaxSteps = 2 * MinSteps;              // when the load rises, or the clock is set back
    private const int MinBytesPerStateByte = 10;            // a state with many pending requests is saved less often

    private RaftLog previousLog = checkpointLog;
    private int steps;
    private long nextOffset;
    private long firstTime;                                 // of the first step after the last saved state
    private long dueTime;

    /// <summary>Counts a step, and returns the state after it if one is due.</summary>
    /// <param name="state">The state after the step.</param>
    /// <param name="offset">The number of bytes in the file so far.</param>
    /// <param name="time">The time of the step, in ticks of a clock that all nodes share.</param>
    public Journals.SavedState? SaveIfDue(NodeState state, long offset, long time)
    {
        if (++steps == 1) firstTime = time;
        if (steps == MinSteps) dueTime = (time | (long)(BitOperations.RoundUpToPowerOf2((ulong)Math.Max(1, time - firstTime)) - 1)) + 1;
        if (steps < MinSteps || (steps < MaxSteps && time < dueTime) || offset < nextOffset) return null;

        var saved = Save(state);
        nextOffset = offset + (long)MinBytesPerStateByte * saved.State.Length;
        return saved;
    }

    /// <summary>Encodes a state. The caller must write it, because the next one refers to it.</summary>
    public Journals.SavedState Save(NodeState state)
    {
        var log = state.Log;
        var keptThrough = log.Base.Index < previousLog.Base.Index
            ? log.Base.Index
            : LogIndex.Max(log.FindLastCommonIndex(previousLog), log.Base.Index);
        var entries = new ByteWriter();
        entries.WriteEntries(ReplaceCommands(log.EntriesAfter(keptThrough)));
        (previousLog, steps) = (log, 0);
        return new()
        {
            State = UnsafeByteOperations.UnsafeWrap(JournalJson.Write(state)),
            KeptThrough = keptThrough.Value,
            Entries = UnsafeByteOperations.UnsafeWrap(entries.WrittenMemory),
        };
    }

    /// <summary>Decodes the entries of a saved state. Their commands consist of zeros.</summary>
    /// <param name="maxCommandBytes">Limits the memory that a damaged state can take.</param>
    /// <exception cref="InvalidFrameException">The entries are invalid.</exception>
    public static LogEntries ReadEntries(Journals.SavedState state, int maxCommandBytes)
    {
        var zeros = System.Array.Empty<byte>();
        var entries = new ByteReader(state.Entries.Memory).ReadEntries(after: new(state.KeptThrough));
        return [.. entries.Select(entry => entry.Payload is Payload.Command command ? entry with { Payload = Expand(command) } : entry)];

        Payload.Command Expand(Payload.Command command)
        {
            var length = command.Bytes.Length == sizeof(int) ? BitConverter.ToInt32(command.Bytes.Span) : -1;
            if (length < 0 || length > maxCommandBytes) throw new InvalidFrameException("a saved command has an invalid length");

            if (length > zeros.Length) zeros = new byte[Math.Clamp(2L * zeros.Length, length, maxCommandBytes)];
            return command with { Bytes = zeros.AsMemory(0, length) };
        }
    }

    /// <summary>Replaces the bytes of each command by their length. Packed commands stay packed, because there can be very many.</summary>
    private static LogEntries ReplaceCommands(LogEntries entries)
    {
        var runs = new EntryRun[entries.RunCount];
        for (var i = 0; i < runs.Length; i++)
        {
            var (first, packed) = entries.GetRun(i);
            if (first.Payload is Payload.Command command)
                first = first with { Payload = command with { Bytes = BitConverter.GetBytes(command.Bytes.Length) } };
            runs[i] = new(first, packed is null ? null : ReplaceCommands(packed));
        }

        return new(runs.AsSeq(), entries.Count);
    }

    private static PackedCommands ReplaceCommands(PackedCommands packed)
    {
        var (lengths, boundaries) = (new byte[packed.Count * sizeof(int)], new int[packed.Count + 1]);
        for (var i = 0; i < packed.Count; i++)
        {
            BitConverter.TryWriteBytes(lengths.AsSpan(boundaries[i]), packed[i].Length);
            boundaries[i + 1] = boundaries[i] + sizeof(int);
        }

        return new(lengths, boundaries, packed.Keys);
    }
}
