using static RxRaft.ClusterConfiguration;

namespace RxRaft.Protocol;

/// <summary>Keeps the <see cref="ClusterMetadata"/> in the leader's log up to date.</summary>
/// <remarks>§4.1. A change of the metadata alone is a configuration entry with the same members.</remarks>
internal static class MetadataUpdates
{
    /// <summary>Returns the metadata of the leader's next configuration.</summary>
    public static ClusterMetadata GetMetadataFor(NodeState state, ClusterConfiguration next)
    {
        var (current, metadata) = (state.Configuration, state.Configuration.Metadata);
        var voters = current is Joint joint ? joint.OldVoters : ((Simple)current).Voters;
        var removed = current.MemberSet.Except(next.MemberSet).Union(voters.Filter(voter => !next.IsVoter(voter)));
        return MemberAddresses.Update(
            state, next, metadata with { Disks = GetDisks(state, next), Removed = metadata.Removed.Union(removed) });
    }

    /// <summary>Changes the timeouts when the voters have agreed on others, and then records them.</summary>
    /// <param name="state">Any node; appends nothing unless it is a leader without a pending transfer or membership change.</param>
    public static Transition UpdateIfIdle(NodeState state)
    {
        if (state.Role is not Role.Leader leader || !Membership.IsIdle(state, leader)) return state.ToTransition();

        var (metadata, timeouts) = (state.Configuration.Metadata, state.Identity.Info.Timeouts);
        return metadata.Timeouts == timeouts
            ? AgreedTimeouts.UpdateLeader(state, leader)
            : Membership.AppendConfiguration(state, state.Configuration, metadata with { Timeouts = timeouts });
    }

    /// <summary>Voters keep their disks. A new voter gets the one with which it has caught up.</summary>
    private static Map<Ascending<NodeId>, NodeId, DiskId> GetDisks(NodeState state, ClusterConfiguration next) =>
        next.MemberSet.Filter(next.IsVoter).Fold(NodeMap.Empty<DiskId>(), (disks, voter) =>
            (state.Configuration.Metadata.Disks.Find(voter) || FindCurrentDisk(state, voter)).Match(disk => disks.Add(voter, disk), disks));

    private static Option<DiskId> FindCurrentDisk(NodeState state, NodeId node) =>
        state.FindInfo(node).Map(info => info.Disk);
}
