namespace RxRaft.Protocol;

/// <summary>Creates a new cluster from blank nodes.</summary>
/// <remarks>
/// §4.4. When all listed members are blank, the one with the lowest id draws the cluster's identity and stores the first configuration.
/// The others do not vote before they have stored it, too. If a member does not answer, only an operator can decide: blank nodes cannot
/// tell whether it has never run, or has all the data and is down. Nor can they tell a first start from the loss of all disks. So where
/// data matters, an operator must have asked for the cluster: with a request, or with a mark that is lost together with the data.
/// </remarks>
internal static class Bootstrap
{
    /// <summary>How long an operator's request waits for further nodes, at least. Enough for a transport to reconnect.</summary>
    private static readonly TimeSpan MinWait = TimeSpan.FromSeconds(2);

    /// <summary>Starts a bootstrap at the request of an operator. It leaves out the members that do not answer.</summary>
    public static Transition OnBootstrap(NodeState state, RequestId request)
    {
        if (!state.IsBlank) return state.Reject(request, RejectionCause.CannotBootstrap, $"{state.Self} already belongs to a cluster");

        var discovery = state.Identity.Discovery;
        if (discovery.ListedMembers.IsEmpty)
            return state.Reject(request, RejectionCause.CannotBootstrap, $"{state.Self} was started to join an existing cluster");
        if (discovery.Bootstrap.IsSome) return state.Reject(request, RejectionCause.ChangeInProgress, "a bootstrap is already in progress");

        var deadline = MonotonicTime.Max(state.Now + MinWait, state.Now + state.Options.MaxElectionTimeout);
        return state.WithDiscovery(discovery with { Bootstrap = (request, deadline) }).ToTransition();
    }

    /// <summary>Stores the first configuration of another node, if this node's disk is a voter in it.</summary>
    /// <remarks>
    /// A disk that was replaced and has returned is not believed. It may hold a first configuration that no other node has stored, while
    /// the disk that replaced it has created a second cluster with this node's answer. Then each of the two could find a quorum.
    /// </remarks>
    public static Transition OnNodeDiscovered(NodeState state, NodeInfo sender, ClusterConfiguration first)
    {
        var info = state.Identity.Info;
        var isFirstMember = first.MemberSet.Contains(state.Self) && !first.Metadata.HasOtherDisk(state.Self, info.Disk);
        var canJoin = state.HasNeverJoined && (state.IsBlank || info.Cluster == first.Metadata.Identity);
        return isFirstMember && canJoin && !WasReplaced(state, sender) ? Store(state, first) : CreateClusterIfPossible(state);
    }

    /// <summary>Records at a blank node that a peer now has another disk than <paramref name="previous"/>.</summary>
    public static NodeState OnDiskOfPeerReplaced(NodeState state, DiskId previous)
    {
        var stored = state.Identity.Stored;
        if (!state.IsBlank || stored.ReplacedDisks.Exists(disk => disk == previous)) return state;

        return state.WithStored(stored with { ReplacedDisks = stored.ReplacedDisks.Add(previous) });
    }

    /// <summary>Creates the cluster if that is possible now, and answers an operator's request that is decided.</summary>
    public static Transition CreateClusterIfPossible(NodeState state)
    {
        var discovery = state.Identity.Discovery;
        var listed = discovery.ListedMembers;
        if (CanCreate(state, discovery) && IsAllowed(state)) return Create(state, listed);
        if (discovery.Bootstrap.Case is not (RequestId, MonotonicTime deadline)) return state.ToTransition();

        if (FindObstacle(state, discovery).Case is string obstacle)
            return Answer(state, new RequestOutcome.Rejected(RejectionCause.CannotBootstrap, obstacle));
        if (state.Now < deadline) return state.ToTransition();

        // A majority, so that two parts of a partitioned network cannot both create a cluster.
        var missing = GetMissing(state, discovery);
        var present = listed.MemberSet.Except(missing);
        return listed.GetQuorumValue(present.Contains)
            ? Create(state, new ClusterConfiguration.Simple(present.Filter(listed.IsVoter), present.Filter(node => !listed.IsVoter(node))))
            : Answer(state, new RequestOutcome.Rejected(RejectionCause.NoQuorum,
                $"a new cluster needs a majority of {listed}, but there is no answer from {TextFormat.Nodes(missing)}"));
    }

    /// <summary>Says why a blank node is in no cluster yet.</summary>
    public static string DescribeProblem(NodeState state, DiscoveryState discovery) =>
        FindConflict(state, discovery).IfNone(() => GetMissing(state, discovery) is { IsEmpty: false } missing
            ? $"no answer from {TextFormat.Nodes(missing)}. A new cluster is created only when all listed members answer and are blank: "
                + "start them, or run 'rxraft bootstrap' (BootstrapAsync) to begin without them and their data"
            : DescribeCreator(state, GetLowestId(state, discovery)));

    /// <summary>Whether this node would create the cluster now, if an operator had asked for it.</summary>
    public static bool LacksOnlyPermission(NodeState state) => CanCreate(state, state.Identity.Discovery) && !IsAllowed(state);

    private static bool CanCreate(NodeState state, DiscoveryState discovery) =>
        state.IsBlank && !discovery.ListedMembers.IsEmpty
        && GetMissing(state, discovery).IsEmpty && FindObstacle(state, discovery).IsNone;

    private static bool IsAllowed(NodeState state) =>
        !state.Identity.RequiresCreation || state.Identity.Stored.MayCreateCluster || state.Identity.Discovery.Bootstrap.IsSome;

    private static string DescribeCreator(NodeState state, NodeId creator) => !state.Identity.RequiresCreation
        ? $"{creator} creates the cluster when it reaches all listed members"
        : "no listed member has any data. If it was lost, restore a backup. "
            + $"To create a new, empty cluster, run the command in the log of {creator}, or 'rxraft bootstrap' (BootstrapAsync) there";

    private static bool WasReplaced(NodeState state, NodeInfo peer) =>
        state.Identity.Stored.ReplacedDisks.Exists(disk => disk == peer.Disk);

    private static NodeIds GetMissing(NodeState state, DiscoveryState discovery) =>
        discovery.ListedMembers.MemberSet.Filter(member => member != state.Self && !discovery.Nodes.ContainsKey(member));

    private static NodeId GetLowestId(NodeState state, DiscoveryState discovery) =>
        discovery.Nodes.Fold(state.Self, (lowest, node, _) => Quorum.Min(lowest, node));

    private static Option<string> FindObstacle(NodeState state, DiscoveryState discovery) =>
        FindConflict(state, discovery) || (GetLowestId(state, discovery) is var lowest && lowest != state.Self
            ? Some($"the node with the lowest id creates the cluster: send this request to {lowest}")
            : None);

    private static Option<string> FindConflict(NodeState state, DiscoveryState discovery)
    {
        if (!state.IsBlank) return $"{state.Self} already belongs to a cluster";
        foreach (var (id, node) in discovery.Nodes)
            if (!node.IsBlank && WasReplaced(state, node.Info))
                return $"{id} belongs to a cluster, but has changed its disk meanwhile, so another member must confirm that. "
                    + $"If all others are blank, nothing was ever committed: delete the data of {id}, and restart it";
        foreach (var (id, node) in discovery.Nodes)
            if (!node.IsBlank) return $"{id} already belongs to a cluster, and only the leader of that cluster can add this node";
        foreach (var (id, node) in discovery.Nodes)
            if (!node.ListedMembers.Equals(discovery.ListedMembers))
                return $"{id} was started {(node.ListedMembers.IsEmpty ? "to join an existing cluster" : $"with {node.ListedMembers}")}, "
                    + $"but {state.Self} with {discovery.ListedMembers}: start all nodes of a new cluster with the same members";
        return None;
    }

    /// <summary>Creates the first configuration of a cluster. Of different timeouts, it takes the longest.</summary>
    /// <param name="members">The first members.</param>
    /// <param name="nodes">The information of each of them.</param>
    /// <param name="random">Becomes the identity.</param>
    public static ClusterConfiguration CreateFirstConfiguration(
        ClusterConfiguration members, Map<Ascending<NodeId>, NodeId, NodeInfo> nodes, ulong random)
    {
        var timeouts = nodes.Fold(default(Timeouts), (longest, _, node) =>
            node.ConfiguredTimeouts.MinElectionTimeout > longest.MinElectionTimeout ? node.ConfiguredTimeouts : longest);
        var disks = nodes.Filter((id, _) => members.IsVoter(id)).Select(node => node.Disk);
        var level = nodes.Fold(int.MaxValue, (lowest, _, node) =>
            Math.Min(lowest, node.HoldUpgrades ? LibraryLevels.First : node.LibraryLevel));
        var metadata = new ClusterMetadata(level, ClusterIdentity.FromRandom(random), timeouts, disks, Removed: []);
        var addresses = nodes.Filter(node => node.Address is not null).Select(node => node.Address!);
        return members with { Metadata = MemberAddresses.Record(metadata, addresses) };
    }

    private static Transition Create(NodeState state, ClusterConfiguration members)
    {
        var (info, others) = (state.Identity.Info, state.Identity.Discovery.Nodes.Select(node => node.Info));
        var first = CreateFirstConfiguration(members, others.Add(state.Self, info), Randomness.Combine(info.StartId, info.Disk.Value, 0));
        return others.Fold(Store(state, first), (transition, id, node) => transition.Then(Discovery.Reply, id, node));
    }

    private static Transition Store(NodeState state, ClusterConfiguration first)
    {
        var stored = state.Identity.Stored;
        var info = stored.Info with { Cluster = first.Metadata.Identity };
        return CampaignSoonIfAlone(state with { Log = state.Log.WithSnapshot(Snapshot.CreateInitial(first), LogPosition.Zero) })
            .WithStored(stored with { Info = info, FirstConfiguration = first, ReplacedDisks = [] })
            .WithReason(new Reason.ClusterBootstrapped(first.Metadata.Identity, first))
            .Then(Answer, new RequestOutcome.Done());
    }

    /// <summary>The only voter of a new cluster does not wait for an election timeout, because there can be no other leader.</summary>
    /// <remarks>
    /// After a restart it waits like every node: its storage may be an old copy from before other voters joined, and their leader needs
    /// time to reach it. In term 0, it has never answered a leader, so no lease relies on it.
    /// </remarks>
    private static NodeState CampaignSoonIfAlone(NodeState state)
    {
        if (!state.IsQuorumAlone || state.CurrentTerm != Term.Zero) return state;

        // An operator's request is decided at the end of a tick, which must leave no deadline that is due.
        var delay = state.Identity.Discovery.Bootstrap.IsSome ? TimeSpan.FromMilliseconds(1) : TimeSpan.Zero;
        return state with { ElectionDeadline = state.Now + delay };
    }

    private static Transition Answer(NodeState state, RequestOutcome outcome) =>
        state.Identity.Discovery.Bootstrap.Case is (RequestId request, MonotonicTime)
            ? state.WithDiscovery(state.Identity.Discovery with { Bootstrap = None }).Answer(request, outcome)
            : state.ToTransition();
}
