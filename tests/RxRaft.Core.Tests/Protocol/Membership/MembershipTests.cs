using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§4.1, §4.3: membership changes through joint consensus.</summary>
public class MembershipTests
{
    [Fact]
    public void Change_waits_until_an_entry_of_the_current_term_is_committed()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2)).Persisted().State;

        var early = leader.ChangeMembership(new MembershipChange.AddLearner(S4));
        var committed = early.State.AcknowledgedBy(S2);

        Assert.Empty(early.Effects);
        Assert.Equal(ClusterOf(3), early.State.Configuration);
        Assert.Equal(WithLearners(3, S4), committed.Configuration);
        Assert.Equal(Index(4), committed.Log.ConfigurationIndex);
    }

    [Fact]
    public void Second_change_is_rejected_while_one_is_pending()
    {
        var first = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.Add(S4)).State;

        var second = first.ChangeMembership(new MembershipChange.Remove(S3));

        Assert.Contains("another membership change is in progress", second.Answer<RequestOutcome.Rejected>().Reason);
        Assert.Same(first.Log, second.State.Log);

        var catchingUp = first.Persisted().State.AcknowledgedBy(S2);                            // committed, but S4 is still behind
        var third = catchingUp.ChangeMembership(new MembershipChange.Remove(S3));
        Assert.IsType<RequestOutcome.Rejected>(third.Answer<RequestOutcome.Rejected>());
    }

    [Fact]
    public void Uncommitted_change_of_an_earlier_leader_also_blocks_new_changes()
    {
        var configure = new LogEntry(At(3, 2), new Payload.Configure(ClusterOf(4)));
        var leader = Given.Leader(term: 4, log: Logs.Of(1).Append(Seq1(configure)));

        Assert.IsType<RequestOutcome.Rejected>(leader.ChangeMembership(new MembershipChange.Remove(S3)).Answer<RequestOutcome.Rejected>());
    }

    [Fact]
    public void New_voter_is_first_a_learner_then_in_a_joint_configuration_then_a_voter()
    {
        var leader = ClientScenario.CreateLeader();

        var learner = leader.ChangeMembership(new MembershipChange.Add(S4));
        Assert.Equal([WithLearners(3, S4)], GetNewConfigurations(leader, learner.State));

        var committed = learner.State.Persisted().State.AcknowledgedBy(S2);                 // S4 still has no entries
        Assert.Equal([WithLearners(3, S4)], GetNewConfigurations(leader, committed));

        var joint = committed.AcknowledgedBy(S4).PassReachabilityCheck();
        ClusterConfiguration both = new ClusterConfiguration.Joint(ClusterOf(3).MemberSet, ClusterOf(4).MemberSet, NodeSet.Empty);
        Assert.Equal([WithLearners(3, S4), both], GetNewConfigurations(leader, joint));

        var simple = joint.Persisted().State.AcknowledgedBy(S2).Receive(S4, Messages.AppendSucceeded(joint));
        Assert.Equal([WithLearners(3, S4), both, ClusterOf(4)], GetNewConfigurations(leader, simple.State));
        Assert.Empty(simple.Answers());

        var done = simple.State.Persisted().State.AcknowledgedBy(S2).Receive(S3, Messages.AppendSucceeded(simple.State));
        Assert.Equal((Samples.Request(90), new RequestOutcome.Done()), Assert.Single(done.Answers()));
        Assert.True(done.GetReason<Reason.MembershipChangeEnded>().Succeeded);
    }

    [Fact]
    public void Learner_is_added_or_removed_in_one_step()
    {
        var leader = ClientScenario.CreateLeader();

        var added = Commit(leader.ChangeMembership(new MembershipChange.AddLearner(S4)).State, S2);
        var removed = Commit(added.ChangeMembership(new MembershipChange.Remove(S4)).State, S2);

        Assert.Equal([WithLearners(3, S4), ClusterOf(3)], GetNewConfigurations(leader, removed));
        Assert.True(removed.GetLeaderRole().Requests.Change.IsNone);
    }

    [Fact]
    public void Voters_are_removed_through_a_joint_configuration()
    {
        var leader = ClientScenario.CreateLeader();

        var joint = leader.EnterJoint(new MembershipChange.Replace(Set(S1, S2), Set(S3)));
        var after = Commit(joint, S2);

        Assert.Equal(
            [
                new ClusterConfiguration.Joint(ClusterOf(3).MemberSet, NodeSet.Of(S1, S2), NodeSet.Of(S3)),
                new ClusterConfiguration.Simple(NodeSet.Of(S1, S2), NodeSet.Of(S3)),
            ],
            GetNewConfigurations(leader, after));
    }

    [Fact]
    public void Change_without_effect_is_done_immediately()
    {
        var leader = ClientScenario.CreateLeader();

        var after = leader.ChangeMembership(new MembershipChange.Add(S2));

        Assert.IsType<RequestOutcome.Done>(after.Answer<RequestOutcome.Done>());
        Assert.Same(leader.Log, after.State.Log);
    }

    [Fact]
    public void Change_that_leaves_no_voter_or_gives_a_node_two_roles_is_rejected()
    {
        var leader = ClientScenario.CreateLeader(cluster: ClusterOf(1));

        var withoutVoter = leader.ChangeMembership(new MembershipChange.Remove(S1));
        var twoRoles = leader.ChangeMembership(new MembershipChange.Replace(Set(S1, S2), Set(S2)));

        Assert.Contains("at least one voter", withoutVoter.Answer<RequestOutcome.Rejected>().Reason);
        Assert.Contains("S2 cannot be both", twoRoles.Answer<RequestOutcome.Rejected>().Reason);
    }

    /// <summary>Operator requests are not forwarded, unlike proposals. This includes leadership transfers.</summary>
    [Fact]
    public void Node_that_is_not_leader_rejects_operator_requests_and_names_its_leader() =>
        Assert.All(Given.EveryRole().Where(state => state.Role is not Role.Leader), state =>
        {
            foreach (var after in Samples.MembershipChanges.Select(change => state.ChangeMembership(change))
                .Append(state.TransferLeadership(S2)))
            {
                Assert.Equal(new RequestOutcome.NotLeader(state.LeaderId), after.Answer<RequestOutcome.NotLeader>());
                Assert.Equal(state with { Now = after.State.Now }, after.State);
                Assert.Single(after.Effects);
            }
        });

    [Fact]
    public void Removed_leader_steps_down_when_its_removal_is_committed()
    {
        var leader = ClientScenario.CreateLeader();
        var joint = leader.EnterJoint(new MembershipChange.Remove(S1));

        var leaving = Commit(joint, S2, S3);
        var after = leaving.Persisted().State.AcknowledgedBy(S2).Receive(S3, Messages.AppendSucceeded(leaving));

        Assert.Equal(new ClusterConfiguration.Simple(NodeSet.Of(S2, S3), NodeSet.Empty), leaving.Configuration);
        Assert.IsType<Role.Leader>(leaving.Role);
        Assert.Equal(new Role.Follower(None), after.State.Role);
        Assert.IsType<StepDownCause.Removed>(after.GetReason<Reason.SteppedDown>().Cause);
        Assert.IsType<RequestOutcome.Done>(after.Answer<RequestOutcome.Done>());
        Assert.Empty(after.State.TickAtDeadline().Effects);                 // it does not campaign
    }

    /// <summary>§4.2.2: the remaining voters may not have the last entry yet. Then only the removed leader can win.</summary>
    [Fact]
    public void Removed_leader_can_be_elected_again_until_its_removal_is_committed()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2);
        var (leader, other) = cluster.ElectLeader() == S1 ? (S1, S2) : (S2, S1);
        cluster.IsLost = (_, to, message) => to == other && message is AppendEntries append
            && append.Entries.Exists(entry => entry.Payload is Payload.Configure { Configuration: ClusterConfiguration.Simple });

        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(leader)));
        Assert.False(cluster[leader].IsVoter);
        Assert.True(cluster[other].LastLog < cluster[leader].LastLog);
        cluster.Restart(leader);
        cluster.IsLost = (_, _, _) => false;
        cluster.Run(3_000);

        Assert.Equal(other, cluster.Leader);
        Assert.Contains(
            cluster.Reasons, entry => entry.Node == leader && entry.Reason is Reason.SteppedDown { Cause: StepDownCause.Removed });
        Assert.Equal(NodeSet.Of(other), cluster[other].Configuration.MemberSet);
        Assert.True(cluster[other].Log.ConfigurationIndex <= cluster[other].CommitIndex);
        Assert.IsType<Role.Follower>(cluster[leader].Role);                 // it no longer campaigns
    }

    [Fact]
    public void Leader_that_is_being_removed_replicates_but_does_not_count_itself()
    {
        var leaving = Commit(ClientScenario.CreateLeader().EnterJoint(new MembershipChange.Remove(S1)), S2, S3);

        var half = leaving.Persisted().State.AcknowledgedBy(S2);

        Assert.Equal(new ClusterConfiguration.Simple(NodeSet.Of(S2, S3), NodeSet.Empty), half.Configuration);
        Assert.Equal(leaving.CommitIndex, half.CommitIndex);
        Assert.IsType<Role.Leader>(half.Role);
        Assert.Equal([S2, S3], half.TickAfter(50).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void New_leader_completes_the_joint_configuration_of_an_earlier_leader()
    {
        var joint = new LogEntry(At(3, 2), new Payload.Configure(Joint(old: [S1, S2, S3], @new: [S1, S4, S5])));
        var leader = Given.Leader(term: 4, log: Logs.Of(1).Append(Seq1(joint))).Persisted().State;

        var half = leader.AcknowledgedBy(S2).AcknowledgedBy(S3);
        var after = half.AcknowledgedBy(S4);

        Assert.Equal(leader.Log, half.Log);
        Assert.Equal(ClusterConfiguration.Of(1, 4, 5), after.Configuration);
        Assert.Equal(Index(4), after.Log.ConfigurationIndex);
    }

    [Fact]
    public void Outcome_is_unknown_when_the_leader_steps_down_before_the_change_is_done()
    {
        var leader = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.Add(S4)).State;

        Assert.IsType<RequestOutcome.Unknown>(leader.Receive(S2, Messages.Heartbeat(5)).Answer<RequestOutcome.Unknown>());
        Assert.IsType<RequestOutcome.Unknown>(leader.TickAt(leader.GetStepDownTime()).Answer<RequestOutcome.Unknown>());
    }

    [Fact]
    public void Change_is_done_when_the_next_leader_has_committed_all_of_it()
    {
        var learner = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.AddLearner(S4)).State;
        var voter = ClientScenario.CreateLeader().ChangeMembership(new MembershipChange.Add(S4)).State;      // S4 becomes a learner first
        var (last, before) = (learner.LastLog, learner.LastLog.Index.Value - 1);

        Assert.Equal(last, voter.LastLog);
        learner.Receive(S2, Messages.Heartbeat(5, last, commit: last.Index.Value)).Answer<RequestOutcome.Done>();
        learner.Receive(S2, Messages.Heartbeat(5, last, commit: before)).Answer<RequestOutcome.Unknown>();
        voter.Receive(S2, Messages.Heartbeat(5, last, commit: last.Index.Value)).Answer<RequestOutcome.Unknown>();
    }

    /// <summary>The last reply of the removed voter answers an old round, so the quorum deadline would be between two heartbeats.</summary>
    [Fact]
    public void Leader_that_becomes_the_only_voter_remains_leader_despite_old_replies()
    {
        var leader = ClientScenario.CreateLeader(cluster: ClusterOf(2)).TickAtDeadline().State
            .Propose(1).State.Persisted().State.AcknowledgedBy(S2);
        var joint = leader.Process(new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(S2)), afterMs: 9).State
            .PassReachabilityCheck();
        var late = Messages.AppendSucceeded(joint);
        joint = joint.Persisted().State;
        while (joint.NextDeadline < joint.GetStepDownTime()) joint = joint.TickAtDeadline().State;

        var alone = joint.Receive(S2, late).State.Persisted().State;
        var after = alone.TickAtDeadline().State;

        Assert.Equal((ClusterOf(1), alone.GetStepDownTime()), (alone.Configuration, after.Now));
        Assert.IsType<Role.Leader>(after.Role);
        Assert.Equal(after.Now + Ms(300), after.GetStepDownTime());
    }

    /// <summary>S1 and these voters have all entries of the leader, so its latest configuration is committed.</summary>
    private static NodeState Commit(NodeState leader, params NodeId[] voters) =>
        voters.Aggregate(leader.Persisted().State, (state, voter) => state.Receive(voter, Messages.AppendSucceeded(leader)).State);

    /// <summary>The configurations appended between two states of the leader.</summary>
    private static ClusterConfiguration[] GetNewConfigurations(NodeState before, NodeState after) =>
        [.. after.Log.EntriesAfter(before.LastLog.Index).Map(entry => entry.Payload).OfType<Payload.Configure>()
            .Select(configure => configure.Configuration)];
}
