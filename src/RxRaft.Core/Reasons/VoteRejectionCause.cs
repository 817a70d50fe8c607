namespace RxRaft.Protocol;

/// <summary>The reason why a node rejects a vote request or pre-vote request.</summary>
[Experimental("RXRAFT001")]
public closed record VoteRejectionCause
{
    /// <summary>The candidate's term is older than the current term (§3.4).</summary>
    public sealed record StaleTerm(Term CurrentTerm) : VoteRejectionCause;

    /// <summary>The node has voted for another candidate in this term (§3.4).</summary>
    public sealed record AlreadyVoted(NodeId Candidate) : VoteRejectionCause;

    /// <summary>The candidate's log is less up-to-date than the node's own log (§3.6.1).</summary>
    public sealed record LogBehind(LogPosition CandidateLog, LogPosition OwnLog) : VoteRejectionCause;

    /// <summary>Both nodes have lost the leader and have equal logs, and this node has the lower id. Only for early pre-votes.</summary>
    public sealed record LowerIdPreferred(NodeId Preferred) : VoteRejectionCause;

    /// <summary>The node is the leader, or has received a message from one within the minimum election timeout (§4.2.3).</summary>
    public sealed record LeaderAlive(Option<NodeId> Leader, TimeSpan TimeSinceContact) : VoteRejectionCause;

    /// <summary>
    /// The node started less than the minimum election timeout ago. It may have received a message from a leader just before.
    /// </summary>
    public sealed record JustStarted(TimeSpan TimeSinceStart) : VoteRejectionCause;

    /// <summary>
    /// The node has never joined a cluster. If its storage was lost, it may have voted in this term already.
    /// </summary>
    public sealed record NeverJoined : VoteRejectionCause;

    /// <inheritdoc/>
    public sealed override string ToString() => ReasonText.Format(this);
}
