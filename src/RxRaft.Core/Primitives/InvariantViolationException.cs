namespace RxRaft;

/// <summary>
/// Thrown when an invariant does not hold. The cause is a bug in RxRaft, or corrupt data from the storage or the network.
/// The node halts.
/// </summary>
/// <remarks>Problems that are normal in operation are inputs and reasons, never this exception.</remarks>
public sealed class InvariantViolationException : RaftException
{
    internal InvariantViolationException(string rule) : base($"Invariant violated: {rule}") => Rule = rule;

    /// <summary>Adds to a violation where it has occurred.</summary>
    internal InvariantViolationException(InvariantViolationException violation, string context)
        : base($"{violation.Message}, {context}", violation) => Rule = violation.Rule;

    /// <summary>The violated rule, as a sentence or as the source text of the failed condition.</summary>
    public string Rule { get; }
}
