using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Protocol;

/// <summary>Finds the cluster of the members with which a node was started, and joins it: Discover and its reply.</summary>
/// <remarks>
/// §4.4. The list of members never becomes a configuration by itself: new nodes could form a majority of it, and replace the log of the
/// old ones. A leader adds a node that asks, first as a learner (§4.2.1). Without any cluster, <see cref="Bootstrap"/> creates one.
/// </remarks>
internal static class Discovery
{
    /// <summary>Begins the search. A restarted member contacts the others once, so that they remember this start.</summary>
    public static Transition OnStart(NodeState state) =>
        state.Identity.Info.StartCount > 1 ? Announce(state).Then(ContinueSearch) : ContinueSearch(state);

    /// <summary>Continues the search at its deadline, and when the node's place in the cluster may have changed.</summary>
    public static Transition ContinueIfDue(NodeState state, NodeState before) =>
        state.Now >= state.Identity.Discovery.Deadline || state.Log.ConfigurationIndex != before.Log.ConfigurationIndex
            ? ContinueSearch(state)
            : state.ToTransition();

    /// <summary>Answers a node. A leader also adds or promotes it, if it asks for that.</summary>
    public static Transition OnDiscover(NodeState state, NodeId from, Discover request) =>
        Reply(state, from, request.Sender).Then(AdmitIfPossible, from, request);

    /// <summary>Records a reply, which may complete the bootstrap of a cluster.</summary>
    public static Transition OnDiscoverReply(NodeState state, NodeId from, DiscoverReply reply)
    {
        var (info, discovery) = (state.Identity.Info, state.Identity.Discovery);
        if (reply.StartId != info.StartId || !WantsToJoin(state)) return state.ToTransition();

        var node = new DiscoveredNode(reply.Sender, reply.IsBlank, reply.ListedMembers, state.Now);
        var updated = state.WithDiscovery(discovery with { Nodes = discovery.Nodes.AddOrUpdate(from, node) });
        return Bootstrap.OnNodeDiscovered(updated, reply.Sender, reply.FirstConfiguration);
    }

    /// <summary>Sends a <see cref="DiscoverReply"/>.</summary>
    public static Transition Reply(NodeState state, NodeId to, NodeInfo receiver) => state.Send(to, new DiscoverReply(
        state.CurrentTerm, receiver.StartId, state.IsBlank, state.Identity.Discovery.ListedMembers,
        state.Identity.Stored.FirstConfiguration));

    /// <summary>Tells a node that campaigns that it was removed. It never receives the entry that says so (§4.2.3).</summary>
    public static Transition NotifyIfRemoved(NodeState state, NodeId node, NodeInfo sender) =>
        state.Role is Role.Leader && state.CommittedMetadata.Removed.Contains(node) && !state.Configuration.MemberSet.Contains(node)
            ? Identification.Reject(state, node, sender, SenderRejectionCause.Removed)
            : state.ToTransition();

    /// <summary>Tells the other members the node's <see cref="NodeInfo"/>, without asking to join.</summary>
    public static Transition Announce(NodeState state) => state.SendToAll(
        toSeq(state.Configuration.MemberSet.Remove(state.Self)),
        new Discover(state.CurrentTerm, state.IsBlank, ClusterConfiguration.Empty, []));

    private static Transition ContinueSearch(NodeState state)
    {
        var discovery = state.Identity.Discovery;
        var recent = discovery.Nodes.Filter(node => state.Now - node.At <= state.Options.MaxElectionTimeout);
        return Bootstrap.CreateClusterIfPossible(state.WithDiscovery(discovery with { Nodes = recent })).Then(ContactListedMembers);
    }

    private static Transition ContactListedMembers(NodeState state)
    {
        var discovery = state.Identity.Discovery;
        var listed = discovery.ListedMembers;
        if (!WantsToJoin(state)) return state.WithDiscovery(new(listed, MonotonicTime.Never)).ToTransition();

        var problem = state.Now.SinceStart < state.Options.MaxElectionTimeout ? "" : DescribeProblem(state, discovery);
        var transition = state.WithDiscovery(discovery with { Deadline = state.Now + state.Options.HeartbeatInterval, Problem = problem })
            .SendToAll(
                toSeq(listed.MemberSet.Union(state.Configuration.MemberSet).Remove(state.Self)),
                new Discover(state.CurrentTerm, state.IsBlank, listed, NodeSet.From(discovery.Nodes.Keys)));
        return problem == discovery.Problem || problem == "" ? transition : transition.WithReason(new Reason.WaitingToJoin(problem));
    }

    private static bool WantsToJoin(NodeState state)
    {
        var (listed, current) = (state.Identity.Discovery.ListedMembers, state.Configuration);
        return !listed.IsEmpty && !current.Metadata.Removed.Contains(state.Self)
            && !(listed.IsVoter(state.Self) ? state.IsVoter : current.MemberSet.Contains(state.Self));
    }

    private static string DescribeProblem(NodeState state, DiscoveryState discovery)
    {
        if (state.IsBlank) return Bootstrap.DescribeProblem(state, discovery);

        var missing = state.GetOtherVoters().Filter(voter => !discovery.Nodes.ContainsKey(voter)).Strict();
        return missing.IsEmpty
            ? "the leader has not made this node a voter yet"
            : $"a new node becomes a voter when it reaches all voters, but there is no answer from {TextFormat.Nodes(missing)}";
    }

    private static Transition AdmitIfPossible(NodeState state, NodeId node, Discover request)
    {
        var current = state.Configuration;
        var asksToJoin = request.ListedMembers.MemberSet.Contains(node) && !current.IsVoter(node);
        if (!asksToJoin || state.Role is not Role.Leader leader || !Membership.IsIdle(state, leader)) return state.ToTransition();

        var isMember = current.MemberSet.Contains(node);
        if (current.Metadata.Removed.Contains(node))
            return isMember ? state.ToTransition() : Identification.Reject(state, node, request.Sender, SenderRejectionCause.Removed);
        if (!isMember && request.Sender.Address is { } address)
        {
            // A mistyped address or id must not leave a member behind that never answers.
            if (MemberAddresses.FindOtherOwner(current.Metadata.Addresses, node, address).IsSome)
                return Identification.Reject(state, node, request.Sender, SenderRejectionCause.AddressInUse);
            if (!request.Reached.Contains(state.Self)) return state.ToTransition();
        }

        if (!isMember) return Membership.OnChangeMembership(state, request: default, new MembershipChange.AddLearner(node));

        // During a rolling deployment, some voters do not know the new node yet. As a voter it would only raise their quorum.
        var reachesAllVoters = state.GetOtherVoters().ForAll(request.Reached.Contains);
        return request.ListedMembers.IsVoter(node) && reachesAllVoters && Membership.HasCaughtUp(state, leader, node)
            ? Membership.OnChangeMembership(state, request: default, new MembershipChange.Add(node))
            : state.ToTransition();
    }
}
