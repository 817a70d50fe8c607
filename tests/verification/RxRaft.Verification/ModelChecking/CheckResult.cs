namespace RxRaft.Verification.ModelChecking;

/// <summary>Result of a search.</summary>
/// <param name="DistinctStates">Number of distinct states of the cluster that were found.</param>
/// <param name="Transitions">Number of transitions between states, including those to known states.</param>
/// <param name="Depth">Number of steps from the initial state to the farthest state.</param>
/// <param name="IsExhaustive">Whether all states within the bounds were explored.</param>
/// <param name="Counterexample">The violation that was found, if any.</param>
/// <param name="Elapsed">Duration of the search.</param>
internal sealed record CheckResult(
    long DistinctStates, long Transitions, int Depth, bool IsExhaustive, Option<Counterexample> Counterexample, TimeSpan Elapsed)
{
    /// <summary>Numbers of distinct states of single nodes, of distinct messages, and of distinct steps of single nodes.</summary>
    public (int Nodes, int Messages, int Steps) ComponentCounts { get; init; }

    /// <summary>Number of states in which liveness was checked.</summary>
    public long LivenessCheckedStates { get; init; }

    /// <summary>Number of node permutations used for symmetry reduction; 1 without reduction.</summary>
    public int SymmetryCount { get; init; } = 1;

    /// <summary>
    /// Upper bound of the probability that two distinct states had the same fingerprint, so that one of them was not explored.
    /// </summary>
    /// <remarks>Fingerprints have 64 bits. A state's fingerprint is the minimum over all its permutations.</remarks>
    public double CollisionProbability => Math.Min(1, (double)DistinctStates * DistinctStates / Math.Pow(2, 65) * SymmetryCount);

    /// <summary>
    /// 1,234 states to depth 31, exhaustive within the bounds, in 2.0 s: no violation found. For a search that stopped early:
    /// 1,234 states to depth 12, not exhaustive, in 2.0 s: no violation found so far.
    /// </summary>
    public override string ToString() => TextFormat.Invariant($"{DistinctStates:N0} states to depth {Depth}, ")
        + (IsExhaustive ? "exhaustive within the bounds, " : Counterexample.IsNone ? "not exhaustive, " : "")
        + TextFormat.Invariant($"in {Elapsed.TotalSeconds:N1} s: ")
        + Counterexample.Match(
            violation => violation.ToString(), IsExhaustive ? "no violation found" : "no violation found so far");
}
