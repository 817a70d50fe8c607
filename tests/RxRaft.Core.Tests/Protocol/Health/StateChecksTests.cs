using System.Collections.Generic;
using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>When a leader starts a comparison of the states, and what the members do with the digests.</summary>
public class StateChecksTests
{
    private static readonly StateMachineDigest Orders = new("orders", Contract: 1, Schema: 1, Value: 7, Data: 7);
    private static readonly StateDigest Own = Of(Orders), Other = Of(Orders with { Value = 8, Data = 8 });

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    [InlineData(10_000, false)]
    public void Leader_appends_a_check_after_the_interval(int intervalMs, bool appends)
    {
        var log = CreateLeader(intervalMs).TickAtDeadline().State.Log;

        Assert.Equal(appends, log[log.LastIndex].Payload is Payload.CheckState);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Leader_that_knows_a_difference_checks_again_after_20_seconds(bool differs)
    {
        var leader = Report(Compute(CreateLeader(intervalMs: 300_000), Own), S2, differs ? Other : Own);

        var log = StateChecks.StartCheckIfDue(leader with { Now = leader.Now + Ms(20_000) }).State.Log;

        Assert.Equal(differs, log[log.LastIndex].Payload is Payload.CheckState);
    }

    [Fact]
    public void Leader_appends_no_check_before_the_previous_one_is_applied() =>
        Assert.Null(CreateLeader().TickAtDeadline().State.TickAtDeadline().Persist());

    [Fact]
    public void Leader_appends_no_check_during_a_leadership_transfer() =>
        Assert.Null(CreateLeader().TransferLeadership(S2).State.TickAtDeadline().Persist());

    [Fact]
    public void Node_sends_its_digest_to_all_other_members() =>
        Assert.Equal([S2, S3], Given.Follower().Process(new Input.DigestComputed(Own)).ReceiversOf<ReportDigest>());

    [Fact]
    public void Different_digest_raises_an_alarm_whichever_arrives_first() => Assert.All(
        [Report(Compute(Given.Follower(), Own), S2, Other), Compute(Report(Given.Follower(), S2, Other), Own)],
        node => Assert.Contains("S1 differs from that of S2 after", Assert.Single(node.Alarms).Message, StringComparison.Ordinal));

    [Fact]
    public void Digests_of_other_indexes_contracts_and_of_non_members_are_not_compared() => Assert.All(
        [(S2, Other with { LastApplied = At(1, 6) }), (S2, Of(Orders with { Contract = 2, Schema = 9, Value = 8, Data = 8 })), (S4, Other)],
        report => Assert.Empty(Report(Compute(Given.Follower(), Own), report.Item1, report.Item2).Alarms));

    [Fact]
    public void Alarm_ends_only_when_the_different_member_agrees_again()
    {
        var next = Own with { LastApplied = At(1, 9) };
        var node = Report(Compute(Report(Compute(Given.Follower(), Own), S2, Other), next), S3, next);

        Assert.Single(node.Alarms);
        Assert.Empty(Report(node, S2, next).Alarms);
    }

    [Fact]
    public void Delayed_digest_does_not_replace_a_newer_one() =>
        Assert.Single(Compute(Report(Report(Given.Follower(), S2, Other), S2, Own with { LastApplied = At(1, 1) }), Own).Alarms);

    [Fact]
    public void Member_that_computes_the_same_entry_again_replaces_its_digest() =>
        Assert.Empty(Report(Report(Compute(Given.Follower(), Own), S2, Other), S2, Own).Alarms);

    [Theory]
    [InlineData(1, 7, 8, false, false)]     // a newer serializer
    [InlineData(1, 8, 7, true, false)]
    [InlineData(1, 8, 8, true, true)]
    [InlineData(2, 8, 7, false, false)]     // a renamed type
    [InlineData(2, 7, 8, true, true)]
    public void Only_other_data_at_a_majority_stops_a_node(ulong schema, ulong value, ulong data, bool raisesAlarm, bool stops)
    {
        var others = Of(Orders with { Schema = schema, Value = value, Data = data });

        var step = Report(Report(Given.Follower(), S2, others), S3, others).Process(new Input.DigestComputed(Own));

        Assert.Equal(raisesAlarm, step.State.HasAlarm(AlarmKind.StateDiverged));
        Assert.Equal(stops, step.Effects.OfType<Effect.StopApplying>().Any());
    }

    [Fact]
    public void Node_continues_if_no_majority_agrees_on_other_data() => Assert.All(
        [Own, Of(Orders with { Value = 9, Data = 9 }), Other with { LastApplied = At(1, 6) }],
        third => Assert.False(Compute(Report(Report(Given.Follower(), S2, Other), S3, third), Own).StateCheck.IsOutvoted));

    [Fact]
    public void Each_state_machine_is_compared_by_itself()
    {
        var locks = Orders with { StateMachine = "locks" };
        var others = Other with { StateMachines = Seq(locks with { Contract = 2 }, Other.StateMachines[0]) };

        var step = Report(Report(Given.Follower(), S2, others), S3, others)
            .Process(new Input.DigestComputed(Own with { StateMachines = Seq(locks, Orders) }));

        Assert.Matches("'orders' has data that differs.*runtime", Assert.Single(step.Effects.OfType<Effect.StopApplying>()).Problem);
    }

    [Fact]
    public void Outvoted_node_keeps_the_digest_of_the_majority_for_its_next_start()
    {
        var node = Outvote(Given.Follower()).Process(new Input.ReplayDigestComputed(Own with { LastApplied = At(1, 9) })).State;

        Assert.Equal(Other, node.Identity.Stored.ReplayDigest);
    }

    [Fact]
    public void Outvoted_node_sends_no_further_digest() =>
        Assert.Empty(Outvote(Given.Follower()).Process(new Input.DigestComputed(Own with { LastApplied = At(1, 9) })).Effects);

    [Fact]
    public void Outvoted_node_discards_the_snapshot_that_it_was_writing()
    {
        var writing = CreateFollowerWithEntries().Process(new Input.TakeSnapshot(Samples.Request(7))).State;

        Assert.Equal(LogPosition.Zero, Outvote(writing).SnapshotTaken().State.Snapshot.LastIncluded);
    }

    [Fact]
    public void Outvoted_node_starts_no_snapshot() => Assert.Empty(
        Outvote(CreateFollowerWithEntries()).Process(new Input.TakeSnapshot(Samples.Request(7))).Effects.OfType<Effect.TakeSnapshot>());

    [Fact]
    public void Snapshot_from_the_leader_ends_the_effect_of_earlier_digests()
    {
        var snapshot = new Snapshot(At(1, 9), Given.Follower().Configuration, Size: 0);
        var node = Outvote(Given.Follower());

        node = node.Receive(S2, new InstallSnapshot(node.CurrentTerm, Round.Zero.Next, snapshot, 0, default)).State;

        Assert.False(Report(node, S3, Other).StateCheck.IsOutvoted);
    }

    [Theory]
    [InlineData(0, new[] { 2, 4, 8, 16, 32, 64, 128, 256, 512, 812 })]
    [InlineData(5, new[] { 2, 102, 204, 408, 708 })]
    public void Checks_after_the_start_of_a_member_become_rarer_and_spare_a_large_state(int digestSeconds, int[] expected)
    {
        var leader = StateChecks.NoteMemberStart(CreateLeader(intervalMs: 300_000));
        var (start, times) = (leader.Now, new List<int>());

        for (var second = 1; second <= 900; second++)
        {
            var last = leader.LastLog;
            leader = StateChecks.StartCheckIfDue(leader with { Now = start + Ms(1000 * second) }).State;
            if (leader.LastLog == last) continue;

            times.Add(second);
            var computed = new Input.DigestComputed(Own with { LastApplied = leader.LastLog }) { Duration = Ms(1000 * digestSeconds) };
            leader = StateChecks.OnDigestComputed(leader with { LastApplied = leader.Log.LastIndex }, computed).State;
        }

        Assert.Equal(expected, times);
    }

    [Fact]
    public void Early_check_waits_for_the_digest_of_the_previous_one()
    {
        var leader = StateChecks.StartCheck(StateChecks.NoteMemberStart(CreateLeader(intervalMs: 300_000))).State;

        var later = leader with { Now = leader.Now + Ms(60_000), LastApplied = leader.Log.LastIndex };

        Assert.Equal(leader.LastLog, StateChecks.StartCheckIfDue(later).State.LastLog);
    }

    private static StateDigest Of(StateMachineDigest machine) => new(At(1, 5), Seq1(machine));

    private static NodeState Outvote(NodeState node) => Report(Report(Compute(node, Own), S2, Other), S3, Other);

    private static NodeState CreateFollowerWithEntries() => Given.Follower()
        .Receive(S2, Messages.Heartbeat(3, commit: 5) with { Entries = Logs.Entries(after: 0, 1, 1, 1, 1, 1) }).State.Persisted().State;

    private static NodeState Compute(NodeState node, StateDigest digest) => node.Process(new Input.DigestComputed(digest)).State;

    private static NodeState Report(NodeState node, NodeId from, StateDigest digest) =>
        node.Receive(from, new ReportDigest(node.CurrentTerm, digest)).State;

    private static NodeState CreateLeader(int intervalMs = 1) =>
        Given.EstablishedLeader(settings: Given.Settings with { StateCheckInterval = Ms(intervalMs) });
}
