using System.Collections.Immutable;

namespace RxRaft.Testing;

/// <summary>A seed of a swarm, perhaps without some of its faults. It can run any number of times.</summary>
internal sealed record SwarmCase(ulong Seed, Action<Swarm> Configure)
{
    /// <summary>The <see cref="PlannedFault.Number"/> of each fault that is left out.</summary>
    public ImmutableHashSet<int> Omitted { get; private init; } = [];

    /// <summary>The rule whose failure ends the simulation early; null if all failures are of interest.</summary>
    public string? SoughtRule { get; private init; }

    public SwarmResult Run(Action<string>? log = null)
    {
        var swarm = Swarm.Create(Seed, Configure);
        using var definition = swarm.Definition;
        if (definition.RunWorkload is { } runWorkload) return runWorkload(log);

        var outcome = SwarmRun.Play(this, swarm, log);
        return new(failure => Explain(outcome, failure), names => Omit(outcome.Plan.Where(one => names.Contains(one.Fault.Name))).Run())
        {
            Failures = outcome.Trace.Failures,
            Faults = [.. outcome.Begun.Select(planned => planned.Fault.Name)],
            Work = outcome.Work,
            Situations = definition.Situations.ToDictionary(rule => rule.Name, rule => rule.HasHeld),
            Alarms = outcome.Trace.Alarms,
            Duration = outcome.Duration,
            EffectCount = outcome.EffectCount,
        };
    }

    private SwarmCase Omit(IEnumerable<PlannedFault> faults) =>
        this with { Omitted = Omitted.Union(faults.Select(fault => fault.Number)) };

    private string Explain(RunOutcome original, SwarmFailure failure)
    {
        var search = this with { SoughtRule = failure.Rule };
        var shrinker = new Shrinker(kept => search.Omit(original.Plan.Except(kept)).Reproduce());
        return shrinker.Shrink(Seed, original, failure.Rule).Explanation;
    }

    /// <returns>Null if the sought rule holds.</returns>
    private RunOutcome? Reproduce()
    {
        var swarm = Swarm.Create(Seed, Configure);
        using var definition = swarm.Definition;
        var outcome = SwarmRun.Play(this, swarm, log: null);
        return outcome.Trace.Find(SoughtRule) is null ? null : outcome;
    }
}

/// <param name="Plan">The faults that were not omitted.</param>
/// <param name="Begun">Those that took place before the simulation ended.</param>
internal sealed record RunOutcome(
    RunTrace Trace, IReadOnlyList<PlannedFault> Plan, IReadOnlyList<PlannedFault> Begun, TimeSpan Duration, long EffectCount,
    IReadOnlyList<WorkSummary> Work);
