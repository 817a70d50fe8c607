using System.Linq;

namespace RxRaft.Tests;

/// <summary>Shrinks failures that only a complete run can show: violations of liveness and of linearizability.</summary>
public sealed class RunCheckTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Liveness_failure_is_shrunk_to_the_faults_that_cause_it()
    {
        var shrunk = ShrinkFailure(Defects.NeverDecreaseNextIndex, SimulationFailure.Liveness);

        Assert.Matches(@"^no (leader|agreement) .*within \d+(\.\d+)? s after the schedule, ", shrunk.Failure.Detail);
        Assert.InRange(shrunk.Schedule.Events.Count, 1, 40);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Linearizability_failure_is_shrunk_to_a_write_and_a_stale_read()
    {
        var shrunk = ShrinkFailure(Defects.ServeStaleReads, SimulationFailure.Linearizability);
        var requests = shrunk.Schedule.Events.Filter(scheduleEvent => scheduleEvent is ScheduleEvent.ClientRequest);

        Assert.StartsWith("Not linearizable.", shrunk.Failure.Detail, StringComparison.Ordinal);
        Assert.Contains(requests, request => request is ScheduleEvent.ClientRequest { Input: Input.Read });
        Assert.Contains(requests, request => request is ScheduleEvent.ClientRequest { Input: Input.Propose });
        Assert.InRange(shrunk.Schedule.Events.Count, 2, 80);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Parts_of_a_correct_run_pass_the_checks()
    {
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var (result, run) = Record(Raft.Step, seed);
            var checks = Seq(
                RunCheck.ForLiveness(SwarmPlan.FromSeed(seed).RecoveryTimeout),
                KeyValueSwarm.Test.CreateRunCheck(SimulationFailure.Linearizability, seed));
            Assert.Null(result.Failure);
            foreach (var check in checks)
                for (var part = 0; part < 6; part++)
                {
                    var random = new SeededRandom(seed * 10 + (ulong)part);
                    var schedule = run with { Events = run.Events.Filter(_ => part == 0 || random.NextBool(0.2 * part)).Strict() };
                    var violation = new Shrinker(() => Raft.Step) { FinalCheck = check }.FindViolatedProperty(schedule);
                    Assert.True(violation.IsNone, $"{violation}, seed {seed}, part {part}");
                }
        }
    }

    private static ShrinkResult ShrinkFailure(Func<NodeState, Input, Transition> defect, string property)
    {
        var (seed, run) = FindFailingRun(defect, property);
        var check = KeyValueSwarm.Test.CreateRunCheck(property, seed);
        var shrinker = new Shrinker(() => defect) { FinalCheck = check };
        var shrunk = shrinker.Shrink(run).Single();
        var schedule = shrunk.Schedule;

        Assert.Equal(property, shrunk.Failure.Property);
        Assert.Equal(run.Events.Count, shrunk.OriginalEventCount);
        Assert.Equal(property, shrinker.FindViolatedProperty(schedule));
        Assert.True(
            new Shrinker(() => Raft.Step) { FinalCheck = check }.FindViolatedProperty(schedule).IsNone, "the correct algorithm fails too");
        for (var removed = 0; removed < schedule.Events.Count; removed++)
        {
            var rest = schedule with { Events = schedule.Events.Take(removed) + schedule.Events.Skip(removed + 1) };
            Assert.False(shrinker.FindViolatedProperty(rest) == property, $"not needed: {schedule.Events[removed]}");
        }

        return shrunk;
    }

    /// <summary>Returns the run of the first seed that violates the property.</summary>
    /// <remarks>Without membership changes: a failure that depends on one keeps all its events.</remarks>
    private static (ulong Seed, RecordedRun Run) FindFailingRun(Func<NodeState, Input, Transition> defect, string property) =>
        Enumerable.Range(1, 100).Select(seed => (ulong)seed)
            .Where(seed => !SwarmPlan.FromSeed(seed).Kinds.HasAny(Faults.MemberChange, Faults.LostDisk))
            .Select(seed => (Seed: seed, Recorded: Record(defect, seed)))
            .Where(each => each.Recorded.Result.Failure?.Property == property)
            .Select(each => (each.Seed, each.Recorded.Run)).First();

    private static (SimulationResult Result, RecordedRun Run) Record(Func<NodeState, Input, Transition> step, ulong seed)
    {
        var recorder = new RunRecorder();
        var result = new WorkloadSwarm<StringMap>(Workloads.KeyValue)
        {
            AlgorithmFactory = () => recorder.WrapAlgorithm(step),
        }.Run(seed, cluster => recorder.Attach(cluster));
        return (result, recorder.RecordedRun);
    }
}
