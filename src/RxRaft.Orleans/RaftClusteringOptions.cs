namespace RxRaft.Orleans;

/// <summary>Options of the providers. Set them like all options of Orleans, with <c>Configure</c> of the silo or the client.</summary>
/// <remarks>The <c>RequestTimeout</c> of the node or the Raft client limits every call of Orleans, and cannot be turned off.</remarks>
public sealed record RaftClusteringOptions
{
    /// <summary>How long a starting silo waits for a quorum. A client also waits for a silo. At most a day. Default: 5 min.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The largest serialized state of a grain, in bytes; at most half of <c>Limits:MaxCommandBytes</c> of the nodes. By default 64 KiB.
    /// Every node keeps all states in memory.
    /// </summary>
    public int MaxGrainStateBytes { get; set; } = 64 * 1024;
}
