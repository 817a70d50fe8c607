namespace RxRaft;

/// <summary>A request has timed out, or has failed in a way that the node cannot retry.</summary>
public sealed class RaftRequestException : Exception
{
    /// <summary>Creates the exception for the outcome of a request.</summary>
    public RaftRequestException(RequestOutcome outcome) : this(outcome, CreateMessage(outcome)) { }

    internal RaftRequestException(RequestOutcome outcome, string message) : base(message) => Outcome = outcome;

    /// <summary>
    /// The outcome. <see cref="RequestOutcome.Rejected"/>: nothing happened. <see cref="RequestOutcome.Unknown"/>: the request may have
    /// been executed; after a timeout, <see cref="RequestOutcome.Unknown.TimeoutCause"/> says why there was no answer. A command may
    /// still be applied after a read that does not show it, so repeat it only with the idempotency key of the first call, and within
    /// half of <see cref="ProtocolOptions.IdempotencyKeyLifetime"/> after its start.
    /// </summary>
    public RequestOutcome Outcome { get; }

    /// <summary>Creates the exception for a rejected retry. Its outcome is unknown, because an earlier attempt may be applied.</summary>
    internal static RaftRequestException ForRejectedRetry(RequestOutcome.Rejected rejected) =>
        new(new RequestOutcome.Unknown(), $"It is unknown whether the command was applied. A retry was rejected: {rejected.Reason}");

    private static string CreateMessage(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Rejected(_, var reason) => $"Rejected: {reason}",
        RequestOutcome.Unknown { TimeoutCause: { } cause } => $"The request timed out, and its outcome is unknown: {cause}",
        RequestOutcome.Unknown => "It is unknown whether the request was executed",
        RequestOutcome.Done or RequestOutcome.NotLeader or RequestOutcome.Busy => outcome.ToString(),
        _ => throw Unreachable.Case(outcome),
    };
}
