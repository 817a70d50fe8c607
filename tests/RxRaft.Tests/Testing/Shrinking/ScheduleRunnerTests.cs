using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>Recorded runs can be replayed, completely or in part.</summary>
public sealed class ScheduleRunnerTests
{
    private static readonly NodeId S1 = new(1), S2 = new(2);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Replay_of_a_recorded_run_has_the_same_events()
    {
        var snapshots = 0;
        for (var seed = 1UL; seed <= 30; seed++)
        {
            var (recorder, recordedEvents) = (new RunRecorder(), new List<string>());
            var result = new WorkloadSwarm<StringMap>(Workloads.KeyValue)
            {
                AlgorithmFactory = () => recorder.WrapAlgorithm(Raft.Step),
            }.Run(seed, cluster =>
            {
                recorder.Attach(cluster);
                cluster.Events.Where(ChangesNode).Subscribe(currentEvent => recordedEvents.Add(DescribeEvent(currentEvent)));
            });
            var run = recorder.RecordedRun;
            var replay = Replay(run, run.Events.AsEnumerable());

            Assert.True(result.Failure is null && replay.Failure.IsNone, $"seed {seed}: {replay.Failure}");
            Assert.Equal(recordedEvents, replay.SimulationEvents.Where(ChangesNode).Select(DescribeEvent));
            Assert.Equal(run.Events.Count, replay.AppliedEvents.Length);
            snapshots += run.Events.Filter(scheduleEvent => scheduleEvent is ScheduleEvent.SnapshotCompletion).Count;
        }

        Assert.True(snapshots > 50, $"only {snapshots} snapshots");
    }

    [Fact]
    public void Events_that_are_no_longer_possible_are_skipped()
    {
        var recorder = new RunRecorder();
        Campaign.RunWithFaults(recorder.WrapAlgorithm(Raft.Step), seed: 2, cluster => recorder.Attach(cluster)).Dispose();
        var run = recorder.RecordedRun;
        var part = run.Events.AsEnumerable().Where((_, position) => position % 3 != 1).ToList();

        var replay = Replay(run, part);

        Assert.True(replay.Failure.IsNone, $"{replay.Failure}");
        Assert.InRange(replay.AppliedEvents.Length, 5, part.Count - 1);
    }

    /// <summary>Depending on the seed, the first write becomes durable before the crash or is lost.</summary>
    [Fact]
    public void Loss_of_a_disk_right_after_the_first_start_is_replayed()
    {
        for (var seed = 1UL; seed <= 10; seed++)
        {
            var (run, steps) = Record(nodes: 3, seed, cluster =>
            {
                cluster.Start();
                LoseStorageOfS2(cluster);
                cluster.RunFor(TimeSpan.FromSeconds(2));
            });

            var replay = Replay(run, run.Events.AsEnumerable());

            Assert.Equal(run.Events.Count, replay.AppliedEvents.Length);
            Assert.Equal(steps, replay.SimulationEvents.OfType<SimulationEvent.Stepped>()
                .Where(stepped => !stepped.Transition.Reasons.IsEmpty).Select(DescribeReasons));
            Assert.Contains(steps, step => step.Contains("S2 [Pre-vote", StringComparison.Ordinal));
        }
    }

    /// <summary>
    /// Only the last start of S2 remains in the schedule, as if it were a new member. The run still records that S2 was a voter, so
    /// the liveness check does not expect that S1 alone can elect a leader.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1_000)]
    public void Loss_of_a_disk_is_known_without_the_first_start_of_the_node(int milliseconds)
    {
        var (run, _) = Record(nodes: 2, seed: 7, cluster =>
        {
            cluster.Start();
            cluster.RunFor(TimeSpan.FromMilliseconds(milliseconds));
            LoseStorageOfS2(cluster);
        });
        var lastStart = run.Events.Last(scheduleEvent => scheduleEvent.Node == S2);
        var part = run with { Events = run.Events.Filter(each => each.Node != S2 || each == lastStart).Strict() };

        Assert.IsType<ScheduleEvent.NodeStart>(lastStart);
        Assert.Equal(
            Option<string>.None,
            new Shrinker(() => Raft.Step) { FinalCheck = RunCheck.ForLiveness(TimeSpan.FromSeconds(20)) }.FindViolatedProperty(part));
    }

    /// <summary>No correct algorithm founds a cluster from such lists, so the shrinker must not take that for the failure.</summary>
    [Fact]
    public void Blank_nodes_with_different_lists_of_members_need_not_recover()
    {
        var (run, _) = Record(nodes: 2, seed: 7, cluster => cluster.Start(), ClusterOrigin.Blank);
        var starts = run.Events.OfType<ScheduleEvent.NodeStart>().ToList();
        var larger = new ClusterConfiguration.Simple(starts[1].ListedMembers.MemberSet.Add(new(3)), default);
        var part = run with { Events = Prelude.Seq<ScheduleEvent>(starts[0], starts[1] with { ListedMembers = larger }) };

        var shrinker = new Shrinker(() => Raft.Step) { FinalCheck = RunCheck.ForLiveness(TimeSpan.FromSeconds(20)) };
        Assert.Equal(Option<string>.None, shrinker.FindViolatedProperty(part));
    }

    /// <summary>
    /// The last write of S1 is durable, but S1 is notified only before its next event, which follows the start of S2. The answer to
    /// the client then belongs to S1.
    /// </summary>
    [Fact]
    public void Late_notification_of_a_write_belongs_to_its_own_node()
    {
        var at = TimeSpan.FromSeconds(1);
        var settings = ProtocolOptions.Paper with { Seed = 1 };
        var startS1 = new ScheduleEvent.NodeStart(
            0, TimeSpan.Zero, S1, ClusterConfiguration.Of(1), settings, FoundedCluster.GetInfo(S1, settings), None, BackupNumber: null);
        var startS2 = startS1 with { Number = 7, At = at, Node = S2, ListedMembers = ClusterConfiguration.Empty };
        var command = new Payload.Command(new(SessionId.None, 1), 0, SerializedBytes.ToBytes(
            KeyValueStateMachine.Instance.CommandSerializer, new KeyValueCommand.Put("a", "1")));
        var run = new RecordedRun(Seq(S1, S2), NodeMap.Of((S1, 1.0), (S2, 1.0)), 1, Seq<ScheduleEvent>(
            startS1,
            new ScheduleEvent.WriteCompletion(1, TimeSpan.Zero, S1, IsNodeNotified: true),
            new ScheduleEvent.TimerTick(2, at, S1),
            new ScheduleEvent.WriteCompletion(3, at, S1, IsNodeNotified: true),                 // the vote for itself
            new ScheduleEvent.WriteCompletion(4, at, S1, IsNodeNotified: true),                 // the no-op of its term
            new ScheduleEvent.ClientRequest(5, at, S1, new Input.Propose(Seq1(new Proposal(command)))),
            new ScheduleEvent.WriteCompletion(6, at, S1, IsNodeNotified: false),
            startS2,
            new ScheduleEvent.WriteNotification(8, at, S1),
            new ScheduleEvent.ApplyCompletion(9, at, S1),
            new ScheduleEvent.ApplyCompletion(10, at, S1)))
        {
            FirstStarts = NodeMap.Of((S1, startS1), (S2, startS2)),
        };

        Assert.Equal(Option<string>.None, FindViolatedProperty(Workloads.KeyValue));
        // A model with other results shows that the client did receive an answer.
        Assert.Equal(
            SimulationFailure.Linearizability, FindViolatedProperty(Workloads.KeyValue with { Model = new WrongModel() }));

        Option<string> FindViolatedProperty(Workload<StringMap> definition) =>
            new Shrinker(() => Raft.Step) { FinalCheck = RunCheck.ForLinearizability(definition) }.FindViolatedProperty(run);
    }

    /// <summary>Expects results that no store returns.</summary>
    private sealed class WrongModel : IWorkloadModel<StringMap>
    {
        public StringMap InitialState => [];

        public (StringMap State, object? Result) Apply(StringMap state, ICommand<StringMap> command) => (state, Some("something else"));
    }

    private static ScheduleResult Replay(RecordedRun run, IEnumerable<ScheduleEvent> events) =>
        ScheduleRunner.Run(run, events, Raft.Step, _ => None, RunCheck.PropertiesOnly);

    private static void LoseStorageOfS2(SimulatedCluster cluster)
    {
        cluster.PowerOff(S2);
        cluster.WipeStorage(S2);
        cluster.Restart(S2);
    }

    /// <summary>Runs a scenario, and returns the recorded run and a description of each step that had reasons.</summary>
    private static (RecordedRun Run, List<string> Steps) Record(
        int nodes, ulong seed, Action<SimulatedCluster> scenario, ClusterOrigin origin = ClusterOrigin.Bootstrapped)
    {
        var (recorder, steps) = (new RunRecorder(), new List<string>());
        var options = SimulatedClusterOptions.Create(nodes, seed) with { Origin = origin, Step = recorder.WrapAlgorithm(Raft.Step) };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler());
        recorder.Attach(cluster);
        using var subscription = cluster.Events.Subscribe(currentEvent =>
        {
            if (currentEvent is SimulationEvent.Stepped { Transition.Reasons.IsEmpty: false } stepped) steps.Add(DescribeReasons(stepped));
        });
        scenario(cluster);
        return (recorder.RecordedRun, steps);
    }

    private static string DescribeReasons(SimulationEvent.Stepped stepped) => $"{stepped.At} {stepped.Node} {stepped.Transition.Reasons}";

    /// <summary>Whether an event starts, stops or changes a node. Timer ticks without a result are left out.</summary>
    private static bool ChangesNode(SimulationEvent currentEvent) =>
        currentEvent is SimulationEvent.Started or SimulationEvent.Crashed or SimulationEvent.Stopped
        || (currentEvent is SimulationEvent.Stepped(_, _, var before, var step) && step.State with { Now = before.Now } != before);

    private static string DescribeEvent(SimulationEvent currentEvent) => currentEvent switch
    {
        SimulationEvent.Stepped(var at, var node, _, var step) =>
            $"{at} {node} {step.State.Now} {step.State.CurrentTerm} {step.State.Role} {step.State.LastLog} "
            + $"{step.State.CommitIndex} {step.State.LastApplied} {step.State.DurableIndex} {step.State.NextDeadline} {step.Reasons}",
        SimulationEvent.Started(var at, var node, var step) => $"{at} {node} {step.Reasons}",
        SimulationEvent.Stopped { At: var at, Node: var node } => $"{new SimulationEvent.Crashed(at, node)}",
        _ => $"{currentEvent}",
    };
}
