using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.2: heartbeats, and when a leader steps down.</summary>
public class LeaderLifecycleTests
{
    [Fact]
    public void Leader_steps_down_when_no_majority_replies_within_an_election_timeout()
    {
        var leader = Given.Leader(term: 4);

        var after = leader.TickAfter(300);

        Assert.Equal(new Role.Follower(None), after.State.Role);
        Assert.Equal(new(S1, T(4), new StepDownCause.QuorumLost(Ms(300))), after.GetReason<Reason.SteppedDown>());
        Assert.Empty(after.Effects);
    }

    [Fact]
    public void Leader_remains_leader_until_the_election_timeout_has_elapsed()
    {
        var leader = Given.Leader(term: 4);

        var after = leader.TickAfter(299.9).State;

        Assert.IsType<Role.Leader>(after.Role);
        Assert.Equal(leader.Now + Ms(300), after.NextDeadline);
    }

    [Fact]
    public void Leader_remains_leader_while_a_majority_replies()
    {
        var leader = Given.Leader(term: 4, ClusterOf(5)).Persisted().State;

        for (var round = 0; round < 100; round++)
            leader = leader.TickAtDeadline().State.AcknowledgedBy(S2).AcknowledgedBy(S5);

        Assert.IsType<Role.Leader>(leader.Role);
        Assert.Equal(T(4), leader.CurrentTerm);
    }

    /// <summary>Heartbeats do not wait for the storage, so the followers cannot detect the problem.</summary>
    [Fact]
    public void Leader_with_stalled_storage_steps_down_although_a_majority_replies()
    {
        var leader = Given.EstablishedLeader(term: 4).Propose(10).State;
        var heartbeats = 0;

        var last = leader.TickAtDeadline();
        for (; last.State.Role is Role.Leader; heartbeats++) last = last.State.AcknowledgedBy(S2).AcknowledgedBy(S3).TickAtDeadline();

        Assert.Equal((60, new StepDownCause.StorageStalled(Ms(3_000))), (heartbeats, last.GetReason<Reason.SteppedDown>().Cause));
    }

    [Theory]
    [InlineData(0.1, 1)]            // ticks are less frequent than the heartbeat interval
    [InlineData(20, 20)]
    public void Leader_tolerates_stalled_storage_for_3_seconds_with_any_timeouts(double heartbeatMs, double tickMs)
    {
        var settings = Given.Settings with
        {
            MinElectionTimeout = Ms(30),
            MaxElectionTimeout = Ms(60),
            HeartbeatInterval = Ms(heartbeatMs),
        };
        var leader = Given.EstablishedLeader(term: 4, settings: settings).Propose(10).State;
        var start = leader.Now;

        while (leader.Role is Role.Leader)
            leader = leader.AcknowledgedBy(S2, afterMs: 0).AcknowledgedBy(S3, afterMs: 0).TickAfter(tickMs).State;

        Assert.InRange((leader.Now - start).TotalMilliseconds, 2_900, 3_100);
    }

    [Fact]
    public void Pause_of_the_whole_process_does_not_count_as_stalled_storage()
    {
        var leader = Given.EstablishedLeader(term: 4, ClusterOf(1)).Propose(10).State.TickAtDeadline().State;

        Assert.Equal(TimeSpan.Zero, ((Role.Leader)leader.Role).StorageProgress.StallDuration);
        Assert.Equal(Ms(50), ((Role.Leader)leader.TickAfter(5_000).State.Role).StorageProgress.StallDuration);
    }

    [Fact]
    public void Leader_with_slow_storage_remains_leader()
    {
        var leader = Given.EstablishedLeader(term: 4);

        for (var write = 0; write < 5; write++)
        {
            leader = leader.Propose(10).State;
            for (var heartbeat = 0; heartbeat < 50; heartbeat++)
                leader = leader.TickAtDeadline().State.AcknowledgedBy(S2).AcknowledgedBy(S3);
            leader = leader.Persisted().State;
        }

        Assert.IsType<Role.Leader>(leader.Role);
    }

    [Fact]
    public void Leader_steps_down_when_only_a_minority_replies()
    {
        var leader = Given.Leader(term: 4, ClusterOf(5));
        var start = leader.Now;

        for (var round = 0; round < 5; round++) leader = leader.TickAtDeadline().State.AcknowledgedBy(S2);
        var after = leader.TickAt(start + Ms(300)).State;

        Assert.IsType<Role.Follower>(after.Role);
    }

    [Fact]
    public void Leader_of_a_single_node_cluster_remains_leader_after_a_long_pause()
    {
        var after = Given.Leader(term: 4, ClusterOf(1)).TickAfter(5_000).State;

        Assert.IsType<Role.Leader>(after.Role);
        Assert.True(after.LeaseEnd.Exists(end => end > after.Now));
    }

    [Fact]
    public void Replies_of_learners_do_not_count_for_the_majority()
    {
        var leader = Given.Leader(term: 4, WithLearners(3, S4, S5));

        var after = leader.AcknowledgedBy(S4).AcknowledgedBy(S5);

        Assert.Equal(leader.GetStepDownTime(), after.GetStepDownTime());
        Assert.True(after.LeaseEnd.IsNone);
    }

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, false)]
    [InlineData(new ulong[] { 4, 5 }, false)]
    [InlineData(new ulong[] { 3, 4 }, true)]
    public void Leader_needs_replies_from_both_majorities_of_a_joint_configuration(ulong[] repliers, bool confirmed)
    {
        var leader = Given.Leader(term: 4, Joint(old: [S1, S2, S3], @new: [S1, S4, S5]));

        var after = repliers.Aggregate(leader, (state, node) => state.AcknowledgedBy(new NodeId(node)));

        Assert.Equal(confirmed, after.LeaseEnd.IsSome);
    }

    [Fact]
    public void Leader_that_steps_down_keeps_its_term_and_vote()
    {
        var after = Given.Leader(term: 4).TickAfter(300);

        Assert.Equal((T(4), Some(S1)), (after.State.CurrentTerm, after.State.VotedFor));
        Assert.Null(after.Persist());
        Assert.InRange(after.State.NextDeadline - after.State.Now, Ms(150), Ms(300));
    }

    [Fact]
    public void Leader_sends_a_heartbeat_to_every_follower_at_each_interval()
    {
        var leader = Given.Leader(term: 4, WithLearners(3, S4)).AcknowledgedBy(S2);

        var heartbeat = leader.TickAtDeadline();

        Assert.Equal(leader.Now + Ms(50 - 1), heartbeat.State.Now);
        Assert.Equal([S2, S3, S4], heartbeat.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Leader_sends_one_heartbeat_per_interval_even_with_more_frequent_ticks()
    {
        var leader = Given.Leader(term: 4);
        var rounds = 0;

        for (var elapsed = 1; elapsed <= 250; elapsed++)
        {
            var heartbeat = leader.TickAfter(1);
            if (heartbeat.Effects.Count > 0) rounds++;
            leader = heartbeat.State;
        }

        Assert.Equal(5, rounds);
    }

    [Fact]
    public void Leader_of_a_single_node_cluster_always_has_a_lease()
    {
        var leader = Given.Leader(term: 4, ClusterOf(1));
        var first = leader.LeaseEnd;

        for (var heartbeat = 0; heartbeat < 100; heartbeat++) leader = leader.TickAtDeadline().State;

        Assert.True(first.IsSome);
        Assert.IsType<Role.Leader>(leader.Role);
        Assert.Equal(leader.Now + Ms(142.5), leader.LeaseEnd);
    }
}
