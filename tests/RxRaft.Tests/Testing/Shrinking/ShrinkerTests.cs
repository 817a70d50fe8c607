using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>
/// A run in which a defect violates a property is shrunk to a few events. The schedule fails in the same way, but not without any one
/// of its events, and not with the correct algorithm.
/// </summary>
public sealed class ShrinkerTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Defect_1_accepting_stale_vote_requests_is_shrunk() =>
        AssertShrinks(Defects.AcceptStaleVoteRequests, "Terms never decrease", maxEvents: 25);

    /// <remarks>The runs from the first two seeds shrink only to 25 events.</remarks>
    [Fact]
    public void Defect_2_append_without_consistency_check_is_shrunk() => AssertShrinks(
        Defects.SkipConsistencyCheck, "Durable before sent", maxEvents: 22, DefectTests.InitializeDifferentLogs, firstSeed: 3);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Defect_2_append_that_keeps_the_old_vote_is_shrunk() =>
        AssertShrinks(Defects.KeepVoteOnNewerAppend, "Votes go to candidates of the term", maxEvents: 39);

    [Fact]
    public void Defect_3_reply_before_its_vote_is_persisted_is_shrunk() =>
        AssertShrinks(Defects.ReplyBeforePersisting, "Durable before sent", maxEvents: 11);

    [Fact]
    public void Defect_4_election_that_starts_in_two_parts_is_shrunk() =>
        AssertShrinks(Defects.StartElectionInTwoParts, "One vote per term", maxEvents: 24);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Defect_5_rejected_append_that_keeps_the_old_vote_is_shrunk() =>
        AssertShrinks(Defects.KeepVoteOnRejectedAppend, "Votes go to candidates of the term", maxEvents: 35, firstSeed: 30);

    [Fact]
    public void Defect_6_polled_election_timer_is_shrunk_with_an_additional_property()
    {
        var shrinker = new Shrinker(Defects.PollElectionTimer) { AdditionalProperty = () => FindLateElectionTimeout };
        var correct = new Shrinker(() => Raft.Step) { AdditionalProperty = () => FindLateElectionTimeout };
        var run = Enumerable.Range(1, 50).Select(seed => RecordLeaderCrash((ulong)seed, Defects.PollElectionTimer()))
            .First(recorded => shrinker.FindViolatedProperty(recorded).IsSome);

        AssertShrinks(shrinker, correct, run, "Late election timeout", maxEvents: 15);
    }

    /// <summary>An earlier event violates the same property, but with another exception.</summary>
    [Fact]
    public void Shrunk_schedule_fails_with_the_same_kind_of_failure()
    {
        static Transition FailOnTransfer(NodeState state, Input input) =>
            input is not Input.TransferLeadership ? Raft.Step(state, input)
            : state.Role is Role.Leader ? throw new InvalidOperationException($"{state.Self} is leader, {state.LastLog}")
            : throw new InvalidOperationException($"{state.Self} is not leader, {state.LastLog}");

        var recorder = new RunRecorder();
        var options = SimulatedClusterOptions.Create(3, 1) with { Step = recorder.WrapAlgorithm(FailOnTransfer) };
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        recorder.Attach(cluster);
        cluster.Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Throws<PropertyViolationException>(() =>
        {
            cluster.Leader.IfSome(leader => cluster[leader].Operators.TryTransferLeadership(leader));
            cluster.RunFor(TimeSpan.FromSeconds(1));
        });
        var shrunk = new Shrinker(() => FailOnTransfer).Shrink(recorder.RecordedRun).Single();

        Assert.Matches(@": S\d is leader, T\d#\d", shrunk.Failure.Detail);
        Assert.Equal("InvalidOperationException: S is leader, T#", shrunk.Failure.Kind);
    }

    private static void AssertShrinks(
        Func<NodeState, Input, Transition> defect, string property, int maxEvents, Action<SimulatedCluster>? prepare = null,
        int firstSeed = 1)
    {
        var run = Enumerable.Range(firstSeed, 100).Select(seed => RecordRandomFaults(defect, (ulong)seed, prepare))
            .First(recorded => new Shrinker(() => defect).FindViolatedProperty(recorded).IsSome);

        AssertShrinks(new Shrinker(() => defect), new Shrinker(() => Raft.Step), run, property, maxEvents);
    }

    private static void AssertShrinks(Shrinker shrinker, Shrinker correct, RecordedRun run, string property, int maxEvents)
    {
        var shrunk = shrinker.Shrink(run).Single();
        var (schedule, count) = (shrunk.Schedule, shrunk.Schedule.Events.Count);

        Assert.Equal(property, shrunk.Failure.Property);
        Assert.True(count <= maxEvents, $"{count} events:\n{string.Join('\n', shrunk.Transcript)}");
        Assert.Equal(property, shrinker.FindViolatedProperty(schedule));
        Assert.True(correct.FindViolatedProperty(schedule).IsNone, "the correct algorithm violates the property too");
        for (var removed = 0; removed < count; removed++)
        {
            var rest = schedule with { Events = schedule.Events.Take(removed) + schedule.Events.Skip(removed + 1) };
            Assert.False(shrinker.FindViolatedProperty(rest) == property, $"not needed: {schedule.Events[removed]}");
        }

        Assert.Contains("sequenceDiagram", MermaidDiagram.Create(shrunk.Events), StringComparison.Ordinal);
    }

    private static RecordedRun RecordRandomFaults(Func<NodeState, Input, Transition> step, ulong seed, Action<SimulatedCluster>? prepare)
    {
        var recorder = new RunRecorder();
        using var cluster = Campaign.RunWithFaults(recorder.WrapAlgorithm(step), seed, created =>
        {
            recorder.Attach(created);
            prepare?.Invoke(created);
        });
        return recorder.RecordedRun;
    }

    private static RecordedRun RecordLeaderCrash(ulong seed, Func<NodeState, Input, Transition> step)
    {
        var recorder = new RunRecorder();
        var options = SimulatedClusterOptions.Create(3, seed) with { Step = recorder.WrapAlgorithm(step) };
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        recorder.Attach(cluster);
        cluster.Start();
        cluster.RunFor(TimeSpan.FromMilliseconds(700 + 10 * (int)seed));
        cluster.Leader.IfSome(cluster.PowerOff);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        return recorder.RecordedRun;
    }

    /// <summary>Checks that the election timer expires at most one election timeout after the last contact with the leader.</summary>
    /// <remarks>The deadline counts, not the time of the event: in a schedule, the tick can come later.</remarks>
    private static Option<string> FindLateElectionTimeout(SimulationEvent currentEvent) =>
        currentEvent is SimulationEvent.Stepped(_, _, var before, var step)
        && step.Reasons.Exists(reason => reason is Reason.LeaderTimedOut { Leader.IsSome: true })
        && before.ElectionDeadline - before.LastLeaderContact > before.Options.MaxElectionTimeout
            ? "Late election timeout"
            : None;
}
