namespace RxRaft.Verification.ModelChecking;

/// <summary>A violated property, with a trace that leads to the violation.</summary>
/// <param name="Property">Name of the property, as in the Raft paper where it has one.</param>
/// <param name="Detail">What happened instead.</param>
/// <param name="Trace">A shortest trace from the initial state to the violation.</param>
internal sealed record Counterexample(string Property, string Detail, Trace Trace)
{
    /// <summary>Election Safety violated after 12 steps: S1 and S2 were both elected in T2.</summary>
    public override string ToString() =>
        TextFormat.Invariant($"{Property} violated after {Trace.Steps.Count} steps: {Detail}");
}
