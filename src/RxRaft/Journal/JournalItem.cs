namespace RxRaft.Recording;

/// <summary>The kind of a <see cref="JournalItem"/>.</summary>
internal enum JournalItemKind
{
    /// <summary>The node has started.</summary>
    Begin,

    /// <summary>The node has processed an input.</summary>
    Step,

    /// <summary>Steps were dropped. Recording continues from the given state.</summary>
    Resume,

    /// <summary>The node has stopped.</summary>
    End,
}

/// <summary>An event of a node that is waiting to be written to its journal.</summary>
/// <param name="Kind">The kind of the event.</param>
/// <param name="Input">The input, for a step.</param>
/// <param name="State">The state after the event; null if a step halted the node, and for <see cref="JournalItemKind.End"/>.</param>
/// <param name="DroppedSteps">The number of steps that were dropped before.</param>
/// <param name="Weight">How much the event counts towards <see cref="JournalOptions.MaxQueuedInputs"/>.</param>
internal readonly record struct JournalItem(
    JournalItemKind Kind, Input? Input, NodeState? State, long DroppedSteps, int Weight)
{
    private const int BytesPerWeightUnit = 1_024;

    /// <summary>The wall-clock time at which the node's clock showed zero, in ticks since 1970.</summary>
    public long StartTime { get; init; }

    /// <summary>Returns how much an input counts while it is waiting: 1, and 1 more for each entry, request and KiB in it.</summary>
    public static int GetWeight(Input input) => input switch
    {
        Input.Receive(_, RaftMessage.AppendEntries append) => 1 + GetWeight(append.Entries.Count, append.Entries.Size),
        Input.Receive(_, RaftMessage.Forward forward) => 1 + forward.Proposals.Sum(GetWeight),
        Input.Receive(_, RaftMessage.InstallSnapshot chunk) => 1 + chunk.Data.Length / BytesPerWeightUnit,
        Input.Propose(var proposals) => 1 + proposals.Sum(GetWeight),
        Input.Read(var requests) => 1 + requests.Count,
        _ => 1,
    };

    private static int GetWeight(Proposal proposal) =>
        GetWeight(proposal.Count, proposal.Payload.Size + (proposal.Packed?.Bytes.Length ?? 0));

    private static int GetWeight(int count, long bytes) => count + (int)(bytes / BytesPerWeightUnit);
}
