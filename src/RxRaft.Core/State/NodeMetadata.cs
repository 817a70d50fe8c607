using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>What a node says about itself in every message.</summary>
/// <param name="Cluster">The cluster to which its log belongs.</param>
/// <param name="Disk">Identifies its storage.</param>
/// <param name="StartCount">How often a node has started on this storage, from 1.</param>
/// <param name="StartId">A random number of this start. It distinguishes copies of a storage with the same start count.</param>
/// <param name="LibraryLevel">The highest <see cref="ClusterMetadata.LibraryLevel"/> that the node understands.</param>
/// <param name="ConfiguredTimeouts">The timeouts with which the node was started.</param>
/// <param name="Timeouts">The timeouts that it uses. The lease of a leader relies on them.</param>
[Experimental("RXRAFT001")]
public sealed record NodeInfo(
    ClusterIdentity Cluster, DiskId Disk, ulong StartCount, ulong StartId, int LibraryLevel, Timeouts ConfiguredTimeouts, Timeouts Timeouts)
{
    internal static readonly IReadOnlyList<StateMachineSupport> DefaultMachines =
        new StateMachineSupport[] { new(StateMachineLevel.Main, 1, 1) }.ToValueList();

    /// <summary>No node: the <see cref="RaftMessage.Sender"/> of a message that has not been sent. A receiver rejects it.</summary>
    public static readonly NodeInfo None = new(ClusterIdentity.None, default, StartCount: 0, StartId: 0, LibraryLevel: 0, default, default);

    /// <summary>All state machines of the node, including the main one. By default only that one, at level 1.</summary>
    public IReadOnlyList<StateMachineSupport> StateMachines { get; init => field = value.ToValueList(); } = DefaultMachines;

    /// <summary>Whether the node could upgrade its states when it last tried that.</summary>
    public UpgradeDryRunResult UpgradeDryRun { get; init; }

    /// <summary>The node's <see cref="ProtocolOptions.HoldUpgrades"/>.</summary>
    public bool HoldUpgrades { get; init; }

    /// <summary>The node's <see cref="ProtocolOptions.UseLeaseReads"/>.</summary>
    public bool ServesLeaseReads { get; init; }

    /// <summary>The node's <see cref="ProtocolOptions.LeaderPriority"/>.</summary>
    public int LeaderPriority { get; init; } = 1;

    /// <summary>The address that the node announces for <see cref="ClusterMetadata.Addresses"/>; null if it has none.</summary>
    public string? Address { get; init; }

    /// <summary>The release of RxRaft that has introduced <see cref="LibraryLevel"/>; null if this program knows that level.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NewerRelease { get; init; }

    /// <summary>A hash of the code of the state machines and of the runtime; 0 without state machines, and for RxRaft 0.1.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public uint Build { get; init; }

    /// <summary>Whether the node has stopped applying because that build contradicts its earlier run, or the majority.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsContradicted { get; init; }

    /// <summary>Returns the highest level of a state machine; 0 if the node lacks it.</summary>
    internal int GetMaxFeatureLevel(string name) => FindMachine(name)?.MaxFeatureLevel ?? 0;

    internal StateMachineSupport? FindMachine(string name) =>
        StateMachines.Find(machine => machine.Name == name).Case as StateMachineSupport;

    /// <summary>Whether the same disk had a later start, or another start with the same count.</summary>
    internal bool IsSupersededBy(NodeInfo other) =>
        Disk == other.Disk && (StartCount < other.StartCount || (StartCount == other.StartCount && StartId != other.StartId));
}

/// <summary>What a node stores besides its term, vote and log. It is not replicated.</summary>
/// <param name="Info">The node itself.</param>
/// <param name="Peers">The latest information that the node has accepted from each other node.</param>
/// <param name="PromisedTimeout">
/// The longest minimum election timeout on which a lease may still rely. After a restart, the node does not vote for this time.
/// </param>
/// <param name="FirstConfiguration">
/// The configuration with which the cluster was bootstrapped, for first members that have not stored it yet. Empty at other nodes.
/// </param>
[Experimental("RXRAFT001")]
public sealed record NodeMetadata(
    NodeInfo Info, Map<Ascending<NodeId>, NodeId, NodeInfo> Peers, TimeSpan PromisedTimeout, ClusterConfiguration FirstConfiguration)
{
    /// <summary>The disk id that the node gave up when a peer proved its storage to be an old copy.</summary>
    public Option<DiskId> AbandonedDisk { get; init; }

    /// <summary>The disks of peers that the node saw replaced while it was blank. It takes no first configuration from them.</summary>
    public Seq<DiskId> ReplacedDisks { get; init; }

    /// <summary>The latest digest for <see cref="ProtocolOptions.CheckReplay"/>; null if there is none.</summary>
    public StateDigest? ReplayDigest { get; init; }

    /// <summary>Whether an operator has marked this storage, while it was blank, as the beginning of a new cluster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayCreateCluster { get; init; }

    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(NodeMetadata? other) =>
        other is not null && Info == other.Info && PromisedTimeout == other.PromisedTimeout
        && FirstConfiguration == other.FirstConfiguration && AbandonedDisk.IsSameAs(other.AbandonedDisk)
        && ReplayDigest == other.ReplayDigest && ReplacedDisks.HasSameItems(other.ReplacedDisks)
        && MayCreateCluster == other.MayCreateCluster
        && Peers.Keys.HasSameItems(other.Peers.Keys) && Peers.Values.HasSameItems(other.Peers.Values);

    /// <inheritdoc/>
    public override int GetHashCode() => Info.Disk.GetHashCode();

    /// <summary>Creates the metadata of a disk on which no node has started yet.</summary>
    internal static NodeMetadata CreateBlank(DiskId disk) =>
        new(NodeInfo.None with { Disk = disk }, Peers: [], PromisedTimeout: TimeSpan.Zero, ClusterConfiguration.Empty);
}
