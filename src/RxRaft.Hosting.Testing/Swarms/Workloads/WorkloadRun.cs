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
        return new(Explain, RepeatWithout)
        {
            Failures = result.Failure is { } found ? [Convert(found)] : [],
            Faults = test.CreatePlan(seed).Kinds.Names,
            Duration = result.VirtualTime,
            EffectCount = cluster!.EffectCount,
        };

        SwarmResult RepeatWithout(IReadOnlyList<string> names) =>
            Run(test with { AllowedFaults = [.. test.AllowedFaults.Where(fault => !names.Contains(fault.Name))] }, seed, log: null);

        SwarmFailure Convert(SimulationFailure failure)
        {
            var kind = failure.Property == SimulationFailure.Liveness ? RuleKind.Liveness : RuleKind.Safety;
            var file = result.FailureFile.Match(path => $"\nThe playground opens {path}", "");
            return new() { Kind = kind, Rule = failure.Property, At = result.VirtualTime, Detail = failure.Detail + file };
        }

        string Explain(SwarmFailure failure)
        {
            var trace = test.Shrink(seed).Match(
                shrunk => string.Join('\n', ["These events are enough:", .. shrunk.Transcript]),
                () => $"The simulation had {result.Description}");
            return $"Seed {seed} breaks \"{failure.Rule}\": {failure.Detail}\n{trace}";
        }
    }
}
