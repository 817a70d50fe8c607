using System.IO;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>The plan of a workload in which a defect breaks a rule is shortened to the faults that the failure needs.</summary>
public sealed class ShrinkerTests
{
    [Fact]
    public void Failure_that_needs_no_fault_is_shrunk_to_none()
    {
        var shrunk = CreateSwarm(Defects.ReplyBeforePersisting).Shrink(1)!;

        Assert.Empty(shrunk.Smallest.Begun);
        Assert.StartsWith(
            "Seed 1 breaks \"Durable before sent\". The rule breaks even without faults:", shrunk.Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_without_faults_upgrades_no_node()
    {
        var seeds = Enumerable.Range(1, 200).Select(seed => (ulong)seed).Where(HasUpgrade).Take(6).ToList();
        Assert.NotEmpty(seeds);
        Assert.All(seeds, seed =>
        {
            var crashes = 0;
            var result = KeyValueSwarm.Test.KeepOnly([]).Run(
                seed, cluster => cluster.Events.Subscribe(happened => crashes += happened is SimulationEvent.Crashed ? 1 : 0));

            Assert.Null(result.Failure);
            Assert.Equal(0, crashes);
        });

        // The final check of slow disks crashes a leader.
        static bool HasUpgrade(ulong seed) => KeyValueSwarm.Test.CreatePlan(seed).Kinds is var kinds
            && kinds.HasAny(Faults.Upgrade, Faults.LibraryUpgrade) && !kinds.Has(Faults.SlowDisk);
    }

    [Fact]
    public void Repetition_with_another_failure_leaves_no_file()
    {
        var runCount = 0;
        var swarm = KeyValueSwarm.Test with
        {
            AlgorithmFactory = () => runCount++ == 0 ? Defects.ReplyBeforePersisting : (_, _) => throw new FormatException("other"),
            FailureDirectory = Path.GetTempPath(),
        };

        var result = swarm.Run(1);

        Assert.True(result.FailureFile.IsNone);
        Assert.Contains("No file was written: the repetition failed with", result.Failure!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Simulation_that_passes_is_not_shrunk() => Assert.Null(KeyValueSwarm.Test.Shrink(1));

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Liveness_failure_is_shrunk_to_the_faults_that_cause_it() =>
        AssertShrinks(Defects.NeverDecreaseNextIndex, SimulationFailure.Liveness);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Linearizability_failure_is_shrunk_to_the_faults_that_cause_it() =>
        AssertShrinks(Defects.ServeStaleReads, SimulationFailure.Linearizability);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Safety_failure_is_shrunk_to_the_faults_that_cause_it() =>
        AssertShrinks(Defects.KeepVoteOnNewerAppend, "Votes go to candidates of the term");

    /// <summary>Without the request, the same property is violated later, but with another exception.</summary>
    [Fact]
    public void Shrunk_plan_fails_with_the_same_kind_of_failure()
    {
        var swarm = CreateSwarm(Fail) with { AllowedFaults = [Faults.LeadershipTransfer] };
        var seed = FindSeed(swarm, failure => failure.Detail.Contains("a transfer", StringComparison.Ordinal));

        var shrunk = swarm.Shrink(seed)!;

        Assert.Equal(Faults.LeadershipTransfer, Assert.Single(shrunk.Smallest.Begun).Fault);
        Assert.Contains("too late", swarm.KeepOnly([]).Run(seed).Failure!.Detail, StringComparison.Ordinal);

        static Transition Fail(NodeState state, Input input) =>
            input is Input.TransferLeadership ? throw new InvalidOperationException("a transfer")
            : state.Now - MonotonicTime.Zero > TimeSpan.FromSeconds(2) ? throw new InvalidOperationException("too late")
            : Raft.Step(state, input);
    }

    [Fact]
    public void Halts_of_different_nodes_at_the_same_invariant_are_of_one_kind()
    {
        Assert.Equal(Halt("S1", "leader").Kind, Halt("S2", "follower").Kind);
        Assert.Equal(WorkloadRun.GetRule(Halt("S1", "leader")), WorkloadRun.GetRule(Halt("S2", "follower")));

        static SimulationFailure Halt(string node, string role)
        {
            var cause = new InvalidOperationException($"at {node} ({role})", new InvalidOperationException("one vote per term"));
            var property = $"Node {node}'s {ClusterProperties.OwnInvariant}";
            return SimulationFailure.FromException(new PropertyViolationException(property, cause.Message, cause));
        }
    }

    [Fact]
    public void Failure_that_does_not_repeat_is_explained_with_all_its_faults()
    {
        var runCount = 0;
        var swarm = KeyValueSwarm.Test with { AlgorithmFactory = () => runCount++ == 0 ? Defects.ReplyBeforePersisting : Raft.Step };

        Assert.Contains("A repetition went differently", swarm.Shrink(1)!.Explanation, StringComparison.Ordinal);
    }

    private static WorkloadSwarm<StringMap> CreateSwarm(Func<NodeState, Input, Transition> step) =>
        KeyValueSwarm.Test with { AlgorithmFactory = () => step };

    /// <summary>Returns the first seed that has such a failure, but not without its faults.</summary>
    private static ulong FindSeed(WorkloadSwarm<StringMap> swarm, Predicate<SimulationFailure> isSought)
    {
        var withoutFaults = swarm.KeepOnly([]);
        return Enumerable.Range(1, 200).Select(seed => (ulong)seed).First(seed => Fails(swarm, seed) && !Fails(withoutFaults, seed));

        bool Fails(WorkloadSwarm<StringMap> test, ulong seed) => test.Run(seed).Failure is { } failure && isSought(failure);
    }

    /// <summary>A few faults remain. They fail in the same way, but not without any one of them, nor with the correct algorithm.</summary>
    private static void AssertShrinks(Func<NodeState, Input, Transition> defect, string property)
    {
        var swarm = CreateSwarm(defect);
        var seed = FindSeed(swarm, failure => failure.Property == property);

        var shrunk = swarm.Shrink(seed)!;

        var faults = shrunk.Smallest.Begun;
        Assert.True(faults.Count is >= 1 and <= 4, shrunk.Explanation);
        Assert.Equal(property, swarm.KeepOnly(faults).Run(seed).Failure?.Property);
        Assert.Null(KeyValueSwarm.Test.KeepOnly(faults).Run(seed).Failure);
        Assert.All(faults, fault => Assert.NotEqual(property, swarm.KeepOnly([.. faults.Except([fault])]).Run(seed).Failure?.Property));
        Assert.All(faults, fault => Assert.Contains($"  {fault.Fault}", shrunk.Explanation, StringComparison.Ordinal));
    }
}
