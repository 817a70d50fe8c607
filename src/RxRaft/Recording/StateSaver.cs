using Google.Protobuf;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Recording;

/// <summary>Encodes the states of a node between the checkpoints of a journal, so that a viewer can jump to any step.</summary>
/// <param name="checkpointLog">The log in the last checkpoint.</param>
/// <remarks>The cost does not grow with the log: each entry is encoded at most once, and without the bytes of its command.</remarks>
internal sealed class StateSaver(RaftLog checkpointLog)
{
    private const int MinSteps = 1_000;
    private const int MinBytesPerStateByte = 10;            // a state with many pending requests is saved less often

    private RaftLog previousLog = checkpointLog;
    private int steps;
    private long nextOffset;

    /// <summary>Counts a step, and returns the state after it if one is due.</summary>
    /// <param name="state">The state after the step.</param>
    /// <param name="offset">The number of bytes in the file so far.</param>
    public Journals.SavedState? SaveIfDue(NodeState state, long offset)
    {
        if (++steps < MinSteps || offset < nextOffset) return null;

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
        var saved = new Journals.SavedState
        {
            State = TreeCodec.Write(state).ToByteString(),
            KeptThrough = keptThrough.Value,
            Entries = new(),
        };
        saved.CommandBytes = (ulong)PayloadWriter.WritePayloads(saved.Entries, log.EntriesAfter(keptThrough));
        (previousLog, steps) = (log, 0);
        return saved;
    }
}
