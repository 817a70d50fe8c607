namespace RxRaft.Hosting;

/// <summary>A request of an operator has failed.</summary>
/// <param name="failure">The kind of failure.</param>
/// <param name="message">One line that says what was wrong, and what to do.</param>
public sealed class RaftOperationException(RaftOperationFailure failure, string message) : Exception(message)
{
    /// <summary>The kind of failure. It says whether the request can be repeated.</summary>
    public RaftOperationFailure Failure { get; } = failure;

    /// <summary>Why the algorithm has rejected the request; null if the request has failed in another way.</summary>
    public RejectionCause? Cause { get; init; }
}

/// <summary>Why a request of an operator has failed. The numbers are part of the wire format.</summary>
public enum RaftOperationFailure
{
    /// <summary>The request may have taken effect, or may still do so. Look at the status before you repeat it.</summary>
    Unknown = 0,

    /// <summary>An id or an address is malformed. Nothing was done.</summary>
    Invalid = 1,

    /// <summary>The named node is not a member. Nothing was done.</summary>
    NotMember = 2,

    /// <summary>The state of the cluster does not allow the request. A node that was to be added may remain a learner.</summary>
    Rejected = 3,

    /// <summary>The node does not run or reaches no leader, or another change is in progress. Nothing was done: try again.</summary>
    Unavailable = 4,
}
