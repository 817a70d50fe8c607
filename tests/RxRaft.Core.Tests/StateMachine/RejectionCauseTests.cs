namespace RxRaft.Tests;

/// <summary>Hosts and tools decide by the cause of a rejection, for example whether they repeat the request.</summary>
public class RejectionCauseTests
{
    private static readonly MembershipChange AddS4 = new MembershipChange.Add(S4);

    [Fact]
    public void Change_during_another_change_is_in_progress() =>
        HasCause(RejectionCause.ChangeInProgress, Leader().ChangeMembership(AddS4).State.ChangeMembership(AddS4, request: 91));

    [Fact]
    public void Change_during_a_transfer_is_in_progress() =>
        HasCause(RejectionCause.ChangeInProgress, Leader().TransferLeadership(S3).State.ChangeMembership(AddS4));

    [Fact]
    public void Transfer_during_another_transfer_is_in_progress() =>
        HasCause(RejectionCause.ChangeInProgress, Leader().TransferLeadership(S3).State.TransferLeadership(S2, request: 81));

    [Fact]
    public void New_voter_that_never_answers_has_not_caught_up()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);

        cluster.Process(cluster.ElectLeader(), new Input.ChangeMembership(Samples.Request(90), AddS4));
        cluster.Run(4_000);

        Assert.Equal(RejectionCause.NotCaughtUp, Assert.IsType<RequestOutcome.Rejected>(Assert.Single(cluster.Answers).Outcome).Cause);
    }

    [Fact]
    public void Cluster_without_voters_is_an_invalid_request() =>
        HasCause(RejectionCause.InvalidRequest, Leader().ChangeMembership(new MembershipChange.Replace(NodeSet.Empty, Set(S1))));

    [Fact]
    public void Transfer_to_a_node_outside_the_cluster_has_no_voter() =>
        HasCause(RejectionCause.NotAVoter, Leader().TransferLeadership(S9));

    [Fact]
    public void Command_above_the_limit_is_too_large() =>
        HasCause(RejectionCause.TooLarge, Leader().Propose(Limits.Default.MaxCommandBytes + 1));

    [Fact]
    public void Command_at_a_leader_without_space_names_the_disk() => HasCause(RejectionCause.LowDiskSpace,
        ClientScenario.CreateLeader(cluster: ClusterOf(1)).Process(new Input.DiskSpaceChanged(DiskSpace.Critical)).State.Propose(1));

    [Fact]
    public void Read_at_a_node_that_has_stopped_applying_says_so() =>
        HasCause(RejectionCause.ApplyStopped, Leader().Process(new Input.ApplyStopped(Index(1), "a problem")).State.Read(1));

    [Fact]
    public void Member_cannot_bootstrap() =>
        HasCause(RejectionCause.CannotBootstrap, Leader().Process(new Input.Bootstrap(Samples.Request(1))));

    [Fact]
    public void Node_that_has_committed_nothing_has_no_state_for_a_snapshot() =>
        HasCause(RejectionCause.NoState, Given.Follower().Process(new Input.TakeSnapshot(Samples.Request(1))));

    private static NodeState Leader() => ClientScenario.CreateLeader();

    private static void HasCause(RejectionCause cause, Transition step) =>
        Assert.Equal(cause, step.Answer<RequestOutcome.Rejected>().Cause);
}
