namespace RxRaft.Coordination;

/// <summary>How long a process keeps its locks or partitions after it has crashed. Each process may use different values.</summary>
public sealed record LeaseOptions
{
    /// <summary>The time after which the cluster ends a lease that is not renewed. From 1 s to 1 h. Default: 10 s.</summary>
    /// <exception cref="ArgumentException">The value is out of range.</exception>
    /// <remarks>Leases are renewed in the background, so they can be held for any time.</remarks>
    public TimeSpan Lifetime
    {
        get;
        init => field = LeaseTable.IsValidLifetime(value) ? value : throw new ArgumentException(
            $"Lifetime is {value}: set it to between 1 s and 1 h, and to several times the election timeout");
    } = TimeSpan.FromSeconds(10);

    /// <summary>The fraction by which this process's clock may run slower than the nodes' clocks. 0.01 to 0.5. Default: 0.05.</summary>
    /// <exception cref="ArgumentException">The value is out of range.</exception>
    /// <remarks>In the process of a node, the node's <see cref="ProtocolOptions.ClockDriftBound"/> applies if it is higher.</remarks>
    public double ClockDriftBound
    {
        get;
        init => field = value is >= 0.01 and <= 0.5 ? value : throw new ArgumentException(
            TextFormat.Invariant($"ClockDriftBound is {value}: set it to between 0.01 and 0.5"));
    } = ProtocolOptions.Default.ClockDriftBound;
}
