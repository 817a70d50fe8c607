using System.Linq;

namespace RxRaft.TestSupport;

/// <summary>Starts nodes of a cluster that has already been founded, so that a test need not play the founding first.</summary>
/// <remarks>
/// The nodes start with <see cref="Raft.Boot"/>, like every node. Their storage is what the founding leaves, and each knows the first start
/// of S1 to S9. The disk id and the start id of a node are its own id.
/// </remarks>
public static class FoundedCluster
{
    private const int KnownNodes = 9;

    public static readonly ClusterIdentity Identity = new(0xC1);

    /// <summary>Starts a node for the first time.</summary>
    /// <param name="content">Its term, vote and log; by default none.</param>
    public static Transition Boot(NodeId node, ClusterConfiguration members, ProtocolOptions settings, PersistentState? content = null) =>
        Raft.Boot(node, ClusterConfiguration.Empty, settings, CreateStorage(node, members, settings, content), startId: node.Value);

    /// <summary>Creates the storage of a node before its first start. That start must have the node's id as its start id.</summary>
    /// <param name="members">The first members, unless the snapshot of the log has some. Empty for a node that is yet to be added.</param>
    /// <param name="content">Its term, vote and log; by default none.</param>
    public static PersistentState CreateStorage(
        NodeId node, ClusterConfiguration members, ProtocolOptions settings, PersistentState? content = null)
    {
        var (term, vote, log) = content ?? PersistentState.Empty;
        var first = AddMetadata(log.Snapshot.Configuration.IsEmpty ? members : log.Snapshot.Configuration, settings);
        var others = Enumerable.Range(1, KnownNodes).Select(id => new NodeId((ulong)id)).Where(other => other != node);
        var peers = NodeMap.From(others.Select(other => (other, GetInfo(other, settings))));
        return new(term, vote, first.IsEmpty ? log : log.WithSnapshot(log.Snapshot with { Configuration = first }, log.Base))
        {
            Metadata = new(GetInfo(node, settings) with { StartCount = 0 }, peers, settings.MinElectionTimeout, first),
        };
    }

    /// <summary>Returns what a node says about itself in its first run: the <see cref="RaftMessage.Sender"/> of its messages.</summary>
    public static NodeInfo GetInfo(NodeId node, ProtocolOptions settings)
    {
        var timeouts = GetTimeouts(settings);
        return new(Identity, new(node.Value), StartCount: 1, StartId: node.Value, ClusterMetadata.MaxLibraryLevel, timeouts, timeouts)
        {
            HoldUpgrades = settings.HoldUpgrades,
            ServesLeaseReads = settings.UseLeaseReads,
        };
    }

    /// <summary>Makes a list of members a configuration of the cluster, as a leader appends it.</summary>
    public static ClusterConfiguration AddMetadata(ClusterConfiguration members, ProtocolOptions settings)
    {
        if (members.IsEmpty) return members;

        var disks = NodeMap.From(toSeq(members.Members).Filter(members.IsVoter).Map(voter => (voter, new DiskId(voter.Value))));
        var level = members.Metadata.IsEmpty ? ClusterMetadata.MaxLibraryLevel : members.Metadata.LibraryLevel;
        return members with { Metadata = new(level, Identity, GetTimeouts(settings), disks, Removed: []) };
    }

    private static Timeouts GetTimeouts(ProtocolOptions settings) =>
        new(settings.MinElectionTimeout, settings.MaxElectionTimeout, settings.HeartbeatInterval, settings.ClockDriftBound);
}
