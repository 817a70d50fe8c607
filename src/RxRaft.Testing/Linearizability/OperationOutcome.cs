namespace RxRaft.Testing;

/// <summary>The outcome of an operation for its client.</summary>
[Experimental("RXRAFT001")]
public closed record OperationOutcome<TResult>
{
    /// <summary>The client received a result, so the operation took effect before that time.</summary>
    /// <param name="Result">The result.</param>
    /// <param name="At">The time at which the client received it.</param>
    public sealed record Returned(TResult Result, TimeSpan At) : OperationOutcome<TResult>;

    /// <summary>
    /// The client received no result: the operation took effect at some time after its invocation, perhaps after the end of
    /// the history, or never.
    /// </summary>
    public sealed record Unknown : OperationOutcome<TResult>;
}
