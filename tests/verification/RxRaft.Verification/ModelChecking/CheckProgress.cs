namespace RxRaft.Verification.ModelChecking;

/// <summary>Progress of a running search.</summary>
/// <param name="DistinctStates">Number of distinct states found.</param>
/// <param name="Transitions">Number of transitions between states, including those to known states.</param>
/// <param name="Depth">Depth of the level that is being expanded.</param>
/// <param name="Frontier">Number of states in that level.</param>
/// <param name="Remaining">Number of states in that level that are not expanded yet.</param>
/// <param name="Elapsed">Time since the start of the search.</param>
internal sealed record CheckProgress(
    long DistinctStates, long Transitions, int Depth, long Frontier, long Remaining, TimeSpan Elapsed)
{
    /// <summary>Distinct states found per second, on average since the start.</summary>
    public double StatesPerSecond => Elapsed > TimeSpan.Zero ? DistinctStates / Elapsed.TotalSeconds : 0;

    /// <summary>Estimated time to finish the current level. The number of further levels is unknown.</summary>
    public TimeSpan EstimatedLevelTimeRemaining =>
        StatesPerSecond > 0 ? TimeSpan.FromSeconds(Remaining / StatesPerSecond) : TimeSpan.Zero;

    /// <summary>depth 31, 1,234,567 states, 98,765 per second, frontier 54,321 (12,345 left, 1 s).</summary>
    public override string ToString() => TextFormat.Invariant(
        $"depth {Depth}, {DistinctStates:N0} states, {StatesPerSecond:N0} per second, ")
        + TextFormat.Invariant($"frontier {Frontier:N0} ({Remaining:N0} left, {EstimatedLevelTimeRemaining.TotalSeconds:N0} s)");
}
