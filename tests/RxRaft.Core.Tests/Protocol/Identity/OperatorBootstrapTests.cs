using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§4.4: an operator creates a cluster, also without the members that do not answer.</summary>
public sealed class OperatorBootstrapTests
{
    private static readonly Input Request = new Input.Bootstrap(Samples.Request(1));

    [Fact]
    public void Majority_becomes_the_cluster_after_two_seconds()
    {
        var waiting = Boot(S1).Process(Request).State;

        var step = Discover(waiting, Boot(S2), afterMs: 2_000);

        Assert.True(Discover(waiting, Boot(S2), afterMs: 1_999).State.IsBlank);
        Assert.Equal(ClusterOf(2), step.State.Configuration);
        step.Answer<RequestOutcome.Done>();
    }

    [Fact]
    public void Minority_creates_no_cluster() =>
        AssertRejected("no answer from S2 S3", Boot(S1).Process(Request).State.TickAfter(2_000));

    [Fact]
    public void Member_that_has_stopped_answering_does_not_count() =>
        AssertRejected("no answer from S2 S3", Discover(Boot(S1).Process(Request).State, Boot(S2)).State.TickAfter(2_000));

    [Fact]
    public void Only_the_lowest_id_creates_the_cluster() =>
        AssertRejected("send this request to S1", Discover(Boot(S2).Process(Request).State, Boot(S1)));

    [Fact]
    public void Members_must_have_the_same_list()
    {
        var waiting = Boot(S1).Process(Request).State;

        AssertRejected("S2 was started with", Discover(waiting, Boot(S2, ClusterConfiguration.Of(1, 2))));
        AssertRejected("S2 was started to join", Discover(waiting, Boot(S2, ClusterConfiguration.Empty)));
    }

    [Fact]
    public void Member_of_a_cluster_creates_no_other() => AssertRejected("already belongs", Given.Follower().Process(Request));

    [Fact]
    public void Node_that_was_started_to_join_creates_no_cluster() =>
        AssertRejected("S1 was started to join", Boot(S1, ClusterConfiguration.Empty).Process(Request));

    [Fact]
    public void Second_request_is_rejected() => AssertRejected("in progress", Boot(S1).Process(Request).State.Process(Request));

    [Fact]
    public void Waiting_node_names_the_missing_members_once_after_an_election_timeout()
    {
        var step = Boot(S1).TickAfter(300);

        Assert.Empty(Boot(S1).TickAfter(299).State.Identity.Discovery.Problem);
        Assert.StartsWith("no answer from S2 S3", step.GetReason<Reason.WaitingToJoin>().Problem);
        Assert.DoesNotContain(step.State.TickAfter(50).Reasons, reason => reason is Reason.WaitingToJoin);
    }

    [Fact]
    public void Blank_nodes_that_require_a_creation_wait_and_name_both_remedies()
    {
        var waiting = Discover(BootFirstOfTwo(), Boot(S2, ClusterOf(2)), afterMs: 300).State.TickAfter(50).State;

        Assert.True(waiting.IsBlank);
        Assert.True(Bootstrap.LacksOnlyPermission(waiting));
        Assert.Contains("restore a backup. To create a new, empty cluster", waiting.Identity.Discovery.Problem);
    }

    [Fact]
    public void Request_creates_the_cluster_at_once_if_all_members_answer()
    {
        var step = Discover(BootFirstOfTwo(), Boot(S2, ClusterOf(2))).State.Process(Request).State.TickAtDeadline();

        Assert.Equal(ClusterOf(2), step.State.Configuration);
        Assert.True(step.State.Now.SinceStart < TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Marked_node_creates_the_cluster_only_when_all_members_have_answered()
    {
        var marked = PersistentState.Empty with { Metadata = NodeMetadata.CreateBlank(new(1)) with { MayCreateCluster = true } };
        var alone = BootFirstOfTwo(marked).TickAfter(10_000).State;

        Assert.True(alone.IsBlank);
        Assert.Equal(ClusterOf(2), Discover(alone, Boot(S2, ClusterOf(2))).State.Configuration);
    }

    [Fact]
    public void Node_whose_peer_is_missing_lacks_more_than_the_permission() =>
        Assert.False(Bootstrap.LacksOnlyPermission(BootFirstOfTwo().TickAfter(10_000).State));

    private static NodeState BootFirstOfTwo(PersistentState? storage = null) =>
        Raft.Boot(S1, ClusterOf(2), Given.Settings, storage ?? PersistentState.Empty, S1.Value, requiresCreation: true).State;

    private static NodeState Boot(NodeId node, ClusterConfiguration? listed = null) =>
        Raft.Boot(node, listed ?? ClusterConfiguration.Of(1, 2, 3), Given.Settings, PersistentState.Empty, node.Value).State;

    private static Transition Discover(NodeState node, NodeState peer, int afterMs = 1)
    {
        var request = Boot(node.Self).TickAtDeadline().SentTo<Discover>(peer.Self);
        return node.Receive(peer.Self, peer.Receive(node.Self, request).SentTo<DiscoverReply>(node.Self), afterMs);
    }

    private static void AssertRejected(string text, Transition step) =>
        Assert.Contains(text, step.Answer<RequestOutcome.Rejected>().Reason);
}
