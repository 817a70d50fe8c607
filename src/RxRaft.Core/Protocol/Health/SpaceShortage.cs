using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Stops commands before they fill a disk. Elections, reads, snapshots and membership changes continue.</summary>
/// <remarks>
/// Like the space alarm of etcd, but it ends by itself, and followers that no quorum needs do not stop the cluster. Safety does not
/// depend on it: a rejected command is in no log, and a refused append is like a lost one.
/// </remarks>
internal static class SpaceShortage
{
    /// <summary>Handles a report of the storage. A new shortage starts a snapshot, which frees the log (§5.1.2).</summary>
    public static Transition OnDiskSpaceChanged(NodeState state, DiskSpace disk)
    {
        var needsSnapshot = disk >= DiskSpace.Low && (disk > state.Space.Disk || state.Space.NeedsSnapshot);
        var updated = state with { Space = state.Space with { Disk = disk, NeedsSnapshot = needsSnapshot, RefusedTerm = Term.Zero } };
        if (!updated.Space.IsShort) return updated.ClearAlarm(AlarmKind.LowDiskSpace);

        var problem = disk == DiskSpace.Low
            ? "Free disk space is below the reserve, so commands that need this node are rejected"
            : "The disk is full, so this node stores no more commands";
        return updated.RaiseAlarm(AlarmKind.LowDiskSpace, $"{problem}. Free some space or enlarge the disk")
            .Then(Compaction.TakeSnapshotIfDue);
    }

    /// <summary>Whether the leader is short of space, or its quorum depends on a follower that is.</summary>
    public static bool RejectsCommands(NodeState state, Leader leader) =>
        state.Space.IsShort || (!leader.FollowersShortOfSpace.IsEmpty && NeedsShortFollower(state, leader));

    /// <summary>Creates the outcome of a command at a leader that rejects commands.</summary>
    /// <remarks>A forwarded command is not certainly rejected: the network may deliver a copy while there is space.</remarks>
    public static RequestOutcome CreateOutcome(NodeState state, Leader leader, bool isForwarded) => isForwarded
        ? new RequestOutcome.Unknown()
        : CreateRejection(TextFormat.Nodes(leader.FollowersShortOfSpace.Filter(state.Configuration.IsVoter)
            .Union(state.Space.IsShort ? Set(state.Self) : [])));

    /// <summary>Creates the outcome of a command that certainly had no effect.</summary>
    public static RequestOutcome CreateRejection(string nodes) => new RequestOutcome.Rejected(
        RejectionCause.LowDiskSpace, $"too little disk space at {nodes}; commands are accepted again when there is more");

    /// <summary>Records whether a follower is short of space.</summary>
    public static Leader RecordReply(Leader leader, NodeId follower, AppendEntriesReply reply) =>
        reply.IsShortOfSpace ? leader with { FollowersShortOfSpace = leader.FollowersShortOfSpace.AddOrUpdate(follower) }
        : leader.FollowersShortOfSpace.IsEmpty ? leader
        : leader with { FollowersShortOfSpace = leader.FollowersShortOfSpace.Remove(follower) };

    /// <summary>Records whether the leader rejects commands, and whether this follower has to refuse its commands.</summary>
    public static NodeState RecordAppend(NodeState state, AppendEntries request)
    {
        var space = state.Space;
        if (request.RejectsCommands != space.LeaderRejectsCommands) space = space with { LeaderRejectsCommands = request.RejectsCommands };
        if (space.Disk == DiskSpace.Exhausted && HasNewCommand(state.Log, request)) space = space with { RefusedTerm = request.Term };
        return ReferenceEquals(space, state.Space) ? state : state with { Space = space };
    }

    /// <summary>Whether a follower refuses appends. That includes heartbeats, or the leader would send the commands again.</summary>
    public static bool RefusesAppends(NodeState state) =>
        state.Space.Disk == DiskSpace.Exhausted && state.Space.RefusedTerm == state.CurrentTerm;

    private static bool HasNewCommand(RaftLog log, AppendEntries request) =>
        request.Entries.Exists(entry => entry.Payload is Payload.Command && !log.Contains(entry.Position));

    private static bool NeedsShortFollower(NodeState state, Leader leader) =>
        leader.FollowersShortOfSpace.Exists(state.Configuration.IsVoter)
        && !state.Configuration.GetQuorumValue(voter =>
            voter == state.Self || (!leader.FollowersShortOfSpace.Contains(voter) && KeepsUp(state, leader.Followers[voter])));

    // A follower that is down stops counting when the limits for appends in flight are reached.
    private static bool KeepsUp(NodeState state, FollowerProgress follower) =>
        follower.MatchIndex >= state.CommitIndex
        || (follower is FollowerProgress.Replicate replicate && Replication.HasInflightCapacity(state.Settings.Limits, replicate));
}
