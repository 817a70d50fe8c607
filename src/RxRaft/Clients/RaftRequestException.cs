namespace RxRaft;

/// <summary>A request has timed out, or has failed in a way that the node cannot retry.</summary>
/// <param name="outcome">The outcome of the request.</param>
public sealed class RaftRequestException(RequestOutcome outcome) : Exception(CreateMessage(outcome))
{
    /// <summary>
    /// The outcome. <see cref="RequestOutcome.Rejected"/>: nothing happened. <see cref="RequestOutcome.Unknown"/>: the request may have
    /// been executed; after a time-out, <see cref="RequestOutcome.Unknown.TimeoutCause"/> says why there was no answer.
    /// </summary>
    public RequestOutcome Outcome { get; } = outcome;

    private static string CreateMessage(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Rejected(var reason) => $"Rejected: {reason}",
        RequestOutcome.Unknown { TimeoutCause: { } cause } => $"The request timed out, and its outcome is unknown: {cause}",
        RequestOutcome.Unknown => "It is unknown whether the command was applied: "
            + "the cluster has dropped the node's session, removed the node, or rejected a retry",
        RequestOutcome.Done or RequestOutcome.NotLeader or RequestOutcome.Busy => outcome.ToString(),
        _ => throw Unreachable.Case(outcome),
    };
}
