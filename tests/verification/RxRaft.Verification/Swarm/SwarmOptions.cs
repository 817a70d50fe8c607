namespace RxRaft.Verification;

/// <summary>The options of the swarm.</summary>
internal sealed record SwarmOptions
{
    public SeedRange Seeds { get; init; } = new(1, 1_000);

    /// <summary>Selects one of several equal parts of <see cref="Seeds"/>. The number starts at 0.</summary>
    public (int Number, int Count) Part { get; init; } = (0, 1);

    /// <summary>The real time after which no new run starts.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.MaxValue;

    public bool StopAtFirstFailure { get; init; }

    public int Workers { get; init; } = Environment.ProcessorCount;

    /// <summary>Runs a single seed instead of <see cref="Seeds"/>.</summary>
    public Option<ulong> Seed { get; init; }

    public bool ShowTranscript { get; init; }

    public bool Shrink { get; init; }

    /// <summary>Injects one crash at each point of a small run, instead of random faults.</summary>
    public bool CrashPoints { get; init; }

    /// <summary>Injects the crash only at this point.</summary>
    public Option<CrashPoint> CrashPoint { get; init; }
}
