using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.4: the leader serves reads without log entries.</summary>
public class LinearizableReadsTests
{
    private static readonly ProtocolOptions LeaseReads = Given.Settings with { UseLeaseReads = true };

    [Fact]
    public void Read_waits_until_a_quorum_has_answered_a_later_round()
    {
        var leader = ClientScenario.CreateLeader();

        var requested = leader.Read(1);
        var answered = requested.State.Receive(S3, Messages.AppendSucceeded(requested.State));

        Assert.Equal([S2, S3], requested.ReceiversOf<AppendEntries>());
        Assert.Empty(requested.GetServedReads());
        Assert.Equal([1ul], answered.GetServedReads());
    }

    [Fact]
    public void Read_waits_for_the_first_commit_of_the_term()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2)).Persisted().State;

        var requested = leader.Read(1);
        var answered = requested.State.Receive(S2, Messages.AppendSucceeded(requested.State, through: 2));     // S2 lacks the no-op entry
        var committed = answered.State.TickAfter(50).State.AcknowledgedBy(S2);
        var confirmed = committed.Receive(S3, Messages.AppendSucceeded(committed));

        Assert.Empty(requested.Effects);
        Assert.Equal(LogIndex.Zero, answered.State.CommitIndex);
        Assert.Empty(answered.GetServedReads());
        Assert.Equal(Index(3), committed.CommitIndex);
        Assert.Equal([1ul], confirmed.GetServedReads());
    }

    [Fact]
    public void Late_or_repeated_reply_does_not_confirm_a_later_read()
    {
        var leader = ClientScenario.CreateLeader().TickAtDeadline().State;
        var reply = Messages.AppendSucceeded(leader);
        var answered = leader.Receive(S2, reply).State;

        var requested = answered.Read(1).State;
        var late = requested.Receive(S3, reply);                // S3 has not answered that round yet
        var repeated = late.State.Receive(S2, reply);

        Assert.Empty(late.GetServedReads());
        Assert.Empty(repeated.GetServedReads());
        Assert.Equal([1ul], repeated.State.Receive(S2, Messages.AppendSucceeded(requested)).GetServedReads());
    }

    [Fact]
    public void Reads_that_arrive_during_a_round_share_the_next_one()
    {
        var first = ClientScenario.CreateLeader().Read(1);
        var queued = Enumerable.Range(2, 9).Aggregate(first, (step, number) => step.State.Read((ulong)number));

        var second = queued.State.Receive(S2, Messages.AppendSucceeded(first.State));
        var third = second.State.Receive(S2, Messages.AppendSucceeded(second.State));

        Assert.Empty(queued.Effects);
        Assert.Equal([1ul], second.GetServedReads());
        Assert.Equal([S2, S3], second.ReceiversOf<AppendEntries>());
        Assert.Equal([2ul, 3ul, 4ul, 5ul, 6ul, 7ul, 8ul, 9ul, 10ul], third.GetServedReads());
        Assert.Empty(third.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Next_heartbeat_confirms_a_read_if_its_round_is_lost()
    {
        var requested = ClientScenario.CreateLeader().Read(1).State;

        var heartbeat = requested.TickAfter(50).State;

        Assert.Equal([1ul], heartbeat.Receive(S2, Messages.AppendSucceeded(heartbeat)).GetServedReads());
    }

    [Fact]
    public void Read_is_served_only_once()
    {
        var heartbeat = ClientScenario.CreateLeader().Read(1).State.TickAfter(50).State;
        var confirmed = heartbeat.Receive(S2, Messages.AppendSucceeded(heartbeat));
        var nextHeartbeat = confirmed.State.TickAfter(50).State;

        Assert.Equal([1ul], confirmed.GetServedReads());
        Assert.Empty(nextHeartbeat.Receive(S2, Messages.AppendSucceeded(nextHeartbeat)).GetServedReads());
    }

    [Fact]
    public void Read_is_served_after_entries_committed_in_the_same_step()
    {
        var leader = ClientScenario.CreateLeader().Read(1).State.Propose(Samples.Proposal(2)).State.Persisted().State;

        var after = leader.Receive(S2, Messages.AppendSucceeded(leader));

        Assert.Equal(
            [typeof(Effect.Apply), typeof(Effect.ServeReads)],
            after.Effects.Filter(effect => effect is Effect.Apply or Effect.ServeReads).Map(effect => effect.GetType()).ToArray());
    }

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, false)]
    [InlineData(new ulong[] { 4, 5 }, false)]
    [InlineData(new ulong[] { 3, 4 }, true)]
    public void Read_needs_both_majorities_of_a_joint_configuration(ulong[] answeringNodes, bool isServed)
    {
        var leader = ClientScenario.CreateLeader()
            .ChangeMembership(new MembershipChange.Replace(Set(S1, S4, S5), NodeSet.Empty)).State.Persisted().State;
        leader = leader.AcknowledgedBy(S2).AcknowledgedBy(S4).AcknowledgedBy(S5).PassReachabilityCheck();
        Assert.IsType<ClusterConfiguration.Joint>(leader.Configuration);

        var requested = leader.Read(1).State;
        var (after, served) = (requested, 0);
        foreach (var node in answeringNodes)
        {
            var answered = after.Receive(new NodeId(node), Messages.AppendSucceeded(requested, through: 2));
            (after, served) = (answered.State, served + answered.GetServedReads().Length);
        }

        Assert.Equal(isServed ? 1 : 0, served);
    }

    [Fact]
    public void Single_voter_serves_reads_at_once() =>
        Assert.Equal([1ul, 2ul], ClientScenario.CreateLeader(cluster: ClusterOf(1)).Read(1, 2).GetServedReads());

    [Fact]
    public void Pending_reads_fail_when_leader_steps_down()
    {
        var leader = ClientScenario.CreateLeader().Read(1).State.Read(2).State;      // the first is in a round, the second is queued

        var replaced = leader.Receive(S2, Messages.Heartbeat(5, leader.LastLog));
        var withoutQuorum = leader.TickAt(leader.GetStepDownTime());

        Assert.Equal(
            [(Samples.Request(1), new RequestOutcome.NotLeader(S2)), (Samples.Request(2), new RequestOutcome.NotLeader(S2))],
            replaced.Answers());
        Assert.Equal(
            [(Samples.Request(1), new RequestOutcome.NotLeader(None)), (Samples.Request(2), new RequestOutcome.NotLeader(None))],
            withoutQuorum.Answers());
        Assert.Empty(replaced.GetServedReads().Concat(withoutQuorum.GetServedReads()));
    }

    [Fact]
    public void Reply_from_a_newer_term_confirms_no_read()
    {
        var requested = ClientScenario.CreateLeader().Read(1).State;

        var after = requested.Receive(S2, new AppendEntriesReply(T(5), requested.Round, new AppendResult.StaleTerm()));

        Assert.Empty(after.GetServedReads());
        Assert.IsType<RequestOutcome.NotLeader>(after.Answer<RequestOutcome.NotLeader>());
    }

    [Fact]
    public void Lease_reads_are_disabled_by_default()
    {
        var leader = ClientScenario.CreateLeader();

        Assert.True(leader.LeaseEnd.Exists(end => end > leader.Now));
        Assert.Empty(leader.Read(1).GetServedReads());
        Assert.False(ProtocolOptions.Paper.UseLeaseReads);
    }

    [Fact]
    public void Lease_reads_are_served_until_lease_end_which_clock_drift_shortens()
    {
        var leader = ClientScenario.CreateLeader(settings: LeaseReads);
        var end = leader.LeaseEnd.IfNone(MonotonicTime.Zero);
        var withDrift = leader with { Options = LeaseReads with { ClockDriftBound = 0.5 } };

        Assert.Equal([1ul], leader.ReadAt(end + Ms(-0.1), 1).GetServedReads());
        Assert.Empty(leader.ReadAt(end, 1).GetServedReads());
        Assert.Equal(end + Ms(75 - 142.5), withDrift.LeaseEnd);
        Assert.Empty(withDrift.ReadAt(end + Ms(75 - 142.5), 1).GetServedReads());
    }

    [Fact]
    public void Lease_read_waits_for_the_first_commit_of_the_term()
    {
        var leader = (Given.Leader(term: 4, log: Logs.Of(1, 2)) with { Options = LeaseReads }).Persisted().State;
        leader = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 2)).State;

        Assert.True(leader.LeaseEnd.Exists(end => end > leader.Now));
        Assert.Empty(leader.Read(1).Effects);
    }

    /// <summary>The transfer target may be elected while the lease would still be valid.</summary>
    [Fact]
    public void Lease_is_not_used_during_leadership_transfer()
    {
        var leader = ClientScenario.CreateLeader(settings: LeaseReads).TransferLeadership(S2).State;
        Assert.True(leader.GetLeaderRole().Requests.LastTransferRound > leader.Round);

        Assert.Empty(leader.Read(1).GetServedReads());
    }

    [Fact]
    public void Leader_rejects_reads_above_limit_of_pending_reads()
    {
        var leader = ClientScenario.CreateLeader(settings: Given.SettingsWith(new() { MaxPendingReads = 2 })).Read(1).State;
        leader = leader.Receive(S3, new ReadIndex(T(4), R(7))).State;

        Assert.Equal(Busy(2), leader.Read(2).Answer<RequestOutcome.Busy>());
        Assert.Equal(new ReadIndexReply(T(4), R(8), None), leader.Receive(S3, new ReadIndex(T(4), R(8))).Reply());
        Assert.Empty(leader.Receive(S2, Messages.AppendSucceeded(leader)).State.Read(2).Answers());
    }

    [Fact]
    public void Reads_that_wait_for_the_first_commit_of_the_term_count_as_pending()
    {
        var leader = Given.Leader() with { Options = Given.SettingsWith(new() { MaxPendingReads = 2 }) };

        Assert.Equal(
            [Samples.Request(3), Samples.Request(4)], leader.Read(1, 2).State.Read(3, 4).Answers().Select(answer => answer.Request));
    }

    [Fact]
    public void Only_reads_above_the_limit_are_rejected_if_several_arrive_together()
    {
        var settings = Given.SettingsWith(new() { MaxPendingReads = 3 });
        var leader = ClientScenario.CreateLeader(settings: settings).Read(1).State;
        var follower = (Given.FollowerOf(S2) with { Options = settings }).Read(1).State;

        foreach (var after in new[] { leader.Read(2, 3, 4, 5), follower.Read(2, 3, 4, 5) })
            Assert.Equal([(Samples.Request(4), Busy(3)), (Samples.Request(5), Busy(3))], after.Answers());

        var answered = leader.Read(2, 3, 4, 5).State.Receive(S2, Messages.AppendSucceeded(leader));
        Assert.Equal([2ul, 3ul], answered.State.Receive(S2, Messages.AppendSucceeded(answered.State)).GetServedReads());
        var first = follower.Read(2, 3, 4, 5).State;
        var second = first.Receive(S2, new ReadIndexReply(T(3), first.GetReadRound(), LogIndex.Zero)).State;
        Assert.Equal([2ul, 3ul], second.Receive(S2, new ReadIndexReply(T(3), second.GetReadRound(), LogIndex.Zero)).GetServedReads());
    }

    private static RequestOutcome.Busy Busy(int limit) => new($"MaxPendingReads is {limit}");
}
