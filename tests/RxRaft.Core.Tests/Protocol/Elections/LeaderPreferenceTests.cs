using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.10: transfers to a voter with a higher priority. Here it must have been healthy for 20 heartbeats.</summary>
public sealed class LeaderPreferenceTests
{
    private const int Delay = 20;

    private static readonly ProtocolOptions Settings = Given.Settings with { PreferredLeaderDelay = Ms(50 * Delay) };

    [Fact]
    public void Leader_transfers_to_a_preferred_voter_after_the_delay() => AssertTransferAfter(Delay, CreateLeader(1, 1, 2));

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(0, 0, 0)]
    [InlineData(2, 3, 3)]
    [InlineData(3, 2, 2)]
    [InlineData(2, 2, 2)]
    public void Target_is_the_first_voter_with_the_highest_priority_above_the_own(int ofS2, int ofS3, ulong target) =>
        Assert.Equal(target, CreateLeader(1, ofS2, ofS3).RunHeartbeats(Delay).Preference.Target.Match(node => node.Value, 0UL));

    [Fact]
    public void Learner_is_never_preferred() => AssertNoTransfer(CreateLeader(1, 1, 2, WithLearners(2, S3)).RunHeartbeats(Delay));

    [Fact]
    public void Restart_of_the_voter_restarts_the_delay()
    {
        var leader = CreateLeader(1, 1, 2).RunHeartbeats(5).WithMember(S3, info => info with { StartCount = 2, StartId = 99 });

        AssertTransferAfter(Delay, leader.RunHeartbeats(1));
    }

    [Fact]
    public void Stall_of_the_voter_restarts_the_delay() =>
        AssertTransferAfter(Delay, CreateLeader(1, 1, 2).RunHeartbeats(5, reply => reply.WithLoad(StateMachineLoad.Blocked)));

    [Theory]
    [InlineData(2, Delay - 2)]
    [InlineData(3, Delay)]
    public void Silence_restarts_the_delay_if_it_could_have_caused_an_election(int silentHeartbeats, int remaining) =>
        AssertTransferAfter(remaining, CreateLeader(1, 1, 2).RunHeartbeats(silentHeartbeats, _ => null));

    [Fact]
    public void Voter_must_have_answered_the_latest_heartbeat() =>
        AssertTransferAfter(1, CreateLeader(1, 1, 2).RunHeartbeats(Delay - 1).RunHeartbeats(1, _ => null));

    [Fact]
    public void Saturated_voter_waits_until_it_keeps_up() =>
        AssertTransferAfter(1, CreateLeader(1, 1, 2).RunHeartbeats(Delay, reply => reply.WithLoad(StateMachineLoad.Saturated)));

    [Fact]
    public void Failed_transfer_doubles_the_delay()
    {
        var leader = CreateLeader(1, 1, 2).RunHeartbeats(Delay);
        for (var i = 0; i < Delay && leader.Preference.Target.IsSome; i++) leader = leader.RunHeartbeats(1);

        AssertTransferAfter(2 * Delay, leader);
    }

    [Fact]
    public void Leader_that_an_operator_has_chosen_stays() =>
        AssertNoTransfer(CreateLeader(1, 1, 2).TransferLeadership(S1).State.RunHeartbeats(Delay));

    [Fact]
    public void Leader_with_priority_zero_does_not_wait() => Assert.Equal(Some(S3), CreateLeader(0, 0, 1).Preference.Target);

    [Fact]
    public void New_leader_with_priority_zero_passes_over_a_voter_that_has_not_answered()
    {
        var elected = Given.Leader(settings: Settings with { LeaderPriority = 0 })
            .WithMember(S2, info => info with { LeaderPriority = 1 })
            .WithMember(S3, info => info with { LeaderPriority = 2 });

        Assert.Equal(Some(S2), elected.RunHeartbeats(1, _ => null).Preference.Target);
    }

    [Fact]
    public void Leader_with_priority_zero_has_an_alarm_from_an_election_timeout_until_it_is_replaced()
    {
        var leader = CreateLeader(0, 0, 0).RunHeartbeats(5);
        var alarmed = leader.RunHeartbeats(1);

        Assert.Empty(leader.Alarms);
        Assert.EndsWith("Start or repair a voter with a higher priority", Assert.Single(alarmed.Alarms).Message);
        Assert.Empty(alarmed.Receive(S2, Messages.Heartbeat(5)).State.Alarms);
    }

    [Theory]
    [InlineData(2, 63_999, 1)]
    [InlineData(2, 64_000, 0)]
    [InlineData(1, 1, 0)]
    public void Follower_counts_a_failure_if_a_preferred_leader_is_soon_replaced(int priority, int leadsForMs, int failures)
    {
        var follower = Given.FollowerOf(S3, settings: Settings).WithMember(S3, info => info with { LeaderPriority = priority });

        var after = follower.Receive(S2, Messages.Heartbeat(4), leadsForMs).State;

        Assert.Equal(failures, after.Preference.Failures.Find(S3).IfNone(0));
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    public void Transfer_has_failed_if_another_node_wins(ulong winner, int failures)
    {
        var after = CreateLeader(1, 1, 2).RunHeartbeats(Delay).Receive(new(winner), Messages.Heartbeat(5)).State;

        Assert.Equal(failures, after.Preference.Failures.Find(S3).IfNone(0));
    }

    [Fact]
    public void Slower_disk_of_the_voter_restarts_the_delay() =>
        AssertTransferAfter(Delay, CreateLeader(1, 1, 2).RunHeartbeats(2, reply => reply with { Result = new AppendResult.Received() }));

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Leader_with_priority_zero_transfers_unless_the_target_itself_is_stalled(ulong target, bool transfers)
    {
        var leader = CreateLeader(0, 0, 0).WithMember(new(target), info => info with { LeaderPriority = 1 });

        var after = leader.RunHeartbeats(1, reply => reply.WithLoad(StateMachineLoad.Blocked));

        Assert.Equal(transfers, after.Preference.Target.IsSome);
    }

    /// <summary>S1 at its first assessment of the others. The numbers are priorities.</summary>
    private static NodeState CreateLeader(int own, int ofS2, int ofS3, ClusterConfiguration? cluster = null) =>
        Given.EstablishedLeader(cluster: cluster, settings: Settings with { LeaderPriority = own })
            .WithMember(S2, info => info with { LeaderPriority = ofS2 })
            .WithMember(S3, info => info with { LeaderPriority = ofS3 })
            .RunHeartbeats(1);

    private static void AssertNoTransfer(NodeState leader) => Assert.True(leader.GetLeaderRole().Requests.Transfer.IsNone);

    private static void AssertTransferAfter(int heartbeats, NodeState leader)
    {
        var waiting = leader.RunHeartbeats(heartbeats - 1);

        AssertNoTransfer(waiting);
        Assert.Equal([S3], waiting.AcknowledgedBy(S3).TickAtDeadline().ReceiversOf<TimeoutNow>());
    }
}
