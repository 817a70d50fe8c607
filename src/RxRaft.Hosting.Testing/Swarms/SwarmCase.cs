using System.Collections.Immutable;
using LanguageExt;

namespace RxRaft.Testing;

/// <summary>A seed of a swarm, perhaps without some of its troubles. It can run any number of times.</summary>
internal sealed record SwarmCase(ulong Seed, Action<Swarm> Configure)
{
    /// <summary>The <see cref="PlannedTrouble.Number"/> of each trouble that is left out.</summary>
    public ImmutableHashSet<int> Omitted { get; private init; } = [];

    /// <summary>The rule whose failure ends the run early; null if all failures are of interest.</summary>
    public string? SoughtRule { get; private init; }

    public SwarmResult Run(Action<string>? trace = null)
    {
        var swarm = Swarm.Create(Seed, Configure);
        using var definition = swarm.Definition;
        if (definition.RunWorkload is { } runWorkload) return runWorkload(trace);

        var outcome = SwarmRun.Play(this, swarm, trace);
        return new(failure => Explain(outcome, failure), names => Omit(outcome.Plan.Where(one => names.Contains(one.Trouble.Name))).Run())
        {
            Failures = outcome.Story.Failures,
            Troubles = [.. outcome.Begun.Select(planned => planned.Trouble.Name)],
            Alarms = outcome.Story.Alarms,
            Duration = outcome.Duration,
            EffectCount = outcome.EffectCount,
        };
    }

    private SwarmCase Omit(IEnumerable<PlannedTrouble> troubles) =>
        this with { Omitted = Omitted.Union(troubles.Select(trouble => trouble.Number)) };

    private string Explain(RunOutcome original, SwarmFailure failure)
    {
        var heading = $"Seed {Seed} breaks \"{failure.Rule}\".";
        var search = this with { SoughtRule = failure.Rule };
        if (search.Reproduce() is not { } repeated || repeated.Story.Find(failure.Rule)!.At != failure.At)
            return $"{heading} A repetition went differently, so the story is not shortened. Create all fakes within the function that "
                + $"configures the swarm, and use no real clock and no unseeded random numbers.\n{original.Story.Tell(failure.Rule)}";

        var smallest = search.Shrink(repeated);
        var cause = smallest.Begun.Count switch
        {
            0 => "It needs no trouble for that",
            1 => $"1 of its {original.Plan.Count} troubles is enough",
            var count => $"{count} of its {original.Plan.Count} troubles are enough",
        };
        return $"{heading} {cause}:\n{smallest.Story.Tell(failure.Rule)}";
    }

    /// <summary>Removes troubles until each remaining one is needed. Many failures need none, so that is tried first.</summary>
    private RunOutcome Shrink(RunOutcome failing)
    {
        var all = failing.Plan.ToArray();
        if (all is not [] && Test([]).IsNone) DeltaDebugging.Minimize(all, Test);
        return failing;

        Option<PlannedTrouble[]> Test(PlannedTrouble[] kept)
        {
            if (Omit(all.Except(kept)).Reproduce() is not { } outcome) return Option<PlannedTrouble[]>.None;

            failing = outcome;
            return kept;
        }
    }

    /// <returns>Null if the sought rule holds.</returns>
    private RunOutcome? Reproduce()
    {
        var swarm = Swarm.Create(Seed, Configure);
        using var definition = swarm.Definition;
        var outcome = SwarmRun.Play(this, swarm, trace: null);
        return outcome.Story.Find(SoughtRule) is null ? null : outcome;
    }
}

/// <param name="Plan">The troubles that were not omitted.</param>
/// <param name="Begun">Those that took place before the run ended.</param>
internal sealed record RunOutcome(
    Story Story, IReadOnlyList<PlannedTrouble> Plan, IReadOnlyList<PlannedTrouble> Begun, TimeSpan Duration, long EffectCount);
