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

    /// <summary>Counts a start of the node, and gives new storage its disk id.</summary>
    public static Transition OnStart(
        NodeState state, ClusterConfiguration listedMembers, NodeMetadata? recovered, ulong startId, int maxFeatureLevel, string? address)
    {
        var timeouts = Timeouts.From(state.Settings);
        var info = new NodeInfo(
            recovered?.Info.Cluster ?? ClusterIdentity.None, recovered?.Info.Disk ?? new DiskId(startId),
            (recovered?.Info.StartCount ?? 0) + 1, startId, ClusterMetadata.MaxLibraryLevel, timeouts, timeouts)
        {
            MaxFeatureLevel = maxFeatureLevel,
            FeatureLevelLimit = state.Settings.FeatureLevelLimit,
            ServesLeaseReads = state.Settings.LeaseReads,
            Address = address,
        };

        // In term 0, the node has never answered a leader. Storage of version 1 does not say what it has promised.
        var promised = state.CurrentTerm == Term.Zero ? TimeSpan.Zero : recovered?.PromisedTimeout ?? timeouts.MinElectionTimeout;
        var stored = new NodeMetadata(info, recovered?.Peers ?? [], promised, recovered?.FirstConfiguration ?? ClusterConfiguration.Empty)
        {
            AbandonedDisk = recovered?.AbandonedDisk ?? None,
        };
        var identity = new IdentityState(stored, new(listedMembers, state.Now), PromiseEnd: state.Now + promised);

        return AgreedTimeouts.OnStart(state with { Identity = identity }).Then(MetadataUpdates.WarnAtLevel1).Then(Discovery.OnStart);
    }

    /// <summary>Passes a message to a handler, unless its sender is rejected.</summary>
    public static Transition CheckSender(
        NodeState state, NodeId from, RaftMessage message, Func<NodeState, NodeId, RaftMessage, Transition> handle)
    {
        if (state.Identity is not { } identity) return handle(state, from, message);
        if (message is SenderRejected rejection) return OnRejected(state, identity, from, rejection);

        var sender = message.Sender;
        var known = identity.Stored.Peers.Find(from).Case as NodeInfo;
        if (!IsOfSameCluster(state, from, known, message))
            return identity.Info.Cluster == ClusterIdentity.None ? LearnClusterIdentity(state, from, message, handle)
                : Reject(state, from, sender, sender is null ? SenderRejectionCause.OldVersion : SenderRejectionCause.OtherCluster);
        if (sender is null) return Accept(known is null ? state : ForgetPeer(state, from), from, message, handle);

        if (sender.LibraryLevel < identity.Info.LibraryLevel && sender.LibraryLevel < state.CommittedMetadata.LibraryLevel)
            return Reject(state, from, sender, SenderRejectionCause.OldVersion);
        if (known is not null && sender.IsSupersededBy(known)) return Reject(state, from, known, SenderRejectionCause.EarlierStart);
        if (!state.Configuration.Metadata.HasOtherDisk(from, sender.Disk))
            return Accept(sender.Equals(known) ? state : RememberPeer(state, from, known, sender), from, message, handle);

        // Requests pass, because this node may be the one that is behind, and lack the entry that replaced the disk.
        return CountsInQuorum(message) ? Reject(state, from, sender, SenderRejectionCause.OtherDisk)
            : message is Discover ? Reject(state, from, sender, SenderRejectionCause.OtherDisk).Then(handle, from, message)
            : Accept(MemberAddresses.ObserveOtherDisk(state, from, message), from, message, handle);
    }

    /// <summary>Tells a node that it is rejected, and reports that at most once a minute.</summary>
    /// <param name="subject">See <see cref="SenderRejected.Subject"/>. Null for a node that would not understand the message.</param>
    public static Transition Reject(NodeState state, NodeId node, NodeInfo? subject, SenderRejectionCause cause)
    {
        var reported = state.Identity!.ReportedRejections;
        var isQuiet = cause is SenderRejectionCause.EarlierStart        // normal for delayed messages; a copy reports itself
            || reported.Find(node).Exists(at => state.Now < at + ReportInterval);
        var transition = isQuiet
            ? state.ToTransition()
            : (state with { Identity = state.Identity with { ReportedRejections = reported.AddOrUpdate(node, state.Now) } })
                .WithReason(new Reason.NodeRejected(node, cause));
        return subject is null ? transition : transition.Send(node, new SenderRejected(state.CurrentTerm, cause, subject));
    }

    /// <summary>Raises the alarm for a peer of another cluster, with which the transport exchanges no messages.</summary>
    public static Transition OnForeignPeerFound(NodeState state, NodeId peer) => state.Identity is null ? state.ToTransition()
        : RaiseAlarm(state, peer, SenderRejectionCause.OtherCluster)
            .Then(now => (now with { Identity = now.Identity! with { AlarmEnd = now.Now + ForeignPeerAlarmTime } }).ToTransition());

    /// <summary>Whether a step has reached a deadline of the <see cref="IdentityState"/>, or has changed the configuration.</summary>
    public static bool IsDue(NodeState state, NodeState before) => state.Identity is { } identity
        && (state.Now >= identity.NextDeadline || state.Log.ConfigurationIndex != before.Log.ConfigurationIndex);

    /// <summary>Does what <see cref="IsDue"/>.</summary>
    public static Transition AfterStep(NodeState state, NodeState before)
    {
        var identity = state.Identity!;
        var transition = Discovery.ContinueIfDue(AgreedTimeouts.ExpirePromise(state, identity), before);
        return state.Now < identity.AlarmEnd ? transition : transition.Then(EndAlarm);
    }

    private static bool IsOfSameCluster(NodeState state, NodeId from, NodeInfo? known, RaftMessage message)
    {
        var cluster = message.Sender?.Cluster ?? ClusterIdentity.None;
        if (cluster == state.Identity!.Info.Cluster) return true;
        if (state.IsBlank || message is Discover { IsBlank: true } or DiscoverReply { IsBlank: true }) return true;

        // After an upgrade, a member may not have received the identity yet. Its disk is known from before.
        return cluster == ClusterIdentity.None && message.Sender is { } sender
            && (known?.Disk == sender.Disk || state.Configuration.Metadata.Disks.Find(from).Case is DiskId disk && disk == sender.Disk);
    }

    /// <summary>Handles a message with a cluster identity, at a node with a log from library level 1.</summary>
    /// <remarks>
    /// Either the node's cluster has been upgraded, or the message is from another one. If its own log does not tell, the node asks:
    /// only a cluster that knows its disk replies.
    /// </remarks>
    private static Transition LearnClusterIdentity(
        NodeState state, NodeId from, RaftMessage message, Func<NodeState, NodeId, RaftMessage, Transition> handle)
    {
        var (own, cluster) = (state.Identity!.Info, message.Sender!.Cluster);
        return state.Configuration.Metadata.Identity == cluster || (message is DiscoverReply reply && reply.StartId == own.StartId)
            ? CheckSender(state.WithInfo(own with { Cluster = cluster }), from, message, handle)
            : Discovery.Announce(state, state.Configuration.Members.AddOrUpdate(from));
    }

    private static bool CountsInQuorum(RaftMessage message) =>
        message is PreVoteReply or RequestVoteReply or AppendEntriesReply or InstallSnapshotReply;

    private static Transition Accept(
        NodeState state, NodeId from, RaftMessage message, Func<NodeState, NodeId, RaftMessage, Transition> handle)
    {
        var (own, cluster) = (state.Identity!.Info, message.Sender?.Cluster ?? ClusterIdentity.None);
        var isFromLeader = message is AppendEntries or InstallSnapshot && message.Term >= state.CurrentTerm;

        // A blank node answers as part of any cluster that contacts it. That becomes final with its first entry.
        var adoptsCluster = cluster != own.Cluster && state.IsBlank && !message.IsAboutIdentity;
        var member = adoptsCluster ? state.WithInfo(own with { Cluster = cluster }) : state;

        var timeouts = message.Sender?.Timeouts ?? own.ConfiguredTimeouts;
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
        var (identity, members) = (state.Identity!, state.Configuration.Members);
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

    /// <summary>Forgets a peer that runs at library level 1 again, so that the leader does not raise the level.</summary>
    private static NodeState ForgetPeer(NodeState state, NodeId peer) =>
        state.WithStored(state.Identity!.Stored with { Peers = state.Identity.Stored.Peers.Remove(peer) });

    private static Transition OnRejected(NodeState state, IdentityState identity, NodeId from, SenderRejected rejection)
    {
        var cause = rejection.Cause;
        if (cause is SenderRejectionCause.EarlierStart or SenderRejectionCause.LostEntries)
            return RestoredStorage.IsProvedBy(rejection, identity.Info)
                ? RestoredStorage.ReplaceDiskId(state, identity.Info).Then(RaiseAlarm, from, cause)
                : state.ToTransition();

        var senderMayBeBehind = cause is SenderRejectionCause.OtherDisk && !state.LeaderId.Is(from) && state.LeaderId.IsSome;
        return rejection.Subject.StartId != identity.Info.StartId || senderMayBeBehind
            ? state.ToTransition()
            : RaiseAlarm(state, from, cause);
    }

    /// <remarks>An active alarm keeps its text, so that rejections by several nodes do not fill the log.</remarks>
    private static Transition RaiseAlarm(NodeState state, NodeId from, SenderRejectionCause cause)
    {
        var extended = state with { Identity = state.Identity! with { AlarmEnd = state.Now + state.Settings.MaxElectionTimeout * 4 } };
        return state.HasAlarm(AlarmKind.IdentityRejected)
            ? extended.ToTransition()
            : extended.RaiseAlarm(AlarmKind.IdentityRejected, $"{from} rejects {state.Self}: {ReasonText.Format(cause)}");
    }

    private static Transition EndAlarm(NodeState state) =>
        (state with { Identity = state.Identity! with { AlarmEnd = MonotonicTime.Never } }).ClearAlarm(AlarmKind.IdentityRejected);
}
