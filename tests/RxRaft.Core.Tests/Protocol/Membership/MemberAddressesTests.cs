using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Single steps of S1, in a cluster whose nodes first announce their ids as their addresses.</summary>
public class MemberAddressesTests
{
    [Fact]
    public void First_configuration_has_the_announced_addresses() =>
        Assert.Equal(["S1", "S2", "S3"], Member().Configuration.Metadata.Addresses.Values);

    [Fact]
    public void Unchanged_addresses_cause_no_entry() => Assert.Equal(Leader().LastLog, Heartbeat(Leader()).LastLog);

    [Fact]
    public void New_address_is_recorded_and_the_previous_one_stays_an_alternative()
    {
        var leader = Announce(Leader(), "new");

        Assert.Equal("new", AddressOf(leader, S3));
        Assert.Equal(Seq("new", "S3"), RouteTo(leader, S3).Addresses);
        Assert.Equal(Seq1("new"), RouteTo(leader, S3).Announcements);
        Assert.Equal((true, false), (RouteTo(leader, S3).MayHaveMoved, RouteTo(leader, S2).MayHaveMoved));
    }

    [Fact]
    public void Member_can_move_back() => Assert.Equal("S3", AddressOf(Announce(Announce(Leader(), "new"), "S3", start: 3), S3));

    [Fact]
    public void Announcement_is_used_at_once_but_recorded_only_when_the_member_answers()
    {
        var leader = Heartbeat(Leader().Receive(S3, Messages.PreVote(1) with { Sender = Restarted(S3, "new") }).State);

        Assert.Equal("S3", AddressOf(leader, S3));
        Assert.Equal((Seq("S3", "new"), true), (RouteTo(leader, S3).Addresses, RouteTo(leader, S3).MayHaveMoved));
    }

    [Fact]
    public void Address_of_another_member_is_not_recorded() => Assert.Equal("S3", AddressOf(Announce(Leader(), "S2"), S3));

    [Fact]
    public void Members_can_swap_their_addresses()
    {
        var leader = Heartbeat(Answer(Answer(Leader(), S2, Restarted(S2, "S3")), S3, Restarted(S3, "S2")));

        Assert.Equal(["S1", "S3", "S2"], leader.Configuration.Metadata.Addresses.Values);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Other_disk_or_stale_copy_does_not_redirect_a_voter(bool hasOtherDisk)
    {
        var duplicate = hasOtherDisk ? Restarted(S3, "other", 9) with { Disk = new(99) } : InfoOf(S3) with { Address = "other" };

        var leader = Announce(Leader(), "S3").Receive(S3, Messages.PreVote(1) with { Sender = duplicate }).State;

        Assert.Equal(Seq1("S3"), RouteTo(Heartbeat(Answer(leader, S3, duplicate)), S3).Addresses);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Node_that_has_missed_a_replacement_can_answer_the_new_voter(bool isLeader)
    {
        RaftMessage request = isLeader ? Messages.Heartbeat(2) : Messages.PreVote(2, new(T(2), Index(9)));

        var behind = Member().Receive(S3, request with { Sender = InfoOf(S3) with { Disk = new(99), Address = "new" } }).State;

        Assert.Equal(Seq("S3", "new"), RouteTo(behind, S3).Addresses);
    }

    [Fact]
    public void Correction_of_an_operator_lasts_until_the_member_announces_another_address()
    {
        var corrected = Commit(Leader().ChangeMembership(new MembershipChange.Add(S3) { Address = "nat" }).State);

        Assert.Equal("nat", AddressOf(Announce(corrected, "S3"), S3));
        Assert.Equal("new", AddressOf(Announce(corrected, "new"), S3));
    }

    [Fact]
    public void Correction_is_answered_only_when_it_is_committed()
    {
        Assert.Empty(Leader().ChangeMembership(new MembershipChange.Add(S3) { Address = "nat" }).Into(out var leader).Answers());

        leader.Persisted().State.Receive(S2, Messages.AppendSucceeded(leader) with { Sender = InfoOf(S2) }).Answer<RequestOutcome.Done>();
    }

    [Fact]
    public void Address_given_for_a_new_member_outlasts_its_first_announcement() =>
        Assert.Equal("nat", AddressOf(Heartbeat(Answer(LeaderWithLearner(), S4, InfoOf(S4))), S4));

    [Fact]
    public void Address_that_cannot_be_recorded_is_rejected() => Assert.StartsWith(
        "S2 is the address of S2",
        Leader().ChangeMembership(new MembershipChange.Add(S4) { Address = "S2" }).Answer<RequestOutcome.Rejected>().Reason,
        StringComparison.Ordinal);

    [Fact]
    public void Removed_member_loses_its_address_and_is_told_when_it_campaigns()
    {
        var leader = Commit(LeaderWithLearner().ChangeMembership(new MembershipChange.Remove(S4)).State);

        var step = leader.Receive(S4, Messages.PreVote(1) with { Sender = InfoOf(S4) });

        Assert.Equal([S4], step.ReceiversOf<SenderRejected>());
        Assert.Equal([S1, S2, S3], Heartbeat(step.State).Configuration.Metadata.Addresses.Keys);
    }

    [Fact]
    public void Joining_node_is_added_with_its_address() => Assert.Equal("S4", AddressOf(AskToJoin("S4", NodeSet.Of(S1)).State, S4));

    [Fact]
    public void Joining_node_that_the_leader_cannot_reach_is_not_added() =>
        Assert.Equal(ClusterOf(3), AskToJoin("typo", reached: []).State.Configuration);

    [Fact]
    public void Joining_node_at_the_address_of_a_member_is_rejected() =>
        Assert.Equal(SenderRejectionCause.AddressInUse, AskToJoin("S3", NodeSet.Of(S1)).GetReason<Reason.NodeRejected>().Cause);

    [Fact]
    public void Only_a_limited_number_of_other_nodes_is_remembered()
    {
        var (member, request) = (Member(), Messages.PreVote(0) with { Sender = InfoOf(S4) });

        for (ulong id = 10; id < 200; id++) member = member.Receive(new(id), request).State;

        Assert.InRange(member.Identity.Stored.Peers.Count, 3, 67);
        Assert.Contains(S2, member.Identity.Stored.Peers.Keys);
    }

    private static Transition Boot(NodeId node) =>
        Raft.Boot(node, ClusterConfiguration.Of(1, 2, 3), Given.Settings, PersistentState.Empty, node.Value, address: $"{node}");

    private static NodeState Member() => Seq(S2, S3).Fold(Boot(S1).State, (state, node) =>
        state.Receive(node, Boot(node).State.Receive(S1, Boot(S1).SentTo<Discover>(node)).SentTo<DiscoverReply>(S1)).State);

    private static NodeState Leader()
    {
        var preCandidate = Member().TickAt(Member().ElectionDeadline).State;
        var candidate = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate) with { Sender = InfoOf(S2) }).State;
        return Commit(candidate.Persisted().State.Receive(S2, Messages.VoteGranted(1) with { Sender = InfoOf(S2) }).State);
    }

    private static NodeState LeaderWithLearner() =>
        Commit(Leader().ChangeMembership(new MembershipChange.AddLearner(S4) { Address = "nat" }).State);

    private static NodeInfo InfoOf(NodeId node) => Boot(node).State.Identity.Info with { Cluster = Member().Identity.Info.Cluster };

    private static NodeInfo Restarted(NodeId node, string address, ulong start = 2) =>
        InfoOf(node) with { StartCount = start, Address = address };

    private static NodeState Answer(NodeState leader, NodeId node, NodeInfo info) => leader.Receive(
        node, Messages.AppendSucceeded(leader) with { Sender = info, Applied = new(leader.CommitIndex, StateMachineLoad.Low) }).State;

    private static NodeState Commit(NodeState leader) => Answer(leader.Persisted().State, S2, InfoOf(S2));

    private static NodeState Heartbeat(NodeState leader) => leader.TickAt(leader.GetLeaderRole().HeartbeatDeadline).State;

    /// <summary>S3 restarts with an address, and the leader commits what follows from that.</summary>
    private static NodeState Announce(NodeState leader, string address, ulong start = 2) =>
        Commit(Heartbeat(Answer(leader, S3, Restarted(S3, address, start))));

    private static Transition AskToJoin(string address, Set<Ascending<NodeId>, NodeId> reached) =>
        Leader().Receive(S4, new Discover(T(0), IsBlank: true, ClusterOf(4), reached) { Sender = InfoOf(S4) with { Address = address } });

    private static string AddressOf(NodeState state, NodeId node) => state.Configuration.Metadata.Addresses[node];

    private static MemberRoute RouteTo(NodeState state, NodeId node) => MemberAddresses.GetRoutes(state)[node];
}
