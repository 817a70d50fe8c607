namespace RxRaft.Verification.ModelChecking;

/// <summary>Adds clusters, disks and starts to a fingerprint. The nodes of the model have no addresses.</summary>
internal static class IdentityFingerprint
{
    /// <param name="fingerprint">The fingerprint to add to.</param>
    /// <param name="identity">A state from <see cref="ClockAbstraction.Normalize(NodeState)"/>.</param>
    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, IdentityState identity) => fingerprint
        .Add(identity.Stored).Add(identity.Discovery.ListedMembers).AddWord(identity.Discovery.Deadline == MonotonicTime.Never)
        .AddUnordered(identity.Discovery.Nodes, static (builder, node) =>
            builder.AddNode(node.Key).Add(node.Value.Info).AddWord(node.Value.IsBlank).Add(node.Value.ListedMembers));

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, NodeMetadata? stored) => stored is null
        ? fingerprint.AddWord(0UL)
        : fingerprint.Add(stored.Info).AddWord(stored.PromisedTimeout.Ticks).Add(stored.FirstConfiguration)
            .AddStartId(stored.AbandonedDisk.Match(disk => disk.Value, () => 0UL))
            .AddOrdered(stored.ReplacedDisks, static (builder, disk) => builder.AddStartId(disk.Value))
            .AddUnordered(stored.Peers, static (builder, peer) => builder.AddNode(peer.Key).Add(peer.Value));

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, NodeInfo? info) => info is null
        ? fingerprint.AddWord(0UL)
        : fingerprint.AddWord(info.StartCount).AddStartId(info.StartId).AddStartId(info.Disk.Value).AddWord(info.Cluster.Value)
            .AddWord(info.LibraryLevel).AddWord(info.GetMaxFeatureLevel(StateMachineLevel.Main)).AddWord(info.HoldUpgrades ? 1 : 0)
            .AddWord(info.ServesLeaseReads == true).Add(info.ConfiguredTimeouts).Add(info.Timeouts);

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, ClusterMetadata metadata) => fingerprint
        .AddWord(metadata.Identity.Value).AddWord(metadata.LibraryLevel).AddWord(metadata.FeatureLevel).Add(metadata.Timeouts)
        .Add(metadata.Removed)
        .AddUnordered(metadata.Disks, static (builder, disk) => builder.AddNode(disk.Key).AddStartId(disk.Value.Value));

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Timeouts timeouts) => fingerprint
        .AddWord(timeouts.MinElectionTimeout.Ticks).AddWord(timeouts.MaxElectionTimeout.Ticks).AddWord(timeouts.HeartbeatInterval.Ticks)
        .AddWord(BitConverter.DoubleToUInt64Bits(timeouts.ClockDriftBound));
}
