using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§4.4: what a leader does when S4 asks to join, because its own list of members contains it.</summary>
public sealed class JoinRequestTests
{
    private static readonly Discover Request = new(T(4), IsBlank: false, ClusterOf(4), NodeSet.Of(S1, S2, S3));

    private readonly NodeState withLearner = Given.EstablishedLeader(cluster: WithLearners(3, S4));

    [Fact]
    public void Learner_that_asks_becomes_a_voter() =>
        Assert.Equal(ClusterOf(4), withLearner.Receive(S4, Request).State.RunHeartbeats(6).Configuration);

    [Fact]
    public void Node_that_lists_itself_as_a_learner_stays_one() =>
        AssertOnlyReplies(withLearner, Request with { ListedMembers = WithLearners(3, S4) });

    [Fact]
    public void Learner_waits_until_it_reaches_all_voters() =>
        AssertOnlyReplies(withLearner, Request with { Reached = NodeSet.Of(S1, S2) });

    [Fact]
    public void Learner_waits_until_it_has_caught_up() =>
        AssertOnlyReplies(ClientScenario.CreateLeader(cluster: WithLearners(3, S4)), Request);

    [Fact]
    public void Node_waits_until_the_leader_has_committed_an_entry() => AssertOnlyReplies(Given.Leader(), Request);

    [Fact]
    public void Node_waits_for_a_transfer_of_leadership() => AssertOnlyReplies(withLearner.TransferLeadership(S2).State, Request);

    [Fact]
    public void Node_waits_for_the_change_of_an_operator() =>
        AssertOnlyReplies(withLearner.ChangeMembership(new MembershipChange.Remove(S3)).State, Request);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_with_an_address_is_added_only_after_a_reply_has_arrived_there(bool hasArrived)
    {
        var sender = FoundedCluster.GetInfo(S4, Given.Settings) with { Address = "node4:7000" };

        var step = Given.EstablishedLeader().Receive(S4, Request with { Sender = sender, Reached = hasArrived ? NodeSet.Of(S1) : [] });

        Assert.Equal(hasArrived, step.State.Configuration.MemberSet.Contains(S4));
    }

    private static void AssertOnlyReplies(NodeState leader, Discover request)
    {
        var step = leader.Receive(S4, request);

        Assert.Equal(leader.Role, step.State.Role);
        Assert.IsType<DiscoverReply>(Assert.IsType<Effect.Send>(Assert.Single(step.Effects)).Message);
    }
}
