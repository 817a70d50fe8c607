using System.Collections.Generic;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Protocol;

/// <summary>Checks the sender of each message: its cluster, its disk, and the start of its process.</summary>
/// <remarks>
/// §3.8: a server that loses persistent state "cannot safely rejoin the cluster with its prior identity". So a voter is an id
/// together with a disk, and a node with another disk counts in no quorum until an operator has removed it and added it again.
/// </remarks>
internal static class Identification
{
    /// <summary>Any node of the cluster may connect, so the stored information about those that are not members needs a limit.</summary>
    private const int MaxRememberedNonMembers = 64;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a transport waits between two attempts to connect.</summary>
    private static readonly TimeSpan ForeignPeerAlarmTime = TimeSpan.FromSeconds(5);

    /// <summary>Counts a start of the node, and records what it was started with.</summary>
    public static Transition OnStart(
        NodeState state, ulong startId, int maxLibraryLevel, IReadOnlyList<StateMachineSupport> machines, string? address)
    {
        var stored = state.Identity.Stored;
        var timeouts = Timeouts.From(state.Options);
        var info = new NodeInfo(
            stored.Info.Cluster, stored.Info.Disk, stored.Info.StartCount + 1, startId, maxLibraryLevel, timeouts, timeouts)
        {
            StateMachines = machines,
            HoldUpgrades = state.Options.HoldUpgrades,
            ServesLeaseReads = state.Options.UseLeaseReads,
            LeaderPriority = state.Options.LeaderPriority,
            Address = address,
        };

        // In term 0, the node has never answered a leader.
        var promised = state.CurrentTerm == Term.Zero ? TimeSpan.Zero : stored.PromisedTimeout;
        var identity = state.Identity with
        {
            Stored = stored with { Info = info, PromisedTimeout = promised },
            PromiseEnd = state.Now + promised,
        };

        if (!state.HasNeverJoined && info.StartCount > 1) state = StateChecks.NoteMemberStart(state);
        return AgreedTimeouts.OnStart(state with { Identity = identity }).Then(Discovery.OnStart).Then(RestoredCluster.UpdateAlarm);
    }

    /// <summary>Passes a message to a handler, unless its sender is rejected.</summary>
    public static Transition CheckSender(
        NodeState state, NodeId from, RaftMessage message, Func<NodeState, NodeId, RaftMessage, Transition> handle)
    {
        var sender = message.Sender;
        if (sender == NodeInfo.None) return ReportRejection(state, from, SenderRejectionCause.Anonymous);
        if (message is SenderRejected rejection) return OnRejected(state, from, rejection);
        if (!IsOfSameCluster(state, message)) return Reject(state, from, sender, SenderRejectionCause.OtherCluster);
        if (sender.LibraryLevel < state.Identity.Info.LibraryLevel && sender.LibraryLevel < state.CommittedMetadata.LibraryLevel)
            return Reject(state, from, sender, SenderRejectionCause.OldVersion);
        if (IsAboveOwnLevel(state, message)) return RaiseAlarm(state, DescribeOldVersion(state, from, sender));

        var known = state.Identity.Stored.Peers.Find(from).Case as NodeInfo;
        if (known is not null && sender.IsSupersededBy(known)) return Reject(state, from, known, SenderRejectionCause.EarlierStart);
        if (!state.Configuration.Metadata.HasOtherDisk(from, sender.Disk))
            return Accept(sender.Equals(known) ? state : RememberPeer(state, from, known, sender), from, message, handle);

        // Requests pass, because this node may be the one that is behind, and lack the entry that replaced the disk.
        return CountsInQuorum(message) ? Reject(state, from, sender, SenderRejectionCause.OtherDisk)
            : message is Discover ? Reject(state, from, sender, SenderRejectionCause.OtherDisk).Then(handle, from, message)
            : Accept(MemberAddresses.ObserveOtherDisk(state, from, message), from, message, handle);
    }

    /// <summary>Tells a node that it is rejected, and reports that.</summary>
    /// <param name="subject">See <see cref="SenderRejected.Subject"/>.</param>
    public static Transition Reject(NodeState state, NodeId node, NodeInfo subject, SenderRejectionCause cause) =>
        ReportRejection(state, node, cause).Send(node, new SenderRejected(state.CurrentTerm, cause, subject));

    /// <summary>Whether this node has rejected another one lately. One that stays rejected is reported again in half that time.</summary>
    public static bool WasRejectedRecently(NodeState state, NodeId node) =>
        state.Identity.ReportedRejections.Find(node).Exists(at => state.Now < at + 2 * ReportInterval);

    /// <summary>Raises the alarm for a peer of another cluster, with which the transport exchanges no messages.</summary>
    public static Transition OnForeignPeerFound(NodeState state, NodeId peer) =>
        RaiseAlarm(state, peer, SenderRejectionCause.OtherCluster)
            .Then(now => (now with { Identity = now.Identity with { AlarmEnd = now.Now + ForeignPeerAlarmTime } }).ToTransition());

    /// <summary>Acts on the deadlines of the <see cref="IdentityState"/>, and on a new configuration.</summary>
    public static Transition AfterStep(NodeState state, NodeState before)
    {
        var identity = state.Identity;
        var isDue = state.Now >= identity.NextDeadline || state.Log.ConfigurationIndex != before.Log.ConfigurationIndex;
        if (!isDue) return state.ToTransition();

        var transition = Discovery.ContinueIfDue(AgreedTimeouts.ExpirePromise(state, identity), before).Then(RestoredCluster.UpdateAlarm);
        return state.Now < identity.AlarmEnd ? transition : transition.Then(EndAlarm);
    }

    /// <summary>Reports the rejections of a node at most once a minute.</summary>
    private static Transition ReportRejection(NodeState state, NodeId node, SenderRejectionCause cause)
    {
        var reported = state.Identity.ReportedRejections;
        var isQuiet = cause is SenderRejectionCause.EarlierStart        // normal for delayed messages; a copy reports itself
            || reported.Find(node).Exists(at => state.Now < at + ReportInterval);
        if (isQuiet) return state.ToTransition();

        var identity = state.Identity with { ReportedRejections = reported.AddOrUpdate(node, state.Now) };
        return (state with { Identity = identity }).WithReason(new Reason.NodeRejected(node, cause));
    }

    /// <summary>Whether both nodes belong to the same cluster, or one of them can still become part of any.</summary>
    private static bool IsOfSameCluster(NodeState state, RaftMessage message) =>
        message.Sender.Cluster == state.Identity.Info.Cluster
        || state.IsBlank
        || message is Discover { IsBlank: true } or DiscoverReply { IsBlank: true };

    /// <summary>Whether a message has a configuration whose library level this node lacks.</summary>
    /// <remarks>
    /// A member can be rolled back just when the level rises. With that configuration, it would apply the later entries by old rules,
    /// and could not start again.
    /// </remarks>
    private static bool IsAboveOwnLevel(NodeState state, RaftMessage message)
    {
        var own = state.Identity.Info.LibraryLevel;
        if (message.Sender.LibraryLevel <= own) return false;
        if (message is AppendEntries append) return LibraryLevels.GetHighest(append.Entries) > own;
        if (message is InstallSnapshot install) return install.Snapshot.Configuration.Metadata.LibraryLevel > own;

        return message is DiscoverReply reply && reply.FirstConfiguration.Metadata.LibraryLevel > own;
    }

    private static string DescribeOldVersion(NodeState state, NodeId from, NodeInfo sender) =>
        $"{state.Self} is too old for the cluster of {from}: {from} has {LibraryLevels.Describe(sender)}, but {state.Self} has "
        + $"{LibraryLevels.Describe(state.Identity.Info)}. Upgrade RxRaft at {state.Self}, and keep its data directory";

    private static bool CountsInQuorum(RaftMessage message) =>
        message is PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply or CompareResultsReply;

    private static Transition Accept(
        NodeState state, NodeId from, RaftMessage message, Func<NodeState, NodeId, RaftMessage, Transition> handle)
    {
        var (own, cluster) = (state.Identity.Info, message.Sender.Cluster);
        var isFromLeader = message is AppendEntries or InstallSnapshot && message.Term >= state.CurrentTerm;

        // A blank node answers as part of any cluster that contacts it. That becomes final with its first entry.
        var adoptsCluster = cluster != own.Cluster && state.IsBlank && !message.IsAboutIdentity;
        var member = adoptsCluster ? state.WithInfo(own with { Cluster = cluster }) : state;

        var timeouts = message.Sender.Timeouts;
        return isFromLeader && timeouts != own.Timeouts
            ? AgreedTimeouts.Use(member, timeouts).Then(handle, from, message)
            : handle(member, from, message);
    }

    /// <remarks>
    /// A member without a recorded disk may get a new one at any time. What the old one has acknowledged must not make the new one
    /// that of a voter.
    /// </remarks>
    private static NodeState RememberPeer(NodeState state, NodeId peer, NodeInfo? known, NodeInfo info)
    {
        if (known is not null && known.Disk != info.Disk) state = Bootstrap.OnDiskOfPeerReplaced(state, known.Disk);
        var hasRestarted = info.StartCount > 1 && info.StartId != known?.StartId;
        if (hasRestarted && state.Configuration.MemberSet.Contains(peer)) state = StateChecks.NoteMemberStart(state);

        var (identity, members) = (state.Identity, state.Configuration.MemberSet);
        var peers = identity.Stored.Peers;
        if (peers.Count >= members.Count + MaxRememberedNonMembers) peers = peers.Filter((node, _) => members.Contains(node));
        var updated = (state with { Identity = identity with { ReplacedVoters = identity.ReplacedVoters.Remove(peer) } })
            .WithStored(identity.Stored with { Peers = peers.AddOrUpdate(peer, info) });
        if (known?.Disk == info.Disk || state.Configuration.Metadata.Disks.ContainsKey(peer)) return updated;
        if (state.Role is not Role.Leader leader || leader.Followers.Find(peer).Case is not FollowerProgress old) return updated;

        var progress = known is not null && !state.Configuration.IsVoter(peer)
            ? ProgressTracker.CreateInitialProgress(state, state.Log.LastIndex.Next)
            : old is FollowerProgress.Replicate ? ProgressTracker.ProbeAfter(state, old, state.Log.LastIndex)
            : old;
        return updated with { Role = leader with { Followers = leader.Followers.SetItem(peer, progress) } };
    }

    private static Transition OnRejected(NodeState state, NodeId from, SenderRejected rejection)
    {
        var identity = state.Identity;
        var cause = rejection.Cause;
        if (cause is SenderRejectionCause.EarlierStart or SenderRejectionCause.LostEntries)
            return RestoredStorage.IsProvedBy(rejection, identity.Info)
                ? RestoredStorage.ReplaceDiskId(state, identity.Info).Then(RaiseAlarm, from, cause)
                : state.ToTransition();

        var senderMayBeBehind = cause is SenderRejectionCause.OtherDisk && !state.LeaderId.Is(from) && state.LeaderId.IsSome;
        if (rejection.Subject.StartId != identity.Info.StartId || senderMayBeBehind) return state.ToTransition();

        return cause is SenderRejectionCause.OldVersion
            ? RaiseAlarm(state, DescribeOldVersion(state, from, rejection.Sender))
            : RaiseAlarm(state, from, cause);
    }

    private static Transition RaiseAlarm(NodeState state, NodeId from, SenderRejectionCause cause) =>
        RaiseAlarm(state, $"{from} rejects {state.Self}: {ReasonText.Format(cause)}");

    /// <remarks>An active alarm keeps its text, so that rejections by several nodes do not fill the log.</remarks>
    private static Transition RaiseAlarm(NodeState state, string message)
    {
        var extended = state with { Identity = state.Identity with { AlarmEnd = state.Now + state.Options.MaxElectionTimeout * 4 } };
        return state.HasAlarm(AlarmKind.IdentityRejected)
            ? extended.ToTransition()
            : extended.RaiseAlarm(AlarmKind.IdentityRejected, message);
    }

    private static Transition EndAlarm(NodeState state) =>
        (state with { Identity = state.Identity with { AlarmEnd = MonotonicTime.Never } }).ClearAlarm(AlarmKind.IdentityRejected);
}
