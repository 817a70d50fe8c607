namespace RxRaft.Protocol;

/// <summary>
/// Thrown when an invariant does not hold. The cause is a bug in RxRaft, or corrupt data from the storage or the network.
/// The node halts.
/// </summary>
/// <remarks>Problems that are normal in operation are inputs and reasons, never this exception.</remarks>
public sealed class InvariantViolationException : Exception
{
    internal InvariantViolationException(string rule) : base($"Invariant violated: {rule}") => Rule = rule;

    private InvariantViolationException(InvariantViolationException violation, NodeState state, Input input)
        : base(
            $"{violation.Message}, at {state.Self} ({TextFormat.Name(state.Role)} in {state.CurrentTerm}) on {input}",
            violation) =>
        (Rule, State, Input) = (violation.Rule, state, input);

    /// <summary>The violated rule, as a sentence or as the source text of the failed condition.</summary>
    public string Rule { get; }

    /// <summary>The state before the failed step, or null if the violation did not occur in a step.</summary>
    public NodeState? State { get; }

    /// <summary>The input of the failed step, or null if the violation did not occur in a step.</summary>
    public Input? Input { get; }

    internal InvariantViolationException WithContext(NodeState state, Input input) => new(this, state, input);
}
