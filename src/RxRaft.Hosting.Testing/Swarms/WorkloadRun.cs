namespace RxRaft.Testing;

/// <summary>Implements <see cref="Swarm.WithWorkload"/>.</summary>
internal static class WorkloadRun
{
    public static SwarmResult Run<TState, TCommand, TResult>(
        WorkloadSwarm<TState, TCommand, TResult> test, ulong seed, Action<string>? trace)
    {
        SimulatedCluster? cluster = null;
        var result = test.Run(seed, created =>
        {
            cluster = created;
            if (trace is not null) Transcript.Describe(created).Subscribe(trace);
        });
        return new(Explain, repeatWithout: _ => Run(test, seed, trace: null))
        {
            Failures = [.. result.Failure.Map(Convert)],
            Duration = result.VirtualTime,
            EffectCount = cluster!.EffectCount,
        };

        SwarmFailure Convert(SimulationFailure failure)
        {
            var judge = failure.Property == SimulationFailure.Liveness ? SwarmJudge.Progress : SwarmJudge.Safety;
            var file = result.FailureFile.Match(path => $"\nThe playground opens {path}", "");
            return new(judge, failure.Property, result.VirtualTime, failure.Detail + file);
        }

        string Explain(SwarmFailure failure)
        {
            var story = test.Shrink(seed).Match(
                shrunk => string.Join('\n', ["These events are enough:", .. shrunk.Transcript]), () => $"The run had {result.Description}");
            return $"Seed {seed} breaks \"{failure.Rule}\": {failure.Detail}\n{story}";
        }
    }
}
