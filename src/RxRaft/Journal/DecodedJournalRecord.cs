using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Recording;

/// <summary>A record that was read from a journal file.</summary>
/// <param name="Offset">The offset of the record in the file, in bytes.</param>
internal closed record DecodedJournalRecord(long Offset)
{
    /// <summary>The state from which the following steps continue.</summary>
    public sealed record Checkpoint(long Offset, Journals.Checkpoint Message, NodeState State) : DecodedJournalRecord(Offset);

    /// <summary>An input, and the checksum of the state after it; none if the input halted the node.</summary>
    public sealed record Step(long Offset, Input Input, Option<uint> StateChecksum) : DecodedJournalRecord(Offset)
    {
        /// <summary>The state after the step, if it was saved.</summary>
        public Journals.SavedState? StateAfter { get; init; }
    }

    /// <summary>A digest of the state after the steps so far.</summary>
    /// <param name="StepNumber">The number of the last step.</param>
    /// <param name="EntriesAfter">The digest covers the log entries after this index.</param>
    /// <param name="Value">The digest.</param>
    /// <param name="IsEnd">Whether the node has stopped.</param>
    public sealed record Digest(long Offset, ulong StepNumber, LogIndex EntriesAfter, ulong Value, bool IsEnd)
        : DecodedJournalRecord(Offset);

    /// <summary>An incomplete record at the end of the file, which is ignored.</summary>
    /// <param name="Length">The number of ignored bytes.</param>
    public sealed record TornEnd(long Offset, long Length) : DecodedJournalRecord(Offset);
}
