using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The outcome of a request as reported by the node, not by the state machine.</summary>
/// <remarks>
/// §6. An outcome describes a single attempt. It does not say what happened to other attempts of the same request.
/// </remarks>
[Experimental("RXRAFT001")]
public closed record RequestOutcome
{
    /// <summary>The request succeeded: the membership change is committed, or the leadership has been transferred.</summary>
    public sealed record Done : RequestOutcome;

    /// <summary>
    /// This node is not the leader and has not forwarded the request. The request had no effect and will have none.
    /// </summary>
    /// <param name="Leader">The current leader; none if this node has received no message from one (§6.2).</param>
    public sealed record NotLeader(Option<NodeId> Leader) : RequestOutcome;

    /// <summary>
    /// This node has reached a limit and has not forwarded the request. The request had no effect and will have none. A later
    /// attempt may succeed.
    /// </summary>
    /// <param name="Limit">The name of the limit in <see cref="Limits"/>, and its value.</param>
    public sealed record Busy(string Limit) : RequestOutcome;

    /// <summary>
    /// The outcome is unknown: the request may have taken effect, may still take effect, or may never do so. Within a session
    /// it is safe to retry.
    /// </summary>
    /// <remarks>
    /// This is also the outcome if a follower has forwarded the request and the leader was busy or no longer leader. The network
    /// may deliver a message twice, and the other copy may have succeeded.
    /// </remarks>
    public sealed record Unknown : RequestOutcome
    {
        /// <summary>
        /// Why the request has timed out, in English: "no leader for 12 s; S2 and S3 are unreachable". Null if it has not timed out.
        /// </summary>
        public string? TimeoutCause { get; init; }

        /// <inheritdoc/>
        public override string ToString() => TimeoutCause is null ? "Unknown { }" : $"Unknown {{ TimeoutCause = {TimeoutCause} }}";
    }

    /// <summary>The request is not possible. It had no effect.</summary>
    /// <param name="Cause">Why, for programs.</param>
    /// <param name="Reason">Why, in English, with the values that are wrong. The wording may change.</param>
    public sealed record Rejected(RejectionCause Cause, string Reason) : RequestOutcome;
}

/// <summary>The outcome of a command.</summary>
/// <typeparam name="TResult">The result type of the state machine.</typeparam>
/// <remarks>§6. An outcome describes a single attempt. It does not say what happened to other attempts of the same command.</remarks>
[Experimental("RXRAFT001")]
public closed record RequestOutcome<TResult>
{
    /// <summary>The command is committed and has been applied exactly once.</summary>
    /// <param name="Result">The result that the state machine returned.</param>
    public sealed record Applied(TResult Result) : RequestOutcome<TResult>
    {
        /// <summary>The level at which a stored result was computed. Equality ignores it.</summary>
        internal int FeatureLevel { get; init; } = 1;

        /// <inheritdoc/>
        public bool Equals(Applied? other) => other is not null && EqualityComparer<TResult>.Default.Equals(Result, other.Result);

        /// <inheritdoc/>
        public override int GetHashCode() => HashCode.Combine(Result);
    }

    /// <summary>The command is committed and has been applied exactly once, but its result is not available. Do not repeat it.</summary>
    /// <param name="Reason">
    /// Why, in English: the result could not be kept for a repeated request, or not be passed to a remote client. The wording may change.
    /// </param>
    public sealed record ResultLost(string Reason) : RequestOutcome<TResult>;

    /// <summary>The command is committed, but the state machine threw an exception, at every node. The state is unchanged.</summary>
    /// <param name="ExceptionType">The full name of the exception's type.</param>
    /// <param name="Message">The exception's message; at most its first 1,000 characters.</param>
    public sealed record Failed(string ExceptionType, string Message) : RequestOutcome<TResult>
    {
        /// <summary>The exception itself; null in an outcome that was stored for retries. Equality ignores it.</summary>
        public Exception? Exception { get; init; }

        /// <inheritdoc/>
        public bool Equals(Failed? other) => other is not null && ExceptionType == other.ExceptionType && Message == other.Message;

        /// <inheritdoc/>
        public override int GetHashCode() => HashCode.Combine(ExceptionType, Message);
    }

    /// <inheritdoc cref="RequestOutcome.NotLeader"/>
    public sealed record NotLeader(Option<NodeId> Leader) : RequestOutcome<TResult>;

    /// <inheritdoc cref="RequestOutcome.Busy"/>
    public sealed record Busy(string Limit) : RequestOutcome<TResult>;

    /// <inheritdoc cref="RequestOutcome.Unknown"/>
    public sealed record Unknown : RequestOutcome<TResult>
    {
        /// <inheritdoc cref="RequestOutcome.Unknown.TimeoutCause"/>
        public string? TimeoutCause { get; init; }

        /// <inheritdoc/>
        public override string ToString() => new RequestOutcome.Unknown { TimeoutCause = TimeoutCause }.ToString();
    }

    /// <inheritdoc cref="RequestOutcome.Rejected"/>
    public sealed record Rejected(RejectionCause Cause, string Reason) : RequestOutcome<TResult>
    {
        internal RequestOutcome.Rejected WithoutResultType() => new(Cause, Reason);
    }

    /// <summary>
    /// The cluster has removed the session. This attempt had no effect, but an earlier attempt of the same command may have had
    /// one.
    /// </summary>
    /// <param name="Session">The expired session.</param>
    public sealed record SessionExpired(SessionId Session) : RequestOutcome<TResult>;

    internal bool HasResult => this is Applied;

    /// <summary>Whether the command was applied. A node may lose a result, so no replicated decision may depend on having it.</summary>
    internal bool IsApplied => this is Applied or ResultLost;

    /// <summary>Whether another attempt in the same session may have another outcome.</summary>
    internal bool IsRetryable => this is NotLeader or Busy or Unknown;

    /// <summary>Whether this attempt was certainly not applied, and never will be.</summary>
    internal bool HadNoEffect => this is NotLeader or Busy or Rejected or SessionExpired;

    /// <summary>Returns the part of the outcome that a snapshot can store.</summary>
    internal RequestOutcome<TResult> WithoutException() => this is Failed failed ? failed with { Exception = null } : this;

    /// <summary>Returns the same outcome with a converted result.</summary>
    internal RequestOutcome<TOther> Map<TOther>(Func<TResult, TOther> convert) => this switch
    {
        Applied(var result) => new RequestOutcome<TOther>.Applied(convert(result)),
        ResultLost(var reason) => new RequestOutcome<TOther>.ResultLost(reason),
        Failed failed => new RequestOutcome<TOther>.Failed(failed.ExceptionType, failed.Message) { Exception = failed.Exception },
        NotLeader(var leader) => new RequestOutcome<TOther>.NotLeader(leader),
        Busy(var limit) => new RequestOutcome<TOther>.Busy(limit),
        Unknown unknown => new RequestOutcome<TOther>.Unknown { TimeoutCause = unknown.TimeoutCause },
        Rejected(var cause, var reason) => new RequestOutcome<TOther>.Rejected(cause, reason),
        SessionExpired(var session) => new RequestOutcome<TOther>.SessionExpired(session),
    };

    /// <summary>Converts the outcome of a command that was not applied.</summary>
    internal static RequestOutcome<TResult> From(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.NotLeader(var leader) => new NotLeader(leader),
        RequestOutcome.Busy(var limit) => new Busy(limit),
        RequestOutcome.Unknown unknown => new Unknown { TimeoutCause = unknown.TimeoutCause },
        RequestOutcome.Rejected(var cause, var reason) => new Rejected(cause, reason),
        RequestOutcome.Done => throw Unreachable.Case(outcome),        // only for requests of operators
    };
}
