namespace RxRaft.Verification.ModelChecking;

/// <summary>Expands states on one thread of the search, and collects the new states of the next level.</summary>
internal sealed class SearchWorker(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding, FingerprintSet fingerprints)
    : ISuccessorVisitor
{
    private readonly EnabledActions enabledActions = new(nodeRunner, options, encoding);
    private readonly LivenessCheck livenessCheck = new(nodeRunner, options, encoding);
    private int parent;
    private int ordinal;

    /// <summary>New states that this worker found for the next level.</summary>
    public LevelPartition NextLevel { get; private set; } = new(encoding.RowLength);

    public long DistinctStates { get; private set; }

    public long Transitions { get; private set; }

    public long LivenessCheckedStates { get; private set; }

    /// <summary>The first violation, with the index of the state that it follows and its ordinal among the successors.</summary>
    public (int Parent, int Ordinal, PropertyViolation Violation)? Violation { get; private set; }

    public void StartLevel() => NextLevel = new LevelPartition(encoding.RowLength);

    /// <summary>Visits all successors of a state, and returns whether a violation was found.</summary>
    /// <param name="row">The state.</param>
    /// <param name="index">Index of the state in its level.</param>
    public bool ExpandState(ReadOnlySpan<int> row, int index)
    {
        (parent, ordinal) = (index, 0);
        enabledActions.VisitSuccessors(row, this);
        return Violation is not null;
    }

    public void VisitSuccessor(ReadOnlySpan<int> row, ulong fingerprint, ModelAction action, ReadOnlySpan<int> inflightIds)
    {
        Transitions++;
        var number = ordinal++;
        if (Violation is not null || !fingerprints.Add(fingerprint)) return;

        DistinctStates++;
        NextLevel.Add(row, parent, number);
        if (options.LivenessCheckInterval == 0 || fingerprint % (ulong)options.LivenessCheckInterval != 0) return;

        LivenessCheckedStates++;
        if (livenessCheck.FindViolation(row) is { } violation) Violation = (parent, number, violation);
    }

    void ISuccessorVisitor.VisitViolation(ModelAction action, PropertyViolation violation) =>
        Violation ??= (parent, ordinal++, violation);
}
