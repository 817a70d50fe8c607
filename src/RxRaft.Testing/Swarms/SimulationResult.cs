namespace RxRaft.Testing;

/// <summary>The result of one simulation.</summary>
public sealed record SimulationResult
{
    internal SimulationResult(ulong seed, string description, TimeSpan virtualTime, Option<SimulationFailure> failure) =>
        (Seed, Description, VirtualTime, Failure) = (seed, description, virtualTime, failure.Case as SimulationFailure);

    /// <summary>The seed of the simulation.</summary>
    public ulong Seed { get; init; }

    /// <summary>The plan of the simulation, or its crash, in one line.</summary>
    public string Description { get; init; }

    /// <summary>The duration in virtual time.</summary>
    public TimeSpan VirtualTime { get; init; }

    /// <summary>The failure; null if the simulation passed.</summary>
    public SimulationFailure? Failure { get; init; }

    /// <summary>The crash point of a <see cref="CrashPointTest{TState}"/>; null for other tests.</summary>
    public CrashPoint? InjectedCrash { get; init; }

    /// <summary>
    /// The full path of the <see cref="ClusterJournal"/> of a failed simulation, if one was written.
    /// </summary>
    internal Option<string> FailureFile { get; init; }
}
