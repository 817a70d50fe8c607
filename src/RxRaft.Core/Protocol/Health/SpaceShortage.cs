using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Stops commands before they fill a disk or the memory. Elections, reads, snapshots and membership changes continue.</summary>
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

    /// <summary>Returns why the node itself has no room for more commands.</summary>
    public static Shortage GetOwn(NodeState state) =>
        state.Space.IsShort ? Shortage.Disk
        : IsLogFull(state) ? Shortage.FullLog
        : StateQuota.IsFull(state) ? Shortage.FullState
        : Shortage.None;

    /// <summary>Whether a node with this shortage is unfit. One with a full state is not: it serves as well as the others.</summary>
    public static bool StopsAllCommands(Shortage shortage) => shortage is Shortage.Disk or Shortage.FullLog;

    /// <inheritdoc cref="StopsAllCommands(Shortage)"/>
    public static bool StopsAllCommands(Leader leader, NodeId follower) =>
        StopsAllCommands(leader.FollowersShortOfSpace.Find(follower).IfNone(Shortage.None));

    /// <summary>Returns the shortage that the leader announces, as far as this node knows.</summary>
    public static Shortage GetOfCluster(NodeState state) =>
        state.Role is Leader leader ? GetAnnounced(state, leader) : state.Space.LeaderShortage;

    /// <summary>Whether no snapshot can shorten the log, and it has reached a multiple of its limit.</summary>
    public static bool IsLogFull(NodeState state, double multiple = 1) =>
        (state.HasAlarm(AlarmKind.SnapshotFailed) || state.HasAlarm(AlarmKind.ApplyStopped) || SnapshotRepair.AwaitsLeader(state))
        && state.Log.Size - state.Log.GetSizeUpTo(state.Log.Base.Index) >= multiple * state.Options.Snapshots.LogLimit;

    /// <summary>Returns why a leader rejects commands: because of its own shortage, or one of a follower that its quorum needs.</summary>
    /// <remarks>A leader with a full log first tries to transfer its leadership, so it has a little more room.</remarks>
    public static Shortage GetForLeader(NodeState state, Leader leader) =>
        state.Space.IsShort ? Shortage.Disk
        : IsLogFull(state, multiple: 1.25) ? Shortage.FullLog
        : !leader.FollowersShortOfSpace.IsEmpty && NeedsUnfitFollower(state, leader) ? GetCauseAtFollowers(state, leader)
        : StateQuota.IsWaived(state, leader) ? Shortage.None
        : StateQuota.IsFull(state) || (!leader.FollowersShortOfSpace.IsEmpty && NeedsFullFollower(state, leader)) ? Shortage.FullState
        : Shortage.None;

    /// <summary>Whether <see cref="GetForLeader"/> has a cause that stops all commands.</summary>
    public static bool RejectsCommands(NodeState state, Leader leader) => StopsAllCommands(GetForLeader(state, leader));

    /// <summary>Returns the shortage for which commands fail. None at a leader that hands over, because the next one takes them.</summary>
    public static Shortage GetAnnounced(NodeState state, Leader leader) =>
        state.Space.IsShort && LeaderFitness.ExpectsSuccessor(state, leader) ? Shortage.None : GetForLeader(state, leader);

    /// <summary>Creates the outcome of a command at a leader that rejects commands.</summary>
    /// <remarks>A forwarded command is not certainly rejected: the network may deliver a copy while there is space.</remarks>
    public static RequestOutcome CreateOutcome(NodeState state, Leader leader, bool isForwarded)
    {
        if (isForwarded) return new RequestOutcome.Unknown();

        var shortage = GetAnnounced(state, leader);
        if (shortage == Shortage.None) return new RequestOutcome.NotLeader(None);

        var nodes = GetShortVoters(state, leader, shortage).Union(GetOwn(state) == shortage ? NodeSet.Of(state.Self) : []);
        return CreateRejection(shortage, TextFormat.Nodes(nodes));
    }

    /// <summary>Creates the outcome of a command that certainly had no effect.</summary>
    public static RequestOutcome CreateRejection(Shortage shortage, string nodes) => shortage == Shortage.Disk
        ? new RequestOutcome.Rejected(
            RejectionCause.LowDiskSpace, $"too little disk space at {nodes}; commands are accepted again when there is more")
        : new RequestOutcome.Rejected(
            RejectionCause.LogFull, $"the log is full at {nodes}, because snapshots fail or applying has stopped; see the alarms there");

    /// <summary>Records whether a follower is short of space.</summary>
    public static Leader RecordReply(Leader leader, NodeId follower, AppendEntriesReply reply) =>
        reply.Shortage != Shortage.None
            ? leader with { FollowersShortOfSpace = leader.FollowersShortOfSpace.AddOrUpdate(follower, reply.Shortage) }
        : leader.FollowersShortOfSpace.IsEmpty ? leader
        : leader with { FollowersShortOfSpace = leader.FollowersShortOfSpace.Remove(follower) };

    /// <summary>Records whether the leader rejects commands, and whether this follower has to refuse its commands.</summary>
    public static NodeState RecordAppend(NodeState state, AppendEntries request)
    {
        var space = state.Space;
        if (request.Shortage != space.LeaderShortage) space = space with { LeaderShortage = request.Shortage };
        if (space.Disk == DiskSpace.Exhausted && HasNewCommand(state.Log, request)) space = space with { RefusedTerm = request.Term };
        return ReferenceEquals(space, state.Space) ? state : state with { Space = space };
    }

    /// <summary>Whether a follower refuses appends. That includes heartbeats, or the leader would send the commands again.</summary>
    /// <remarks>
    /// A full log still takes the entries of a leader that rejects commands. They are limited, and may end with a configuration or with
    /// the first entry of a term, which the quorum cannot commit without this node.
    /// </remarks>
    public static bool RefusesAppends(NodeState state) =>
        (state.Space.Disk == DiskSpace.Exhausted && state.Space.RefusedTerm == state.CurrentTerm)
        || (!StopsAllCommands(state.Space.LeaderShortage) && IsLogFull(state));

    private static NodeIds GetShortVoters(NodeState state, Leader leader, Shortage shortage) =>
        NodeSet.From(leader.FollowersShortOfSpace.Filter((node, cause) => cause == shortage && state.Configuration.IsVoter(node)).Keys);

    private static bool HasNewCommand(RaftLog log, AppendEntries request) =>
        request.Entries.Exists(entry => entry.Payload is Payload.Command && !log.Contains(entry.Position));

    private static Shortage GetCauseAtFollowers(NodeState state, Leader leader) =>
        GetShortVoters(state, leader, Shortage.Disk).IsEmpty ? Shortage.FullLog : Shortage.Disk;

    private static bool NeedsUnfitFollower(NodeState state, Leader leader) =>
        NeedsShortFollower(state, leader, follower => StopsAllCommands(leader, follower));

    // The report of a silent follower says nothing about the state now: data may have been removed since.
    private static bool NeedsFullFollower(NodeState state, Leader leader) => NeedsShortFollower(
        state, leader, follower => leader.FollowersShortOfSpace.ContainsKey(follower) && !IsSilent(state, leader, follower));

    private static bool NeedsShortFollower(NodeState state, Leader leader, Func<NodeId, bool> isShort) =>
        leader.FollowersShortOfSpace.Keys.Exists(follower => state.Configuration.IsVoter(follower) && isShort(follower))
        && !state.Configuration.GetQuorumValue(voter =>
            voter == state.Self || (!isShort(voter) && !IsSilent(state, leader, voter)
                && KeepsUp(state, leader.Followers[voter])));

    private static bool IsSilent(NodeState state, Leader leader, NodeId follower) =>
        leader.Health.Find(follower).Exists(health => state.Now - health.LastAnswer > state.Options.MaxElectionTimeout);

    // Under load, a follower that is down stops counting before it is silent for long: when its appends in flight reach their limit.
    private static bool KeepsUp(NodeState state, FollowerProgress follower) =>
        follower.MatchIndex >= state.CommitIndex
        || (follower is FollowerProgress.Replicate replicate && Replication.HasInflightCapacity(state.Options.Limits, replicate));
}
