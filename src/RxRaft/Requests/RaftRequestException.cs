namespace RxRaft;

/// <summary>A command, a read or a request of an operator was rejected, could not be served, or has an unknown outcome.</summary>
public sealed class RaftRequestException : RaftException
{
    /// <summary>Creates the exception for a failure without a <see cref="Cause"/>.</summary>
    public RaftRequestException(RequestFailure failure, string message) : base(message) => Failure = failure;

    /// <summary>Creates the exception for a rejected request.</summary>
    public RaftRequestException(RejectionCause cause, string message) : this(RequestFailure.Rejected, message) =>
        Rejection = new(cause, message);

    internal RaftRequestException(RequestOutcome.Rejected rejection) : this(RequestFailure.Rejected, $"Rejected: {rejection.Reason}") =>
        Rejection = rejection;

    /// <summary>Whether the request was rejected, could not be served, or has an unknown outcome.</summary>
    public RequestFailure Failure { get; }

    /// <summary>Why the request was rejected; <see cref="RejectionCause.Unspecified"/> after other failures.</summary>
    /// <remarks>Only <see cref="RejectionCause.IdempotencyKeyExpired"/> comes with <see cref="RequestFailure.Unknown"/>.</remarks>
    public RejectionCause Cause { get => Rejection?.Cause ?? field; private init; }

    /// <summary>True unless the <see cref="Failure"/> is <see cref="RequestFailure.Unknown"/>.</summary>
    public override bool IsRetrySafe => Failure is RequestFailure.Rejected or RequestFailure.Unavailable;

    /// <summary>The rejection in the form that is passed on to a remote client; null if there is no cause.</summary>
    internal RequestOutcome.Rejected? Rejection { get; }

    /// <summary>Why there was no answer in time; null if the request has not timed out.</summary>
    internal string? TimeoutCause { get; private init; }

    /// <param name="cause">For example "no leader for 12 s; S2 and S3 are unreachable".</param>
    /// <param name="mayHaveEffect">False for a read, and for a command of which no attempt can have reached a log.</param>
    internal static RaftRequestException ForTimeout(string cause, bool mayHaveEffect) => mayHaveEffect
        ? new(RequestFailure.Unknown, $"The request timed out, and its outcome is unknown: {cause}") { TimeoutCause = cause }
        : new(RequestFailure.Unavailable, $"The request timed out, and has had no effect: {cause}") { TimeoutCause = cause };

    /// <summary>Creates the exception for a key that the cluster may have forgotten, together with the fate of its command.</summary>
    internal static RaftRequestException ForExpiredKey(string reason) =>
        new(RequestFailure.Unknown, $"It is unknown whether the command was applied earlier: {reason}")
        {
            Cause = RejectionCause.IdempotencyKeyExpired,
        };

    /// <summary>Creates the exception for a rejected retry. Its outcome is unknown, because an earlier attempt may be applied.</summary>
    internal static RaftRequestException ForRejectedRetry(RequestOutcome.Rejected rejected) =>
        new(RequestFailure.Unknown, $"It is unknown whether the command was applied. A retry was rejected: {rejected.Reason}");
}

/// <summary>The outcome of a request that has failed. The numbers are part of the wire format.</summary>
public enum RequestFailure
{
    /// <summary>The request may have taken effect, or may still do so.</summary>
    /// <remarks>
    /// A command may still be applied after another client's read. So repeat it only with the idempotency key of the first call.
    /// An operator should check the status first.
    /// </remarks>
    Unknown = 0,

    /// <summary>The request is refused until the cause is removed. It has had no effect, but a new node may remain a learner.</summary>
    Rejected = 1,

    /// <summary>The cluster could not serve the request, for example without a leader. It has had no effect: try again.</summary>
    Unavailable = 2,
}
