namespace RxRaft.Protocol;

/// <summary>
/// A snapshot: it replaces the log up to an index by the state of the state machine and the configuration at that index.
/// </summary>
/// <param name="LastIncluded">
/// The position of the last entry that it replaces: lastIncludedIndex and lastIncludedTerm.
/// </param>
/// <param name="Configuration">The configuration in force at that index.</param>
/// <param name="Size">The size of the serialized state, in bytes. The state itself is in storage.</param>
/// <remarks>
/// §5.1, Figure 5.2. Every log begins with a snapshot. The snapshot of a new log holds only the first configuration.
/// </remarks>
[Experimental("RXRAFT001")]
public sealed record Snapshot(LogPosition LastIncluded, ClusterConfiguration Configuration, long Size)
{
    /// <summary>The snapshot of a node that has not joined a cluster.</summary>
    public static readonly Snapshot Empty = CreateInitial(ClusterConfiguration.Empty);

    /// <summary>The entry of the latest erasure that it includes; zero if there is none.</summary>
    internal LogIndex ErasureIndex => Configuration.Metadata.ErasureIndex;

    /// <summary>Creates the snapshot with which a cluster begins: no entries, an empty state, and the first members.</summary>
    public static Snapshot CreateInitial(ClusterConfiguration configuration) => new(LogPosition.Zero, configuration, Size: 0);
}
