using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Protocol;

/// <summary>Keeps the addresses of the members in the log, and derives the routes for a node's transport.</summary>
/// <remarks>
/// An addition to §4.1. Every message has the address of its sender, and <see cref="Identification"/> remembers it only from the right
/// disk and its latest start. Safety never depends on an address: at worst, messages are lost.
/// </remarks>
internal static class MemberAddresses
{
    /// <summary>Appends a configuration if a member announces a new address. Called with each heartbeat.</summary>
    public static Transition RecordIfIdle(NodeState state)
    {
        if (state.Role is not Role.Leader leader || !Membership.IsIdle(state, leader)) return state.ToTransition();

        var updated = Update(state, state.Configuration, state.Configuration.Metadata);
        return ReferenceEquals(updated, state.Configuration.Metadata)
            ? state.ToTransition()
            : Membership.AppendConfiguration(state, state.Configuration, updated);
    }

    /// <summary>Sets the addresses for the leader's next configuration. Returns the same object if nothing changes.</summary>
    public static ClusterMetadata Update(NodeState state, ClusterConfiguration next, ClusterMetadata metadata)
    {
        var (leader, members) = ((Role.Leader)state.Role, next.MemberSet);
        var requested = leader.Requests.Change.Bind(change => change.Address);
        var announced = NodeMap.Empty<string>();
        foreach (var member in members)
        {
            if (FindAnnouncement(state, member) is not { } address || address == GetRecordedAnnouncement(metadata, member)) continue;

            // What this node remembers of a follower may be older than the log, unless the follower has answered in this term.
            var isCurrent = leader.Followers.Find(member).Case is FollowerProgress progress
                ? progress is FollowerProgress.Replicate
                : member == state.Self || requested.IsNone;
            if (isCurrent) announced = announced.Add(member, address);
        }

        foreach (var (node, _) in metadata.Addresses)
            if (!members.Contains(node))
                metadata = metadata with
                {
                    Addresses = metadata.Addresses.Remove(node),
                    AddressChanges = metadata.AddressChanges.Remove(node),
                };

        var recorded = Record(metadata, announced);
        return requested.Case is (NodeId named, string given) && members.Contains(named)
            ? RecordRequested(recorded, (named, given))
            : recorded;
    }

    /// <summary>Records new announcements, except addresses that two members would have.</summary>
    public static ClusterMetadata Record(ClusterMetadata metadata, NodeAddresses announced)
    {
        if (announced.IsEmpty) return metadata;

        var wanted = announced.Fold(metadata.Addresses, (all, node, address) => all.AddOrUpdate(node, address));
        return announced.Filter((node, address) => FindOtherOwner(wanted, node, address).IsNone).Fold(metadata, RecordAnnouncement);
    }

    /// <summary>Returns another node that has this address.</summary>
    public static Option<NodeId> FindOtherOwner(NodeAddresses addresses, NodeId node, string address) =>
        addresses.Filter((other, owned) => other != node && owned == address).Keys.HeadOrNone();

    /// <summary>Says why the leader cannot record the address in an operator's request.</summary>
    public static Option<string> FindProblem(ClusterMetadata metadata, MembershipChange change) => change.NamedAddress.Bind(named =>
        FindOtherOwner(metadata.Addresses, named.Node, named.Address)
            .Map(owner => $"{named.Address} is the address of {owner}: use another one, or remove {owner} first"));

    /// <summary>Whether an operator has given an address for a member, and the configuration does not have it yet.</summary>
    public static bool IsPending(ClusterConfiguration current, PendingMembershipChange change) => change.Address.Exists(named =>
        current.MemberSet.Contains(named.Node) && !current.Metadata.Addresses.Find(named.Node).Is(named.Address));

    /// <summary>Reports the addresses in the leader's new configuration that the one before did not have.</summary>
    public static Transition ReportChanges(NodeState state, ClusterMetadata before) => state.Configuration.Metadata.Addresses
        .Filter((node, address) => !before.Addresses.Find(node).Is(address))
        .Fold(state.ToTransition(), (transition, node, address) => transition.WithReason(new Reason.AddressRecorded(node, address)));

    /// <summary>Remembers where to answer a voter with another disk, if its request shows that this node is behind.</summary>
    /// <remarks>Only a node whose own log makes its disk that of a voter leads or campaigns. A mere duplicate does neither.</remarks>
    public static NodeState ObserveOtherDisk(NodeState state, NodeId from, RaftMessage message)
    {
        var isAhead = (message is AppendEntries or InstallSnapshot && message.Term >= state.CurrentTerm)
            || (message is PreVote request && request.LastLog > state.LastLog);
        var replaced = state.Identity.ReplacedVoters;
        return isAhead && message.Sender.Address is { } address && !replaced.Find(from).Is(address)
            ? state with { Identity = state.Identity with { ReplacedVoters = replaced.AddOrUpdate(from, address) } }
            : state;
    }

    /// <summary>Returns the route to each member. Announcements count before they are in the log: an election may need them.</summary>
    public static Map<Ascending<NodeId>, NodeId, MemberRoute> GetRoutes(NodeState state) =>
        state.Configuration.MemberSet.Fold(NodeMap.Empty<MemberRoute>(), (routes, member) => routes.Add(member, GetRoute(state, member)));

    private static MemberRoute GetRoute(NodeState state, NodeId member)
    {
        var metadata = state.Configuration.Metadata;
        var recorded = metadata.Addresses.Find(member).IfNone("");
        var change = metadata.AddressChanges.Find(member).Case as AddressChange;
        var inLog = change is { Announced: not "" } ? change.Announced : recorded;
        var heard = state.Identity.ReplacedVoters.Find(member).Case as string ?? FindAnnouncement(state, member) ?? inLog;

        // This node may have missed the move. A learner has no recorded disk, so its announcement may be from a duplicate.
        var mayLogBeRight = heard == change?.Previous || !metadata.Disks.ContainsKey(member);
        return new(
            GetDistinct(Seq(recorded, heard, inLog, change?.Previous ?? "")),
            MayHaveMoved: change is not null || metadata.Removed.Contains(member) || (recorded != "" && heard != recorded),
            GetDistinct(Seq(heard, mayLogBeRight ? inLog : "")));
    }

    private static Seq<string> GetDistinct(Seq<string> addresses) => addresses.Fold(Seq<string>(), (distinct, address) =>
        address == "" || distinct.Exists(address.Equals) ? distinct : distinct.Add(address));

    private static string? FindAnnouncement(NodeState state, NodeId node) =>
        state.FindInfo(node).Case is NodeInfo info && !state.Configuration.Metadata.HasOtherDisk(node, info.Disk)
            ? info.Address
            : null;

    private static string GetRecordedAnnouncement(ClusterMetadata metadata, NodeId node) =>
        metadata.Addresses.Find(node).Case is not string address ? ""
        : metadata.AddressChanges.Find(node).Case is AddressChange change ? change.Announced
        : address;

    /// <remarks>An operator's address outlasts the first announcement of the node, which may not know how others reach it.</remarks>
    private static ClusterMetadata RecordAnnouncement(ClusterMetadata metadata, NodeId node, string announced) =>
        metadata.Addresses.Find(node).Case is string recorded
            ? Change(metadata, node, GetRecordedAnnouncement(metadata, node) == "" ? recorded : announced, announced)
            : metadata with { Addresses = metadata.Addresses.Add(node, announced), AddressChanges = metadata.AddressChanges.Remove(node) };

    private static ClusterMetadata RecordRequested(ClusterMetadata metadata, (NodeId Node, string Address) request) =>
        metadata.Addresses.Find(request.Node).Is(request.Address)
            ? metadata
            : Change(metadata, request.Node, request.Address, GetRecordedAnnouncement(metadata, request.Node));

    private static ClusterMetadata Change(ClusterMetadata metadata, NodeId node, string address, string announced)
    {
        var previous = metadata.Addresses.Find(node).Filter(recorded => recorded != address)
            || metadata.AddressChanges.Find(node).Map(change => change.Previous);
        return metadata with
        {
            Addresses = metadata.Addresses.AddOrUpdate(node, address),
            AddressChanges = metadata.AddressChanges.AddOrUpdate(node, new AddressChange(previous.IfNone(""), announced)),
        };
    }
}
