using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Stops commands before they fill a disk or the memory. Elections, reads, snapshots and membership changes continue.</summary>
/// <remarks>
/// <para>
/// A disk, a log and a state have the same rule. At their limit only <i>essential</i> commands pass: those that keep leases and running
/// work alive, or that remove data. The algorithm sees only the bytes of a command, so the node that has read it asks
/// <see cref="FindRefusal"/>. When those commands have used up the reserve of a disk or a log, the algorithm rejects all.
/// </para>
/// <para>
/// Like the space alarm of etcd, but it ends by itself, and followers that no quorum needs do not stop the cluster. Safety does not
/// depend on it: a rejected command is in no log, and a refused append is like a lost one.
/// </para>
/// </remarks>
internal static class SpaceShortage
{
    /// <summary>At this multiple of its limit, a full log or state has no room for essential commands either.</summary>
    public const double ReserveEnd = 1.5;

    /// <summary>From the least to the most harmful.</summary>
    private enum Severity { None, FullState, OnReserve, Critical }

    /// <summary>Handles a report of the storage. A new shortage starts a snapshot, which frees the log (§5.1.2).</summary>
    public static Transition OnDiskSpaceChanged(NodeState state, DiskSpace disk)
    {
        var needsSnapshot = disk >= DiskSpace.Low && (disk > state.Space.Disk || state.Space.NeedsSnapshot);
        var updated = state with { Space = state.Space with { Disk = disk, NeedsSnapshot = needsSnapshot, RefusedTerm = Term.Zero } };
        if (!updated.Space.IsShort) return updated.ClearAlarm(AlarmKind.LowDiskSpace);

        var problem = disk == DiskSpace.Low
            ? "Free disk space is below the reserve, so commands that need this node are rejected unless they are essential"
            : "The disk is full, so all commands that need this node are rejected, and leases end with the next election";
        return updated.RaiseAlarm(AlarmKind.LowDiskSpace, $"{problem}. Free some space or enlarge the disk")
            .Then(Compaction.TakeSnapshotIfDue);
    }

    /// <summary>Returns the worst shortage of the node itself.</summary>
    public static Shortage GetOwn(NodeState state) =>
        state.Space.Disk >= DiskSpace.Critical ? Shortage.CriticalDisk
        : IsLogFull(state, ReserveEnd) ? Shortage.CriticalLog
        : state.Space.IsShort ? Shortage.Disk
        : IsLogFull(state) ? Shortage.FullLog
        : StateQuota.IsFull(state) ? Shortage.FullState
        : Shortage.None;

    /// <summary>Returns the shortage that a follower has last reported.</summary>
    public static Shortage GetReported(Leader leader, NodeId follower) => leader.FollowersShortOfSpace.Find(follower).IfNone(Shortage.None);

    /// <summary>Whether a node with this shortage is unfit. One with a full state is not: it serves as well as the others.</summary>
    public static bool IsUnfit(Shortage shortage) => GetSeverity(shortage) >= Severity.OnReserve;

    public static bool StopsAllCommands(Shortage shortage) => GetSeverity(shortage) == Severity.Critical;

    public static bool IsOfDisk(Shortage shortage) => shortage is Shortage.Disk or Shortage.CriticalDisk;

    public static bool IsOfLog(Shortage shortage) => shortage is Shortage.FullLog or Shortage.CriticalLog;

    /// <summary>Whether a follower has room for the leadership: it is fit, or at least it could still keep the leases.</summary>
    public static bool HasRoomToLead(NodeState state, Leader leader, NodeId follower) =>
        !IsUnfit(GetReported(leader, follower)) || IsWorse(GetOwn(state), GetReported(leader, follower));

    /// <summary>Whether any leader could commit essential commands. Otherwise an election would end all leases.</summary>
    public static bool HasQuorumWithReserve(NodeState state, Leader leader) => state.Configuration.GetQuorumValue(voter =>
        voter == state.Self
            ? !StopsAllCommands(GetOwn(state))
            : !StopsAllCommands(GetReported(leader, voter)) && !IsSilent(state, leader, voter));

    /// <summary>Returns the shortage that the leader announces, as far as this node knows.</summary>
    public static Shortage GetOfCluster(NodeState state) =>
        state.Role is Leader leader ? GetAnnounced(state, leader) : state.Space.LeaderShortage;

    /// <summary>Whether no snapshot can shorten the log, and it has reached a multiple of its limit.</summary>
    public static bool IsLogFull(NodeState state, double multiple = 1) =>
        (state.HasAlarm(AlarmKind.SnapshotFailed) || state.HasAlarm(AlarmKind.ApplyStopped) || SnapshotRepair.AwaitsLeader(state))
        && state.Log.Size - state.Log.GetSizeUpTo(state.Log.Base.Index) >= multiple * state.Options.Snapshots.LogLimit;

    /// <summary>Returns the outcome of a command that must not be proposed now; null if it may be.</summary>
    public static RequestOutcome.Rejected? FindRefusal(NodeState state, bool isEssential)
    {
        var shortage = state.LeaderId.IsSome ? GetOfCluster(state) : Shortage.None;
        return shortage == Shortage.None || (isEssential && !StopsAllCommands(shortage)) ? null : CreateRejection(state, shortage);
    }

    /// <summary>Whether a leader appends no command at all.</summary>
    public static bool RejectsCommands(NodeState state, Leader leader) =>
        StopsAllCommands(AddNeededFollowers(state, leader, GetOwn(state)));

    /// <summary>Returns the shortage for which commands fail. A leader that is about to hand over leaves out its own.</summary>
    public static Shortage GetAnnounced(NodeState state, Leader leader)
    {
        var own = GetOwn(state);
        return AddNeededFollowers(state, leader, IsUnfit(own) && LeaderFitness.ExpectsSuccessor(state, leader) ? Shortage.None : own);
    }

    /// <summary>Creates the outcome of a command at a leader that appends none.</summary>
    /// <remarks>A forwarded command is not certainly rejected: the network may deliver a copy while there is space.</remarks>
    public static RequestOutcome CreateOutcome(NodeState state, bool isForwarded) => isForwarded
        ? new RequestOutcome.Unknown()
        : FindRefusal(state, isEssential: true) ?? (RequestOutcome)new RequestOutcome.NotLeader(None);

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
    /// A full log still takes the entries of a leader that restricts commands as much as this node would. They are limited, and may end
    /// with a configuration or with the first entry of a term, which the quorum cannot commit without this node.
    /// </remarks>
    public static bool RefusesAppends(NodeState state) =>
        (state.Space.Disk == DiskSpace.Exhausted && state.Space.RefusedTerm == state.CurrentTerm)
        || (IsLogFull(state) && IsWorse(GetOwn(state), state.Space.LeaderShortage));

    private static Severity GetSeverity(Shortage shortage) => shortage switch
    {
        Shortage.None => Severity.None,
        Shortage.FullState => Severity.FullState,
        Shortage.Disk or Shortage.FullLog => Severity.OnReserve,
        Shortage.CriticalDisk or Shortage.CriticalLog => Severity.Critical,
    };

    private static bool IsWorse(Shortage shortage, Shortage other) => GetSeverity(shortage) > GetSeverity(other);

    /// <summary>Returns the worse of the leader's own shortage and that of the followers that its quorum needs.</summary>
    private static Shortage AddNeededFollowers(NodeState state, Leader leader, Shortage own)
    {
        var needed = leader.FollowersShortOfSpace.IsEmpty ? Shortage.None : GetOfNeededFollowers(state, leader);
        var worst = IsWorse(needed, own) ? needed : own;
        return worst == Shortage.FullState && StateQuota.IsWaived(state, leader) ? Shortage.None : worst;
    }

    private static Shortage GetOfNeededFollowers(NodeState state, Leader leader) =>
        Needs(state, leader, Severity.Critical) ? Choose(state, leader, Shortage.CriticalDisk, Shortage.CriticalLog)
        : Needs(state, leader, Severity.OnReserve) ? Choose(state, leader, Shortage.Disk, Shortage.FullLog)
        : NeedsFullFollower(state, leader) ? Shortage.FullState
        : Shortage.None;

    private static Shortage Choose(NodeState state, Leader leader, Shortage ofDisk, Shortage ofLog) =>
        GetShortVoters(state, leader, IsOfDisk).IsEmpty ? ofLog : ofDisk;

    private static RequestOutcome.Rejected CreateRejection(NodeState state, Shortage shortage)
    {
        var accepted = StopsAllCommands(shortage) ? "no commands are accepted" : "only commands with FreesMemory are accepted";
        return IsOfDisk(shortage)
                ? new(RejectionCause.LowDiskSpace, $"too little disk space at {NameNodes(state, IsOfDisk)}; {accepted} until there is more")
            : IsOfLog(shortage)
                ? new(RejectionCause.LogFull, $"the log is full at {NameNodes(state, IsOfLog)}, because snapshots fail or applying has "
                    + $"stopped, so {accepted}; see the alarms there")
            : new(RejectionCause.StateFull, $"the state is full, so {accepted}; remove data with such a command, or run 'rxraft admit' to "
                + "accept all commands for a while");
    }

    private static string NameNodes(NodeState state, Func<Shortage, bool> isMeant) => state.Role is Leader leader
        ? TextFormat.Nodes(GetShortVoters(state, leader, isMeant).Union(isMeant(GetOwn(state)) ? NodeSet.Of(state.Self) : []))
        : $"the leader {(NodeId)state.LeaderId} or its quorum";

    private static NodeIds GetShortVoters(NodeState state, Leader leader, Func<Shortage, bool> isMeant) =>
        NodeSet.From(leader.FollowersShortOfSpace.Filter((node, cause) => isMeant(cause) && state.Configuration.IsVoter(node)).Keys);

    private static bool HasNewCommand(RaftLog log, AppendEntries request) =>
        request.Entries.Exists(entry => entry.Payload is Payload.Command && !log.Contains(entry.Position));

    private static bool Needs(NodeState state, Leader leader, Severity atLeast) =>
        NeedsShortFollower(state, leader, follower => GetSeverity(GetReported(leader, follower)) >= atLeast);

    // The report of a silent follower says nothing about the state now: data may have been removed since.
    private static bool NeedsFullFollower(NodeState state, Leader leader) => NeedsShortFollower(
        state, leader, follower => leader.FollowersShortOfSpace.ContainsKey(follower) && !IsSilent(state, leader, follower));

    private static bool NeedsShortFollower(NodeState state, Leader leader, Func<NodeId, bool> isShort) =>
        leader.FollowersShortOfSpace.Keys.Exists(follower => state.Configuration.IsVoter(follower) && isShort(follower))
        && !state.Configuration.GetQuorumValue(voter =>
            voter == state.Self || (!isShort(voter) && !IsSilent(state, leader, voter)
                && KeepsUp(state, leader.Followers[voter])));

    public static bool IsSilent(NodeState state, Leader leader, NodeId follower) =>
        leader.Health.Find(follower).Exists(health => state.Now - health.LastAnswer > state.Options.MaxElectionTimeout);

    // Under load, a follower that is down stops counting before it is silent for long: when its appends in flight reach their limit.
    private static bool KeepsUp(NodeState state, FollowerProgress follower) =>
        follower.MatchIndex >= state.CommitIndex
        || (follower is FollowerProgress.Replicate replicate && Replication.HasInflightCapacity(state.Options.Limits, replicate));
}
