namespace RxRaft.Tests;

/// <summary>A cluster that was restored at S1 serves nothing until it is known to be the only one.</summary>
public sealed class ServicePauseTests
{
    private const ClusterPauses AllPauses = ClusterPauses.Service | ClusterPauses.Outbox;

    [Fact]
    public void Restored_node_has_no_lease_and_names_the_missing_voters()
    {
        var leader = Restore(ClusterConfiguration.Of(1, 2, 3));

        Assert.True(leader.LeaseEnd.IsNone);
        Assert.Contains("start S2 S3 with empty directories", Assert.Single(leader.Alarms).Message);
    }

    [Fact]
    public void Node_without_a_list_of_members_waits_for_an_operator() =>
        Assert.Contains("until an operator confirms it", Assert.Single(Restore(ClusterConfiguration.Empty).Alarms).Message);

    [Theory]
    [InlineData(3, ClusterPauses.Outbox, 0)]
    [InlineData(4, AllPauses, 1)]
    public void Second_voter_ends_the_pause_of_the_service_if_two_are_a_majority(int listed, ClusterPauses remaining, int alarms)
    {
        var leader = Restore(ClusterOf(listed)).ChangeMembership(new MembershipChange.Add(S2)).State.RunHeartbeats(10);

        Assert.Equal((remaining, alarms), (leader.Configuration.Metadata.Pauses, leader.Alarms.Count));
    }

    [Fact]
    public void Restored_node_takes_no_command()
    {
        var leader = Restore(ClusterConfiguration.Of(1, 2, 3));

        var step = leader.Process(new Input.Propose(Seq1(new Proposal(new Payload.Command(Samples.Request(1), 0, new byte[1])))));

        step.Answer<RequestOutcome.NotLeader>();
        Assert.Equal(leader.LastLog, step.State.LastLog);
    }

    [Theory]
    [InlineData(ClusterPauses.Service, ClusterPauses.Outbox, true)]
    [InlineData(ClusterPauses.Outbox, ClusterPauses.Service, false)]
    public void Operator_ends_each_pause_separately(ClusterPauses ended, ClusterPauses remaining, bool gainsLease)
    {
        var step = Restore(ClusterConfiguration.Empty).Process(new Input.EndPause(Samples.Request(1), ended));

        Assert.Equal(remaining, step.State.Configuration.Metadata.Pauses);
        Assert.Equal(gainsLease, step.Reasons.Exists(reason => reason is Reason.LeaseGained));
        step.State.Persisted().Answer<RequestOutcome.Done>();
    }

    private static NodeState Restore(ClusterConfiguration listed)
    {
        var alone = ClusterOf(1);
        var snapshot = Snapshot.CreateInitial(alone with { Metadata = alone.Metadata with { Pauses = AllPauses } });
        var storage = FoundedCluster.CreateStorage(S1, alone, Given.Settings) with { Log = RaftLog.FromSnapshot(snapshot) };
        var started = Raft.Boot(S1, listed, Given.Settings, storage, startId: 1).State;
        return started.TickAt(started.ElectionDeadline).State.Persisted().State.RunHeartbeats(3);
    }
}
