namespace RxRaft.Protocol;

/// <summary>Stops a node with restored or copied storage from voting, until an operator trusts that storage.</summary>
/// <remarks>
/// §3.8. A restored or copied directory has the right disk id, but may lack votes and entries. When a peer proves that, the node draws a
/// new disk id. So the knowledge outlives restarts and leaders, and <see cref="Identification"/> treats the disk like a wiped one.
/// </remarks>
internal static class RestoredStorage
{
    /// <summary>More starts than any other copy of a disk can have had.</summary>
    private const ulong StartsAhead = 1_000_000;

    /// <summary>Notifies the followers that have lost acknowledged entries. Called with each heartbeat.</summary>
    public static Transition NotifyExcludedFollowers(NodeState state) =>
        state.Role is Role.Leader leader && leader.AnyFollower(state, static (_, progress) => progress is FollowerProgress.Excluded)
            ? leader.Followers.Fold(state.ToTransition(), (transition, follower, progress) =>
                progress is FollowerProgress.Excluded && state.Identity.Stored.Peers.Find(follower).Case is NodeInfo info
                    ? transition.Send(follower, new RaftMessage.SenderRejected(state.CurrentTerm, SenderRejectionCause.LostEntries, info))
                    : transition)
            : state.ToTransition();

    /// <summary>Whether a rejection shows that this node's storage was restored or copied, and is not only about a late message.</summary>
    public static bool IsProvedBy(RaftMessage.SenderRejected rejection, NodeInfo own) => own.IsSupersededBy(rejection.Subject)
        || (rejection.Cause is SenderRejectionCause.LostEntries && own.Disk == rejection.Subject.Disk
            && own.StartCount == rejection.Subject.StartCount);

    /// <summary>Whether the storage of a voter was proved to be an old copy, and has been neither trusted nor added again since.</summary>
    public static bool IsOldCopy(PersistentState stored, NodeId self) =>
        stored.Metadata is { AbandonedDisk.Case: DiskId abandoned, Info.Disk: var current } && current != abandoned
        && stored.Log.Configuration.Metadata.Disks.Find(self).Is(abandoned);

    /// <summary>Gives up the node's disk id, and with it any campaign or leadership.</summary>
    public static Transition ReplaceDiskId(NodeState state, NodeInfo own)
    {
        var replaced = state.WithStored(state.Identity.Stored with { AbandonedDisk = own.Disk })
            .WithInfo(own with { Disk = new(Randomness.Combine(own.Disk.Value, own.StartId, own.StartCount)) })
            .WithDiscovery(state.Identity.Discovery with { Deadline = state.Now });
        return state.Role is Role.Leader leader
            ? LeaderLifecycle.StepDown(replaced, leader, new StepDownCause.Removed())
            : (replaced with { Role = new Role.Follower(state.LeaderId) }).ToTransition();
    }

    /// <summary>Takes the disk id of the voter again, because too many nodes have given theirs up to leave a quorum.</summary>
    public static Transition OnTrustStorage(NodeState state, RequestId request)
    {
        if (state.IsVoter) return state.Answer(request, new RequestOutcome.Done());
        if (state.Configuration.Metadata.Disks.Find(state.Self).Case is not DiskId disk)
            return state.Reject(request, RejectionCause.NotAVoter, $"the storage of {state.Self} is not that of a voter");
        if (state.LeaderId.Case is NodeId leader)
            return state.Reject(request, RejectionCause.LeaderExists,
                $"{leader} is leader, so there is a safe way: remove {state.Self} and add it again");

        var own = state.Identity.Info;
        return state.WithInfo(own with { Disk = disk, StartCount = own.StartCount + StartsAhead })
            .Answer(request, new RequestOutcome.Done());
    }
}
