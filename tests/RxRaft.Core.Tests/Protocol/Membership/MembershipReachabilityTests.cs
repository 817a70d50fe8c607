namespace RxRaft.Tests;

/// <summary>A membership change starts only if it can succeed: the voters answer, and no leadership transfer is pending.</summary>
public class MembershipReachabilityTests
{
    [Fact]
    public void Removal_that_leaves_no_reachable_quorum_is_rejected_and_names_the_node()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        var leader = cluster.ElectLeader();
        var (down, log) = (leader == S3 ? S2 : S3, cluster[leader].Log);
        cluster.Stop(down);

        var outcome = Change(cluster, new MembershipChange.Remove(leader));

        Assert.Contains($"no quorum: {down} did not answer", Assert.IsType<RequestOutcome.Rejected>(outcome).Reason);
        Assert.Same(log, cluster[cluster.Leader].Log);
    }

    [Fact]
    public void Node_that_is_down_can_be_removed()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        var down = cluster.ElectLeader() == S3 ? S2 : S3;
        cluster.Stop(down);

        Assert.IsType<RequestOutcome.Done>(Change(cluster, new MembershipChange.Remove(down)));
    }

    [Fact]
    public void Learner_that_has_caught_up_and_then_failed_is_not_promoted()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        cluster.StartBlank(S4);
        cluster.ElectLeader();
        Change(cluster, new MembershipChange.AddLearner(S4));
        cluster.Stop(S4);

        var outcome = Change(cluster, new MembershipChange.Add(S4));

        Assert.Contains("S4 did not answer", Assert.IsType<RequestOutcome.Rejected>(outcome).Reason);
        Assert.Equal(WithLearners(3, S4), cluster[cluster.Leader].Configuration);
    }

    [Fact]
    public void Learner_that_fails_while_another_one_catches_up_is_not_promoted()
    {
        var waiting = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.Replace(ClusterOf(5).MemberSet, []))
            .State.Persisted().State.AcknowledgedBy(S2).AcknowledgedBy(S4);

        var checking = waiting.TickAtDeadline().State.AcknowledgedBy(S2).AcknowledgedBy(S5).AcknowledgedBy(S2).AcknowledgedBy(S5);

        Assert.Equal(WithLearners(3, S4, S5), checking.Configuration);
        Assert.IsType<ClusterConfiguration.Joint>(checking.AcknowledgedBy(S4).Configuration);
    }

    [Fact]
    public void Replies_from_before_the_change_do_not_count()
    {
        var leader = ClientScenario.CreateLeader();

        var checking = leader.ChangeMembership(new MembershipChange.Remove(S3)).State.AcknowledgedBy(S3);

        Assert.Equal(ClusterOf(3), checking.Configuration);
        Assert.IsType<ClusterConfiguration.Joint>(checking.AcknowledgedBy(S2).Configuration);
    }

    [Fact]
    public void Voter_that_answers_but_accepts_no_entries_does_not_count_as_reachable()
    {
        var checking = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.Remove(S2)).State;
        var overloaded = Messages.AppendSucceeded(checking) with { Result = new AppendResult.Overloaded(checking.LastLog.Index) };

        Assert.Equal(ClusterOf(3), checking.Receive(S3, overloaded).State.Configuration);
        Assert.IsType<ClusterConfiguration.Joint>(checking.AcknowledgedBy(S3).Configuration);
    }

    [Fact]
    public void Change_during_a_leadership_transfer_is_rejected()
    {
        var transferring = ClientScenario.CreateLeader().TransferLeadership(S2).State;

        var after = transferring.ChangeMembership(new MembershipChange.Remove(S3));

        Assert.Contains("transfer to S2 is in progress", after.Answer<RequestOutcome.Rejected>().Reason);
        Assert.Same(transferring.Log, after.State.Log);
    }

    [Fact]
    public void Pending_change_appends_nothing_until_a_leadership_transfer_has_ended()
    {
        var joint = ClientScenario.CreateLeader().EnterJoint(new MembershipChange.Remove(S3)).Persisted().State;

        var state = joint.TransferLeadership(S2).State.AcknowledgedBy(S2);
        Assert.Equal((joint.LastLog, joint.LastLog.Index), (state.LastLog, state.CommitIndex));

        while (state.GetLeaderRole().Requests.Transfer.IsSome) state = state.TickAtDeadline().State.AcknowledgedBy(S2);
        Assert.Equal(ClusterOf(2), state.Configuration);
    }

    [Fact]
    public void Transfer_to_the_leader_itself_is_rejected_while_another_is_pending()
    {
        var after = ClientScenario.CreateLeader().TransferLeadership(S3).State.TransferLeadership(S1, request: 81);

        Assert.Contains("to S3 is already in progress", after.Answer<RequestOutcome.Rejected>().Reason);
    }

    private static RequestOutcome Change(TestCluster cluster, MembershipChange change)
    {
        cluster.Run(60);
        cluster.Answers.Clear();
        cluster.Process(cluster.Leader, new Input.ChangeMembership(Samples.Request(90), change));
        cluster.Run(400);
        return Assert.Single(cluster.Answers).Outcome;
    }
}
