namespace RxRaft.Testing;

/// <summary>Implements <see cref="Swarm.WithWorkload"/>.</summary>
internal static class WorkloadRun
{
    public static SwarmResult Run<TState>(WorkloadSwarm<TState> test, ulong seed, Action<string>? log)
    {
        SimulatedCluster? cluster = null;
        var result = test.Run(seed, created =>
        {
            cluster = created;
            if (log is not null) Transcript.Describe(created).Subscribe(log);
        });
        var file = result.FailureFile.Match(path => $"\nThe playground opens the simulation with all its faults: {path}", "");
        return new(Explain, RepeatWithout)
        {
            Failures = result.Failure is { } found ? [Convert(found)] : [],
            Faults = test.CreatePlan(seed).Kinds.Names,
            Duration = result.VirtualTime,
            EffectCount = cluster!.EffectCount,
        };

        SwarmResult RepeatWithout(IReadOnlyList<string> names) =>
            Run(test with { AllowedFaults = [.. test.AllowedFaults.Where(fault => !names.Contains(fault.Name))] }, seed, log: null);

        SwarmFailure Convert(SimulationFailure failure) =>
            new() { Kind = GetRuleKind(failure), Rule = GetRule(failure), At = result.VirtualTime, Detail = failure.Detail + file };

        string Explain(SwarmFailure failure)
        {
            var setting = $"The simulation had {result.Description}";
            return test.Shrink(seed) is { } shrunk && shrunk.Smallest.Trace.Find(failure.Rule) is not null
                ? $"{shrunk.Explanation}\n{setting}{file}"
                : $"Seed {seed} breaks \"{failure.Rule}\", but a repetition went differently: {failure.Detail}\n{setting}";
        }
    }

    public static string GetRule(SimulationFailure failure) =>
        failure.Property.EndsWith(ClusterProperties.OwnInvariant, StringComparison.Ordinal) ? Shrinker.HaltRule : failure.Property;

    public static RuleKind GetRuleKind(SimulationFailure failure) =>
        failure.Property == SimulationFailure.Liveness ? RuleKind.Liveness : RuleKind.Safety;
}
