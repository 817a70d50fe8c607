namespace RxRaft.Protocol;

/// <summary>The reason why a leader steps down.</summary>
[Experimental("RXRAFT001")]
public closed record StepDownCause
{
    /// <summary>Another node has a newer term (§3.3).</summary>
    public sealed record NewerTerm(Term Term, NodeId From) : StepDownCause;

    /// <summary>No quorum has answered within the maximum election timeout (§6.2).</summary>
    public sealed record QuorumLost(TimeSpan Duration) : StepDownCause;

    /// <summary>The leader is not a voter in the committed configuration (§4.2.2).</summary>
    public sealed record Removed : StepDownCause;

    /// <summary>The leader's own storage has completed none of its pending writes for too long.</summary>
    public sealed record StorageStalled(TimeSpan Duration) : StepDownCause;

    /// <inheritdoc/>
    public sealed override string ToString() => ReasonText.Format(this);
}
