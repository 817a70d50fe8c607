namespace RxRaft.Verification.ModelChecking;

/// <summary>Receives the successors of a state, see <see cref="EnabledActions.VisitSuccessors"/>.</summary>
internal interface ISuccessorVisitor
{
    /// <summary>Visits a successor state.</summary>
    /// <param name="row">The state, see <see cref="StateEncoding"/>. Valid only during the call: copy it to keep it.</param>
    /// <param name="fingerprint">Canonical fingerprint: the minimum over all permutations of the nodes.</param>
    /// <param name="action">The action that leads to the state.</param>
    /// <param name="inflightIds">Ids of all messages in flight after the action. Those missing in the row are lost.</param>
    void VisitSuccessor(ReadOnlySpan<int> row, ulong fingerprint, ModelAction action, ReadOnlySpan<int> inflightIds);

    /// <summary>Visits an action that violates a property.</summary>
    void VisitViolation(ModelAction action, PropertyViolation violation);
}
