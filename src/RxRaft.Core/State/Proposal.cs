namespace RxRaft.Protocol;

/// <summary>A client's request to append an entry to the log.</summary>
/// <param name="Payload">A payload with a <see cref="Payload.RequestId"/>, such as a <see cref="Payload.Command"/>.</param>
[Experimental("RXRAFT001")]
public readonly record struct Proposal(Payload Payload)
{
    /// <summary>The id of the request.</summary>
    /// <exception cref="InvariantViolationException">The payload is of another kind.</exception>
    public RequestId Request => Payload.RequestId.Case is RequestId request
        ? request
        : throw new InvariantViolationException("a client proposes only commands, new sessions and claims of streams");

    /// <summary>More commands, proposed right after this one. Only in <see cref="Input.Propose"/>, never in a message or a state.</summary>
    internal PackedCommands? Packed { get; init; }

    /// <summary>The number of entries that the proposal needs.</summary>
    internal int Count => 1 + (Packed?.Count ?? 0);

    /// <summary>Returns a proposal for each command.</summary>
    internal static Seq<Proposal> Unpack(Seq<Proposal> proposals)
    {
        var count = proposals.Fold(0, static (sum, proposal) => sum + proposal.Count);
        if (count == proposals.Count) return proposals;

        var (unpacked, next) = (new Proposal[count], 0);
        foreach (var proposal in proposals)
        {
            unpacked[next++] = new(proposal.Payload);
            for (var i = 0; i < proposal.Packed?.Count; i++) unpacked[next++] = new(proposal.Packed.Unpack(proposal.Payload, i));
        }
        return unpacked.AsSeq();
    }
}
