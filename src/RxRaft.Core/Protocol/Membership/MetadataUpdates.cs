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
        if (metadata.IsEmpty) return metadata;

        var voters = current is Joint joint ? joint.OldVoters : ((Simple)current).Voters;
        var removed = current.Members.Except(next.Members).Union(voters.Filter(voter => !next.IsVoter(voter)));
        return MemberAddresses.Update(
            state, next, metadata with { Disks = GetDisks(state, next), Removed = metadata.Removed.Union(removed) });
    }

    /// <summary>Raises the library level to 2 when all members understand it, and records changed timeouts.</summary>
    /// <param name="state">Any node; appends nothing unless it is a leader without a pending transfer or membership change.</param>
    public static Transition UpdateIfIdle(NodeState state)
    {
        if (state is not { Identity: { } identity, Role: Role.Leader leader }) return state.ToTransition();

        // Only a committed identity is final: before, another leader could replace the entry, and draw another one.
        if (identity.Info.Cluster == ClusterIdentity.None
            && state.CommittedMetadata is { IsEmpty: false } committed)
            return state.WithInfo(identity.Info with { Cluster = committed.Identity })
                .WithReason(new Reason.LibraryLevelRaised(committed.LibraryLevel, committed.Identity));
        if (!Membership.IsIdle(state, leader)) return state.ToTransition();

        var metadata = state.Configuration.Metadata;
        if (metadata.IsEmpty) return RaiseLibraryLevelIfPossible(state, identity, leader);
        return metadata.Timeouts == identity.Info.Timeouts
            ? AgreedTimeouts.UpdateLeader(state, leader)
            : Membership.AppendConfiguration(state, state.Configuration, metadata with { Timeouts = identity.Info.Timeouts });
    }

    /// <summary>Says what the cluster of a starting node lacks, if it has not been upgraded completely.</summary>
    public static Transition WarnAtLevel1(NodeState state) => state.Configuration is { IsEmpty: false, Metadata.IsEmpty: true } members
        ? state.WithReason(new Reason.SettingsWarning(
            $"the cluster stays at library level 1, without checks of disks and states, until all members ({members}) run this "
            + "version and replicate; remove those that are gone"))
        : state.ToTransition();

    private static Transition RaiseLibraryLevelIfPossible(NodeState state, IdentityState identity, Role.Leader leader)
    {
        // A member that does not replicate may have lost its storage. Its new disk must not be recorded as that of a voter.
        foreach (var (member, progress) in leader.Followers)
            if (progress is not FollowerProgress.Replicate || !identity.Stored.Peers.ContainsKey(member)) return state.ToTransition();

        var metadata = new ClusterMetadata(
            LibraryLevel: 2, ClusterIdentity.FromRandom(Randomness.Combine(identity.Info.StartId, state.CurrentTerm.Value, 0)),
            identity.Info.Timeouts, GetDisks(state, state.Configuration),
            Removed: ((Simple)state.Configuration).Learners);           // they may have been voters
        return Membership.AppendConfiguration(state, state.Configuration, metadata);
    }

    /// <summary>Voters keep their disks. A new voter gets the one with which it has caught up.</summary>
    private static Map<NodeId, DiskId> GetDisks(NodeState state, ClusterConfiguration next) =>
        next.Members.Filter(next.IsVoter).Fold(Map<NodeId, DiskId>(), (disks, voter) =>
            (state.Configuration.Metadata.Disks.Find(voter) || FindCurrentDisk(state, voter)).Match(disk => disks.Add(voter, disk), disks));

    private static Option<DiskId> FindCurrentDisk(NodeState state, NodeId node) =>
        state.Identity is not { } identity ? None
        : node == state.Self ? identity.Info.Disk
        : identity.Stored.Peers.Find(node).Map(peer => peer.Disk);
}
