namespace RxRaft.Tests;

/// <summary>The return to the old configuration. S1 removes itself from S1 S2 S3, and S3 fails directly after the check.</summary>
public class MembershipRollbackTests
{
    private static NodeState Stuck => ClientScenario.CreateLeader().EnterJoint(new MembershipChange.Remove(S1)).Persisted().State;

    [Fact]
    public void Leader_returns_to_the_old_configuration_instead_of_stepping_down()
    {
        var after = RunUntilChanged(Stuck, state => state.AcknowledgedBy(S2));

        Assert.Equal(ClusterOf(3), after.State.Configuration);
        Assert.Equal(NodeSet.Of(S3), after.GetReason<Reason.MembershipChangeRolledBack>().Missing);
        Assert.True(after.State.LeaseEnd.Exists(end => end > after.State.Now));
    }

    [Fact]
    public void Change_is_rejected_only_when_the_rollback_is_committed()
    {
        var rolledBack = RunUntilChanged(Stuck, state => state.AcknowledgedBy(S2));
        var state = rolledBack.State.Persisted().State;

        Assert.Empty(rolledBack.Answers());
        state.Receive(S2, Messages.Heartbeat(5)).Answer<RequestOutcome.Unknown>();
        Assert.Contains("S3 did not store", state.Receive(S2, Messages.AppendSucceeded(state)).Answer<RequestOutcome.Rejected>().Reason);
    }

    [Fact]
    public void Leader_without_the_old_quorum_steps_down_in_time_after_its_rollback()
    {
        var after = RunUntilChanged(Stuck, state => state);

        Assert.Equal((ClusterOf(3), Stuck.GetStepDownTime()), (after.State.Configuration, after.State.Now));
        Assert.IsType<StepDownCause.QuorumLost>(after.GetReason<Reason.SteppedDown>().Cause);
    }

    [Fact]
    public void Leader_rolls_back_if_a_voter_answers_but_never_stores_the_joint_entry()
    {
        var overloaded = new AppendResult.Overloaded(Stuck.CommitIndex);

        var after = RunUntilChanged(Stuck, state =>
            state.AcknowledgedBy(S2, 0).Receive(S3, Messages.AppendSucceeded(state) with { Result = overloaded }, 0).State);

        Assert.Equal(ClusterOf(3), after.State.Configuration);
        Assert.IsType<Role.Leader>(after.State.Role);
    }

    [Fact]
    public void Later_leader_does_not_roll_back()
    {
        var after = RunUntilChanged(Given.Leader(term: 5, log: Stuck.Log).Persisted().State, state => state.AcknowledgedBy(S2));

        Assert.Equal(Stuck.Configuration, after.State.Configuration);
        Assert.IsType<Role.Follower>(after.State.Role);
    }

    [Fact]
    public void Committed_joint_configuration_is_not_rolled_back()
    {
        var committed = Stuck.TransferLeadership(S2).State.AcknowledgedBy(S2).AcknowledgedBy(S3);      // the transfer delays the change

        var after = committed.TickAt(committed.GetStepDownTime());

        Assert.Equal((Stuck.Configuration, Stuck.LastLog.Index), (after.State.Configuration, after.State.CommitIndex));
    }

    /// <summary>Returns the tick at which the leader appends an entry or steps down. Followers answer before each tick.</summary>
    private static Transition RunUntilChanged(NodeState leader, Func<NodeState, NodeState> answer)
    {
        var step = leader.ToTransition();
        while (step.State.Role is Role.Leader && step.State.LastLog == leader.LastLog && step.State.Now < leader.Now + Ms(5_000))
            step = answer(step.State).TickAtDeadline();
        return step;
    }
}
