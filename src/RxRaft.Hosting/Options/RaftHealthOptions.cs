namespace RxRaft.Hosting;

/// <summary>
/// Limits for the readiness check. Exceeding the read timeout makes a node unhealthy; exceeding another limit makes it degraded.
/// </summary>
public sealed record RaftHealthOptions
{
    /// <summary>Maximum number of entries in the log that are not applied yet. By default 10,000.</summary>
    public long MaxUnappliedEntries { get; set; } = 10_000;

    /// <summary>Maximum duration of one write to the storage. By default 1 s.</summary>
    public TimeSpan MaxWriteTime { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Maximum duration of the linearizable read with which a node proves that it is ready. By default 1 s.</summary>
    public TimeSpan ReadTimeout { get; set; } = TimeSpan.FromSeconds(1);
}
