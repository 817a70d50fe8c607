namespace RxRaft.Protocol;

/// <summary>The pending requests of a follower's clients that need the leader.</summary>
/// <param name="Proposals">
/// The forwarded proposals, each with its deadline. A proposal that is not applied by then ends with
/// <see cref="RequestOutcome.Unknown"/>.
/// </param>
/// <param name="ActiveReadRound">The round and deadline of the ReadIndex request for <paramref name="ActiveReads"/>.</param>
/// <param name="ActiveReads">The reads that wait for the reply to the current ReadIndex request.</param>
/// <param name="QueuedReads">The reads that arrived later and wait for the next ReadIndex request.</param>
/// <param name="ConfirmedReads">The reads that wait until an index is committed on this node.</param>
/// <remarks>All of them end when the leader changes.</remarks>
[Experimental("RXRAFT001")]
public sealed record ForwardedRequests(
    Map<Ascending<RequestId>, RequestId, MonotonicTime> Proposals,
    Option<(Round Round, MonotonicTime Deadline)> ActiveReadRound,
    Seq<RequestId> ActiveReads,
    Seq<RequestId> QueuedReads,
    Seq<(LogIndex Index, Seq<RequestId> Requests)> ConfirmedReads)
{
    /// <summary>No requests.</summary>
    public static readonly ForwardedRequests Empty = new([], None, [], [], []);

    /// <summary>
    /// A request to transfer leadership that this node received as leader, and the target. The node has stepped down for a
    /// term that the target may win, and waits to see whether it does.
    /// </summary>
    public Option<(RequestId Request, NodeId Target)> UnresolvedTransfer { get; init; }

    /// <summary>Removes a proposal, if it is pending.</summary>
    internal ForwardedRequests RemoveProposal(RequestId request) =>
        Proposals.ContainsKey(request) ? this with { Proposals = Proposals.Remove(request) } : this;

    /// <summary>Removes the proposals among newly committed entries, because the state machine completes them.</summary>
    internal ForwardedRequests RemoveCommitted(LogEntries entries) => Proposals.IsEmpty
        ? this
        : entries.Fold(this, (remaining, entry) => entry.Payload.RequestId.Match(remaining.RemoveProposal, remaining));
}
