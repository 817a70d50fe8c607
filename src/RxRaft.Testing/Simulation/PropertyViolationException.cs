namespace RxRaft.Testing;

/// <summary>Reports a safety property of Raft that did not hold in a simulated cluster, or a service that has failed in it.</summary>
/// <remarks>An <see cref="UpgradeTest"/> has no cluster. Its time and its seed are 0.</remarks>
public sealed class PropertyViolationException : RaftException
{
    internal PropertyViolationException(
        string property, string detail, TimeSpan at, ulong seed, Exception? cause = null)
        : base($"{property} violated at {Transcript.FormatTime(at)}: {detail} (seed {seed})", cause) =>
        (Property, At, Seed) = (property, at, seed);

    internal PropertyViolationException(string property, string detail, Exception? cause)
        : base($"{property} violated: {detail}", cause) => Property = property;

    /// <summary>The name of the property. A property that the Raft paper defines has the name from the paper.</summary>
    public string Property { get; }

    /// <summary>The simulated time of the violation.</summary>
    public TimeSpan At { get; }

    /// <summary>The seed of the cluster. The same test with the same seed reproduces the violation.</summary>
    public ulong Seed { get; }
}
