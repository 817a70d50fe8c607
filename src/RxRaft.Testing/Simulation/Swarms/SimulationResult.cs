namespace RxRaft.Testing;

/// <summary>The result of one simulated run.</summary>
/// <param name="Seed">The seed of the run.</param>
/// <param name="Description">The plan of the run, or its crash, in one line.</param>
/// <param name="VirtualTime">The duration in virtual time.</param>
/// <param name="Reasons">The branches of the algorithm that were taken.</param>
/// <param name="Failure">The failure; none if the run passed.</param>
public sealed record SimulationResult(
    ulong Seed, string Description, TimeSpan VirtualTime, ReasonCounts Reasons, Option<SimulationFailure> Failure)
{
    /// <summary>The crash point of a <see cref="CrashPointTest{TState, TCommand, TResult}"/>; none for other tests.</summary>
    public Option<CrashPoint> InjectedCrash { get; init; }

    /// <summary>
    /// The full path of the <see cref="ClusterJournal"/> of a failed run, if one was written: see
    /// <see cref="SwarmTest{TState, TCommand, TResult}.FailureDirectory"/>.
    /// </summary>
    public Option<string> FailureFile { get; init; }
}
