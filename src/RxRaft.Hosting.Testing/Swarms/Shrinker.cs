namespace RxRaft.Testing;

/// <summary>Shortens the plan of a failed simulation, with or without hosts, until each remaining fault is needed.</summary>
/// <param name="reproduce">Repeats the simulation with only some faults of its plan. Returns null unless it fails in the same way.</param>
internal sealed class Shrinker(Func<IReadOnlyList<PlannedFault>, RunOutcome?> reproduce)
{
    /// <summary>All halts share one rule name, because another node may halt when faults are left out.</summary>
    public const string HaltRule = "no node halts";

    /// <param name="rule">A rule that the original simulation has broken.</param>
    public ShrinkResult Shrink(ulong seed, RunOutcome original, string rule)
    {
        var heading = $"Seed {seed} breaks \"{rule}\".";
        if (reproduce(original.Plan) is not { } repeated || repeated.Trace.Find(rule)!.At != original.Trace.Find(rule)!.At)
        {
            const string advice = "A repetition went differently, so the trace is not shortened. Create all fakes within the function "
                + "that configures the swarm, and use no real clock and no unseeded random numbers.";
            return new(original, $"{heading} {advice}\n{original.Trace.Describe(rule)}");
        }

        var smallest = RemoveFaults(repeated);
        var cause = smallest.Begun.Count switch
        {
            0 => "The rule breaks even without faults",
            1 => $"1 of its {original.Plan.Count} faults is enough",
            var count => $"{count} of its {original.Plan.Count} faults are enough",
        };
        return new(smallest, $"{heading} {cause}:\n{smallest.Trace.Describe(rule)}");
    }

    /// <remarks>Many failures need no fault, so that is tried first.</remarks>
    private RunOutcome RemoveFaults(RunOutcome failing)
    {
        var begun = failing.Plan.Where(planned => failing.Begun.Any(other => other.Number == planned.Number)).ToArray();
        if (begun is not [] && !Fails([])) DeltaDebugging.Minimize(begun, Fails);
        return failing;

        bool Fails(PlannedFault[] kept)
        {
            if (reproduce(kept) is not { } outcome) return false;

            failing = outcome;
            return true;
        }
    }
}

/// <param name="Smallest">The simulation with the fewest faults that has failed.</param>
/// <param name="Explanation">The seed, the rule, and the trace of that simulation.</param>
internal sealed record ShrinkResult(RunOutcome Smallest, string Explanation);
