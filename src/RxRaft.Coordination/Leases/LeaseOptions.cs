namespace RxRaft.Coordination;

/// <summary>How long the locks or partitions of a process outlive it. Processes may use different values.</summary>
public sealed record LeaseOptions
{
    /// <summary>The time after which the cluster ends the lease of a silent process. 1 s to 1 h. Default: 10 s.</summary>
    /// <exception cref="ArgumentException">The value is out of range.</exception>
    /// <remarks>Leases are renewed in the background, so they can be held for any time.</remarks>
    public TimeSpan Lifetime
    {
        get;
        init => field = LeaseTable.IsValidLifetime(value) ? value : throw new ArgumentException(
            $"Lifetime is {value}: set it to between 1 s and 1 h, and to several times the election timeout");
    } = TimeSpan.FromSeconds(10);

    /// <summary>By how much the clock of this process may run slower than those of the nodes. 0.01 to 0.5. Default: 0.05.</summary>
    /// <exception cref="ArgumentException">The value is out of range.</exception>
    /// <remarks>In the process of a node, its <see cref="ProtocolOptions.ClockDriftBound"/> counts if that is higher.</remarks>
    public double ClockDriftBound
    {
        get;
        init => field = value is >= 0.01 and <= 0.5 ? value : throw new ArgumentException(
            TextFormat.Invariant($"ClockDriftBound is {value}: set it to between 0.01 and 0.5"));
    } = ProtocolOptions.Default.ClockDriftBound;
}
