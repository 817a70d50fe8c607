namespace RxRaft.Tests;

/// <summary>A long message on a slow link delays elections, but gives no lease and no promise.</summary>
public class BusyLinksTests
{
    [Fact]
    public void Follower_starts_no_election_while_the_link_with_its_leader_is_busy() =>
        Assert.Equal(new Role.Follower(S3), PassOneSecond(Given.FollowerOf(S3), busy: S3).Role);

    [Fact]
    public void Busy_link_with_another_follower_delays_no_election() =>
        Assert.IsType<Role.PreCandidate>(PassOneSecond(Given.FollowerOf(S3), busy: S2).Role);

    [Fact]
    public void Busy_link_does_not_extend_the_promise_of_a_follower() =>
        Assert.False(PassOneSecond(Given.FollowerOf(S3), busy: S3).WithholdsVote);

    [Fact]
    public void Forwarded_proposal_does_not_expire_while_the_link_is_busy()
    {
        var follower = PassOneSecond(Given.FollowerOf(S3, term: 4).Propose(ClientScenario.CreateProposal(1)).State, busy: S3);

        Assert.Single(follower.Receive(S3, Messages.Heartbeat(4)).State.ForwardedRequests.Proposals.Keys);
    }

    [Fact]
    public void Busy_link_does_not_shorten_the_wait_of_a_forwarded_proposal_for_slow_disks()
    {
        var slow = new Input.StorageMeasured(new(WriteTime: Ms(1000), MonotonicTime.Never));
        var follower = Given.FollowerOf(S3, term: 4).Process(slow).State.Propose(ClientScenario.CreateProposal(1)).State;

        var after = follower.Process(new Input.LinkBusy(S3), afterMs: 0).State;

        Assert.Equal(Assert.Single(follower.ForwardedRequests.Proposals.Values), Assert.Single(after.ForwardedRequests.Proposals.Values));
    }

    [Fact]
    public void Leader_stays_while_the_links_with_a_quorum_are_busy_but_its_lease_ends()
    {
        var leader = Given.EstablishedLeader(term: 4);

        var after = PassOneSecond(leader, busy: S2);

        Assert.IsType<Role.Leader>(after.Role);
        Assert.Equal(leader.LeaseEnd, after.LeaseEnd);
    }

    [Fact]
    public void Leader_steps_down_an_election_timeout_after_the_last_progress()
    {
        var leader = PassOneSecond(Given.EstablishedLeader(term: 4), busy: S2).Process(new Input.LinkBusy(S2)).State;

        Assert.Equal(leader.Now + Ms(300), leader.GetStepDownTime());
    }

    [Fact]
    public void Leader_steps_down_if_only_the_links_with_a_minority_are_busy() =>
        Assert.IsNotType<Role.Leader>(PassOneSecond(Given.Leader(term: 4, ClusterOf(5)).Persisted().State, busy: S2).Role);

    [Fact]
    public void Followers_that_answer_and_those_with_busy_links_make_a_quorum_together()
    {
        var leader = Given.Leader(term: 4, ClusterOf(5)).Persisted().State;

        for (var i = 0; i < 20; i++) leader = leader.TickAtDeadline().State.AcknowledgedBy(S3).Process(new Input.LinkBusy(S2)).State;

        Assert.IsType<Role.Leader>(leader.Role);
    }

    private static NodeState PassOneSecond(NodeState state, NodeId busy)
    {
        for (var i = 0; i < 20; i++) state = state.Process(new Input.LinkBusy(busy), afterMs: 0).State.TickAfter(50).State;
        return state;
    }
}
